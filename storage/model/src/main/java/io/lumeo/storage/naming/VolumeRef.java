package io.lumeo.storage.naming;

import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The properties of a volume or snapshot that the rules shared by all drivers depend on.
///
/// @param storedName its name in the storage system; see [SnapshotAliasMapper]
/// @param origin the uuid of the volume that it was created from, or null
public record VolumeRef(
    String uuid, String storedName, boolean isSnapshot, @Nullable String origin, Set<String> tags) {

  /// The name that users gave it: `monday` in `photos@monday`.
  public String name() {
    return SnapshotAliasMapper.nameOf(storedName, tags);
  }

  /// The uuid of the volume that its name belongs to. Null unless it is a snapshot or a copy.
  public @Nullable String owner() {
    return isSnapshot || VolumeTags.isIncompleteCopy(tags) ? origin : null;
  }

  /// `photos` in `photos@monday`. A copy keeps the name that its volume had on the source.
  ///
  /// @param volumes looks up a uuid
  /// @return empty for a volume, and for a snapshot whose volume is deleted or in the trash
  Optional<String> ownerName(Function<String, Optional<VolumeRef>> volumes) {
    return Optional.ofNullable(owner())
        .flatMap(uuid ->
            volumes
                .apply(uuid)
                .filter(volume -> !VolumeTags.isInTrash(volume.tags))
                .map(VolumeRef::name)
                .or(() -> VolumeTags.copiedVolumeIn(tags)));
  }

  /// `VOLUME@SNAPSHOT`, or the stored name if there is no [#ownerName].
  String fullName(Function<String, Optional<VolumeRef>> volumes) {
    return ownerName(volumes).map(volume -> volume + "@" + name()).orElse(storedName);
  }
}
