package io.lumeo.rest.operations;

import io.lumeo.agent.ExclusiveSizeCache;
import io.lumeo.agent.ExclusiveSizeCache.Count;
import io.lumeo.service.inventory.VolumeLister;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeSpace;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Instant;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A volume or snapshot in the trash.
///
/// @param name its name in the trash
/// @param originalName its name before deletion
/// @param pool its pool's name
/// @param until when it may be purged; null if unknown
/// @param countedAt when its exclusive space was computed, or null
public record TrashView(
    String name,
    String originalName,
    String uuid,
    Volume.Kind kind,
    String pool,
    long sizeBytes,
    VolumeSpace space,
    @Nullable Instant until,
    @Nullable Instant countedAt) {

  static Stream<TrashView> of(VolumeLister.SystemVolumes trash) {
    return trash.volumes().stream()
        .map(volume -> of(trash.names().inventory(), volume, trash.counts().get(volume.uuid())));
  }

  private static TrashView of(Inventory inventory, Volume volume, @Nullable Count counted) {
    return new TrashView(
        volume.name(),
        VolumeTags.trashedNameIn(volume.tags()).orElseThrow(),
        volume.uuid(),
        volume.kind(),
        inventory.pool(volume.pool()).map(Pool::name).orElse(volume.pool()),
        volume.sizeBytes(),
        ExclusiveSizeCache.spaceOf(inventory, volume, counted),
        VolumeTags.trashedUntilIn(volume.tags()).orElse(null),
        counted == null ? null : counted.countedAt());
  }
}
