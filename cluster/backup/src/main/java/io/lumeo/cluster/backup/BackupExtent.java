package io.lumeo.cluster.backup;

import io.lumeo.cluster.protocol.ReplicaLabel;
import org.jspecify.annotations.Nullable;

/// An extent in a data backup. Its file is a sequence of entries in block order: a block number and
/// a length (four bytes each, big-endian), followed by the data. The length is the block size, or 0
/// for a hole where the parent has data.
///
/// @param parent the extent in the same backup that supplies the blocks without an entry, or 0 if
///   those are holes
public record BackupExtent(long pid, long generation, long parent, @Nullable ReplicaLabel label) {
  static final String DIRECTORY = "extents";

  /// Returns the path within the backup. Frozen extents are immutable, so the name determines the
  /// content.
  String file() {
    return "%s/%d-%d-%d".formatted(DIRECTORY, pid, generation, parent);
  }
}
