package io.lumeo.rest.operations;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Volume;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Something that was removed and can come back.
///
/// @param name that it has in the trash
/// @param was what it was called before
/// @param until when it may be removed for good; null when nobody can tell
public record TrashView(
    String name,
    String was,
    String uuid,
    Volume.Kind kind,
    long sizeBytes,
    @Nullable Instant until) {

  static List<TrashView> of(Inventory inventory) {
    return inventory.volumes().stream()
        .filter(NameResolver::isTrashed)
        .map(volume ->
            new TrashView(
                volume.name(),
                OwnTags.trashedNameIn(volume.tags()).orElseThrow(),
                volume.uuid(),
                volume.kind(),
                volume.sizeBytes(),
                OwnTags.trashedUntilIn(volume.tags()).orElse(null)))
        .toList();
  }
}
