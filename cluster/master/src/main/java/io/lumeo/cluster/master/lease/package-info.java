/// Leases, the opening and closing of extents, and the volume changes that wait for them.
package io.lumeo.cluster.master.lease;
