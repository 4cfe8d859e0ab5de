/// Configures, assembles and restores masters, datanodes and gateways, and lays out single-machine
/// clusters.
///
/// Start with [ClusterNode] and [NodeConfiguration].
package io.lumeo.cluster.node;
