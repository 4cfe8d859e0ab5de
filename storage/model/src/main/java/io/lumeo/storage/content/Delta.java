package io.lumeo.storage.content;

import io.lumeo.common.text.UnitFormat;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The changed extents between two snapshots of a volume, which an incremental copy must transfer.
/// It compares mappings, not content, so a block rewritten with the same data is included.
///
/// The extents of each list are in ascending order and are not adjacent.
///
/// @param written the ranges to read from the snapshot
/// @param emptied the ranges that only the older snapshot maps; they now read as zeroes
public record Delta(List<Extent> written, List<Extent> emptied) {

  /// Aligns the delta to 512-byte sectors, as block devices require; Ceph reports byte ranges. A
  /// partially changed sector counts as written.
  ///
  /// @param volumeBytes the size of the newer snapshot
  public Delta inWholeSectors(long volumeBytes) {
    return alignedTo(UnitFormat.SECTOR_BYTES, volumeBytes);
  }

  /// As [#inWholeSectors], for sectors of the given size.
  public Delta alignedTo(int sectorBytes, long volumeBytes) {
    var wider = new ArrayList<Extent>();
    var narrower = new ArrayList<Extent>();
    written.forEach(
        extent -> add(wider, down(extent.offset(), sectorBytes), up(extent.end(), sectorBytes)));
    for (var extent : emptied) {
      add(wider, down(extent.offset(), sectorBytes), up(extent.offset(), sectorBytes));
      add(narrower, up(extent.offset(), sectorBytes), down(extent.end(), sectorBytes));
      add(wider, down(extent.end(), sectorBytes), up(extent.end(), sectorBytes));
    }
    wider.sort(Comparator.comparingLong(Extent::offset));
    var apart = new ArrayList<Extent>();
    for (var extent : wider) {
      add(
          apart,
          Math.max(extent.offset(), apart.isEmpty() ? 0 : apart.getLast().end()),
          extent.end());
    }
    return new Delta(Extent.tidy(apart, volumeBytes), narrower);
  }

  private static void add(List<Extent> extents, long begin, long end) {
    if (begin < end) {
      extents.add(new Extent(begin, end - begin));
    }
  }

  private static long down(long offset, int sectorBytes) {
    return offset - offset % sectorBytes;
  }

  private static long up(long offset, int sectorBytes) {
    return down(offset + sectorBytes - 1, sectorBytes);
  }

  /// The bytes to transfer.
  public long bytes() {
    return Extent.sum(written);
  }

  public boolean isEmpty() {
    return written.isEmpty() && emptied.isEmpty();
  }
}
