/// Repair, rebalancing and erasure coding of extents.
package io.lumeo.cluster.master.repair;
