/// Leases, the opening and closing of extents, and the volume changes that wait for them.
///
/// Start with [LeaseManager] and [ExtentOpener].
package io.lumeo.cluster.master.lease;
