package io.lumeo.pools;

import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.SnapshotAliasMapper;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.thin.volume.ThinVolume;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A volume of a [VolumeIndex], with what its tags say. They are parsed once per change of the
/// volume, not once per inventory.
///
/// @param name the name that users gave it, which may be stored under an alias
/// @param trashedName its name before it was moved to the trash; null outside the trash
/// @param taggedOrigin a UUID, which for a copy is that of a volume of another system
/// @param isCopy whether it was replicated from a snapshot
/// @param markedDamage the ranges that a scrub has found damaged
record IndexedVolume(
    ThinVolume volume,
    String uuid,
    String name,
    @Nullable String trashedName,
    @Nullable String taggedOrigin,
    boolean isCopy,
    @Nullable Instant createdAt,
    List<VolumeRange> markedDamage) {
  static IndexedVolume of(ThinVolume volume, String uuid) {
    var tags = volume.tags();
    return new IndexedVolume(
        volume,
        uuid,
        SnapshotAliasMapper.nameOf(volume.name(), tags),
        VolumeTags.trashedNameIn(tags).orElse(null),
        VolumeTags.originIn(tags).orElse(null),
        VolumeTags.copySourceIn(tags).isPresent(),
        VolumeTags.createdIn(tags).orElse(volume.createdAt()),
        DamageMark.ranges(DamageMark.in(tags)));
  }

  boolean isInTrash() {
    return trashedName != null;
  }

  /// Its name outside the trash.
  String ownName() {
    return Objects.requireNonNullElse(trashedName, name);
  }

  /// Whether the catalog records damage. Unreadable blocks are in the pool's error log instead.
  boolean isDamaged() {
    return !markedDamage.isEmpty() || !volume.lostRanges().isEmpty();
  }
}
