/// The contents of volumes: extents, deltas, checksums and inspections.
///
/// Start with [SnapshotDelta] and [VolumeRangeChannel].
package io.lumeo.storage.content;
