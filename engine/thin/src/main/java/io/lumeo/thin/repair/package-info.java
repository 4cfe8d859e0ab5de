/// Offline check, dump, repair and restore of a pool's metadata.
///
/// Start with [OfflineMetadataTools] and [PoolMetadataRecovery].
package io.lumeo.thin.repair;
