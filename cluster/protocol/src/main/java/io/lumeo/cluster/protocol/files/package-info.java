/// Protocol types for files.
///
/// Start with [FileVersion] and [ClusterFileChange].
package io.lumeo.cluster.protocol.files;
