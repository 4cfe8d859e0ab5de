/// The gateway, which presents replicated volumes as block devices: leases, replicated writes and
/// hedged reads.
///
/// Start with [Gateway] and [AttachedVolume]. See `docs/design/cluster.md`.
package io.lumeo.cluster.gateway;
