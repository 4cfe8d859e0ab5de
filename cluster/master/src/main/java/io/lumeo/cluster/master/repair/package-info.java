/// The datanodes' replica reports, and repair, rebalancing and erasure coding of extents.
///
/// Start with [RepairScheduler].
package io.lumeo.cluster.master.repair;
