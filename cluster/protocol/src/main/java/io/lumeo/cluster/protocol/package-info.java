/// The messages between a cluster's nodes, and the interfaces for time, network and consensus that
/// a simulation replaces.
///
/// Start with [ClusterRequest], [EventLoop], [RpcTransport] and [ReplicatedLog].
package io.lumeo.cluster.protocol;
