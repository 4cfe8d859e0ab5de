/// The services that create, hold, verify and restore snapshots.
///
/// Start with [SnapshotService] and [SnapshotRestoreService].
package io.lumeo.service.snapshot;
