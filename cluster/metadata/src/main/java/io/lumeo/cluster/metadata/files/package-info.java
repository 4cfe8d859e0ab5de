/// Files, their versions, uploads and segments.
///
/// Start with [FileChangeHandler].
package io.lumeo.cluster.metadata.files;
