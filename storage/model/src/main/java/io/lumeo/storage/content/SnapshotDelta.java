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
public record SnapshotDelta(List<VolumeRange> written, List<VolumeRange> emptied) {

  /// Aligns the delta to 512-byte sectors, as block devices require; Ceph reports byte ranges. A
  /// partially changed sector counts as written.
  ///
  /// @param volumeBytes the size of the newer snapshot
  public SnapshotDelta alignedToSectors(long volumeBytes) {
    return alignedTo(UnitFormat.SECTOR_BYTES, volumeBytes);
  }

  /// As [#alignedToSectors], for sectors of the given size.
  public SnapshotDelta alignedTo(int sectorBytes, long volumeBytes) {
    var wider = new ArrayList<VolumeRange>();
    var narrower = new ArrayList<VolumeRange>();
    written.forEach(extent ->
        add(wider, alignDown(extent.offset(), sectorBytes), alignUp(extent.end(), sectorBytes)));
    for (var extent : emptied) {
      add(wider, alignDown(extent.offset(), sectorBytes), alignUp(extent.offset(), sectorBytes));
      add(narrower, alignUp(extent.offset(), sectorBytes), alignDown(extent.end(), sectorBytes));
      add(wider, alignDown(extent.end(), sectorBytes), alignUp(extent.end(), sectorBytes));
    }
    wider.sort(Comparator.comparingLong(VolumeRange::offset));
    var disjoint = new ArrayList<VolumeRange>();
    for (var extent : wider) {
      add(
          disjoint,
          Math.max(extent.offset(), disjoint.isEmpty() ? 0 : disjoint.getLast().end()),
          extent.end());
    }
    return new SnapshotDelta(VolumeRange.normalize(disjoint, volumeBytes), narrower);
  }

  private static void add(List<VolumeRange> extents, long begin, long end) {
    if (begin < end) {
      extents.add(new VolumeRange(begin, end - begin));
    }
  }

  private static long alignDown(long offset, int sectorBytes) {
    return offset - offset % sectorBytes;
  }

  private static long alignUp(long offset, int sectorBytes) {
    return alignDown(offset + sectorBytes - 1, sectorBytes);
  }

  /// The bytes to transfer.
  public long bytes() {
    return VolumeRange.totalBytes(written);
  }

  public boolean isEmpty() {
    return written.isEmpty() && emptied.isEmpty();
  }
}
