package io.lumeo.copies.backup;

import static io.lumeo.common.text.UnitFormat.SECTOR_BYTES;

import io.lumeo.common.Sha256;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.VolumeRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// One [unit][io.lumeo.storage.content.MappedRange#UNIT_BYTES] of a snapshot that differs from its
/// backup.
///
/// @param actual the checksum of each sector on the disk
/// @param expected the same in the backup; empty if its data is unavailable
record DamagedBlock(VolumeRange range, List<String> actual, List<String> expected) {
  /// Up to this many consecutive sectors are marked singly, so that overwriting them is recognized.
  private static final int MAX_SINGLE_SECTORS = 8;

  /// The checksums of sectors that repeat one byte. Unrelated volumes have those in common.
  private static final Set<String> UNIFORM =
      IntStream.range(0, 256)
          .mapToObj(value -> {
            var sector = new byte[SECTOR_BYTES];
            Arrays.fill(sector, (byte) value);
            return Sha256.hex(sector);
          })
          .collect(Collectors.toUnmodifiableSet());

  /// The damage of a volume that shares the block, given the present checksums of its sectors.
  List<DamageMark> inShared(List<String> sectors) {
    return expected.isEmpty()
        ? List.of(new DamageMark(range, DataChecksums.fingerprint(sectors), DamageMark.UNKNOWN))
        : marks(sectors, sector -> !sectors.get(sector).equals(expected.get(sector)));
  }

  /// The damage that copy-on-write has carried into another block.
  ///
  /// @param isDescendant whether the other volume is known to have had the damaged block
  List<DamageMark> inCopy(List<String> sectors, boolean isDescendant) {
    boolean trustsUniform = isDescendant && Set.copyOf(sectors).size() > 1;
    return marks(
        sectors,
        sector -> {
          var checksum = sectors.get(sector);
          return checksum.equals(actual.get(sector))
              && !checksum.equals(DataChecksums.UNREADABLE)
              && (expected.isEmpty() ? isDescendant : !checksum.equals(expected.get(sector)))
              && (trustsUniform || !UNIFORM.contains(checksum));
        });
  }

  /// Whether a mark is about the data that this block should have.
  boolean expects(DamageMark mark) {
    long first = (mark.range().offset() - range.offset()) / SECTOR_BYTES;
    long end = first + mark.range().lengthBytes() / SECTOR_BYTES;
    return first >= 0
        && end <= expected.size()
        && DataChecksums.fingerprint(expected.subList((int) first, (int) end)).equals(mark.good());
  }

  private List<DamageMark> marks(List<String> sectors, IntPredicate isDamaged) {
    var damaged = new BitSet();
    IntStream.range(0, Math.min(sectors.size(), actual.size()))
        .filter(isDamaged)
        .forEach(damaged::set);
    var marks = new ArrayList<DamageMark>();
    for (int first = damaged.nextSetBit(0); first >= 0; ) {
      int end = damaged.nextClearBit(first);
      // An unreadable page can only be rewritten as a whole.
      if (end - first <= MAX_SINGLE_SECTORS
          && !sectors.subList(first, end).contains(DataChecksums.UNREADABLE)) {
        end = first + 1;
      }
      marks.add(
          new DamageMark(
              new VolumeRange(
                  range.offset() + (long) first * SECTOR_BYTES,
                  (long) (end - first) * SECTOR_BYTES),
              DataChecksums.fingerprint(sectors.subList(first, end)),
              expected.isEmpty()
                  ? DamageMark.UNKNOWN
                  : DataChecksums.fingerprint(expected.subList(first, end))));
      first = damaged.nextSetBit(end);
    }
    return marks;
  }
}
