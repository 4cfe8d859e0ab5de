/// Placement, repair and balancing of replicas.
package io.lumeo.cluster.metadata.placement;
