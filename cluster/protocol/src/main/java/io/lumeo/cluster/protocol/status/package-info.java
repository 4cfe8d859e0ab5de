/// The status that nodes and the cluster report.
///
/// Start with [ClusterStatus].
package io.lumeo.cluster.protocol.status;
