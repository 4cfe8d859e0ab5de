/// The commands that create, run and restore the nodes of a cluster.
///
/// Start with [ClusterNodeCommand] and [ClusterUpCommand].
package io.lumeo.server.cluster;
