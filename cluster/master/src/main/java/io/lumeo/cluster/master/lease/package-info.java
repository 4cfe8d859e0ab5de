/// Leases, and the opening, fencing and closing of extents.
package io.lumeo.cluster.master.lease;
