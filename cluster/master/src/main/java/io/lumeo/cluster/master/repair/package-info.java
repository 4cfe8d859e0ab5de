/// The datanodes' replica reports, and repair, rebalancing and erasure coding of extents.
package io.lumeo.cluster.master.repair;
