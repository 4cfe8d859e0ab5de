package io.lumeo.cluster.backup;

import io.lumeo.cluster.protocol.ReplicaLabel;
import org.jspecify.annotations.Nullable;

/// An extent in a backup of the data. Its file is a row of entries, ascending by block: the number
/// of the block and a length, in four bytes each and big-endian, and then that many bytes. The
/// length is that of a block, or 0 for a hole where the parent has data.
///
/// @param parent the extent in the same backup that has the blocks for which the file has no entry,
///   or 0 if those are holes
public record SavedExtent(long pid, long generation, long parent, @Nullable ReplicaLabel label) {
  static final String DIRECTORY = "extents";

  /// Its path in the backup. An extent that was frozen never changes, so neither does the file of
  /// this name.
  String file() {
    return "%s/%d-%d-%d".formatted(DIRECTORY, pid, generation, parent);
  }
}
