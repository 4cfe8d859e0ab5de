package io.lumeo.storage;

import java.util.List;

/// The changed extents between two snapshots of a volume: what an incremental copy must transfer.
/// It compares mappings, not content, so a block rewritten with the same data is included.
///
/// The extents of each list are in ascending order and do not touch one another.
///
/// @param written what has to be read from the snapshot
/// @param emptied what only the older one maps: it now reads as zeroes
public record Delta(List<Extent> written, List<Extent> emptied) {

  /// The bytes to transfer.
  public long bytes() {
    return Extent.sum(written);
  }

  public boolean isEmpty() {
    return written.isEmpty() && emptied.isEmpty();
  }
}
