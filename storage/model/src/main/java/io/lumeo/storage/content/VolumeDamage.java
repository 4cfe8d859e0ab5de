package io.lumeo.storage.content;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Message;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A damaged range that a pool has recorded itself. A scrub adds [DamageMark]s for data that is
/// readable but wrong.
///
/// @param lostWith null if reading the range fails. Otherwise a metadata repair has lost its
///   mappings, it reads as zeroes, and all volumes with this value have lost the same content
public record VolumeDamage(VolumeRange range, @Nullable String lostWith) {
  /// The damage that a volume's pool has recorded.
  public static List<VolumeDamage> of(Volume volume) {
    return Objects.requireNonNullElse(volume.attributes().damage(), List.of());
  }

  /// All known damage of a volume, merged and in ascending order.
  public static List<VolumeRange> rangesOf(Volume volume) {
    return VolumeRange.union(DamageMark.ranges(DamageMark.in(volume.tags())), ranges(of(volume)));
  }

  /// Whether lists mark a volume as damaged: it has known damage, or was salvaged from such data.
  public static boolean isDamaged(Volume volume) {
    return volume.tags().contains(VolumeTags.SALVAGED) || !rangesOf(volume).isEmpty();
  }

  /// The ranges whose reads fail, merged and in ascending order.
  public static List<VolumeRange> unreadableIn(Volume volume) {
    return ranges(of(volume).stream().filter(one -> one.lostWith == null).toList());
  }

  /// Whether reading a volume is known to return wrong data, instead of failing.
  public static boolean returnsWrongData(Volume volume) {
    return !DamageMark.in(volume.tags()).isEmpty()
        || of(volume).stream().anyMatch(one -> one.lostWith != null);
  }

  /// The ranges, merged and in ascending order.
  public static List<VolumeRange> ranges(List<VolumeDamage> damage) {
    return VolumeRange.normalize(damage.stream().map(VolumeDamage::range).toList(), Long.MAX_VALUE);
  }

  /// Checks that reading a volume returns no wrong data. An unreadable range fails by itself, and
  /// an incremental transfer may not need it.
  ///
  /// @param action what is refused: `back up`
  /// @throws StorageException.Damaged if it would
  public static void checkIntact(Message action, String name, Volume volume)
      throws StorageException.Damaged {
    if (returnsWrongData(volume)) {
      throw DamageMark.refusal(action, name, rangesOf(volume));
    }
  }
}
