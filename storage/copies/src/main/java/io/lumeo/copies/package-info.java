/// Incremental replication of snapshots between any two storage systems, and its verification.
///
/// Start with [SnapshotCopier]. See `docs/design/snapshot-replication.md`.
package io.lumeo.copies;
