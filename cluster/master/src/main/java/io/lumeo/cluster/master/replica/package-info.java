/// Operations on the replicas of one extent, which both leases and repair use.
///
/// Start with [ReplicaFencer] and [ResyncCoordinator].
package io.lumeo.cluster.master.replica;
