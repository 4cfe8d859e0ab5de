/// Placement, repair and balancing of replicas.
///
/// Start with [ReplicaPlacementPolicy].
package io.lumeo.cluster.metadata.placement;
