/// The services that create, change, check and repair pools and volume groups.
///
/// Start with [PoolService]; [OfflinePoolService] works on a pool's files.
package io.lumeo.service.pool;
