/// Binary codecs for log entries and snapshots.
///
/// Start with [MasterStateSnapshotCodec].
package io.lumeo.cluster.metadata.codec;
