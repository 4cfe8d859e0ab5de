/// Assembles the leader's components, routes requests to them and reports their status.
///
/// Start with [ClusterActiveLeader].
package io.lumeo.cluster.master.leader;
