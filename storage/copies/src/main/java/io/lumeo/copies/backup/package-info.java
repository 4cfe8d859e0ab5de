/// Backs up volumes to a restic repository, and restores and serves them from there.
///
/// Start with [SnapshotUploader] and [SnapshotDownloader].
package io.lumeo.copies.backup;
