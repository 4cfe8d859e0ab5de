package io.lumeo.rest.operations;

import io.lumeo.agent.runs.Holdings;
import io.lumeo.alerts.Status;
import io.lumeo.alerts.StatusBoard;
import io.lumeo.alerts.Thresholds;
import io.lumeo.policies.SnapshotFacts;
import io.lumeo.storage.FileSystem;
import io.lumeo.storage.Health;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A volume or snapshot of any system.
///
/// @param path as people name it: `vg0/home`
/// @param pool the name of the pool that it draws from
/// @param usedBytes of its own space, or null when the system does not say
/// @param origin the name of what it is a snapshot of, or null
/// @param healthReason what is wrong, or empty
/// @param status the worst of its health and its alerts
/// @param thresholds of a classic snapshot's store, or of a mounted file system; else null
/// @param isOurs whether a policy made it
/// @param policy which one, or null
/// @param held by whom it is held
/// @param fileSystem as `blkid` names it; of an encrypted volume what is behind that, as far as
///   anybody can see it
/// @param mountPoint where its file system is mounted, or null
/// @param isUnlocked whether what an encrypted volume holds can be read now; null when it is not
///   encrypted
public record HeldVolumeView(
    String name,
    String path,
    String uuid,
    Volume.Kind kind,
    String pool,
    long sizeBytes,
    @Nullable Long usedBytes,
    @Nullable String origin,
    @Nullable Instant createdAt,
    List<String> tags,
    Health.State health,
    String healthReason,
    Status status,
    @Nullable Thresholds thresholds,
    boolean isOurs,
    @Nullable String policy,
    List<String> held,
    boolean isOpen,
    boolean isReadOnly,
    @Nullable String fileSystem,
    @Nullable String mountPoint,
    @Nullable Long fileSystemUsedBytes,
    @Nullable Boolean isUnlocked) {

  /// All that a system holds, snapshots or what is none.
  static List<HeldVolumeView> of(Inventory inventory, boolean snapshots, StatusBoard statuses) {
    var facts =
        Holdings.snapshots(inventory, Set.of()).stream()
            .collect(Collectors.toMap(SnapshotFacts::uuid, Function.identity()));
    var names = inventory.volumes().stream().collect(Collectors.toMap(Volume::uuid, Volume::name));
    return inventory.volumes().stream()
        .filter(volume -> volume.isSnapshot() == snapshots && !NameResolver.isTrashed(volume))
        .map(volume -> of(inventory, volume, facts.get(volume.uuid()), names, statuses))
        .toList();
  }

  /// One of them.
  static HeldVolumeView of(Inventory inventory, Volume volume, StatusBoard statuses) {
    return of(inventory, volume.isSnapshot(), statuses).stream()
        .filter(view -> view.uuid().equals(volume.uuid()))
        .findFirst()
        .orElseThrow();
  }

  private static HeldVolumeView of(
      Inventory inventory,
      Volume volume,
      @Nullable SnapshotFacts facts,
      Map<String, String> names,
      StatusBoard statuses) {
    var fileSystem = volume.fileSystem();
    var mounted = fileSystem == null ? null : fileSystem.usage();
    var policy = facts == null ? null : facts.owner();
    return new HeldVolumeView(
        volume.name(),
        inventory.nameOf(volume),
        volume.uuid(),
        volume.kind(),
        inventory.pool(volume.pool()).map(pool -> pool.name()).orElse(volume.pool()),
        volume.sizeBytes(),
        used(volume.data()),
        volume.origin() == null ? null : names.get(volume.origin()),
        volume.createdAt(),
        List.copyOf(volume.tags()),
        volume.health().state(),
        volume.health().reason(),
        statuses.of(inventory.system(), volume),
        volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT
            ? statuses.snapshotStore()
            : mounted == null ? null : statuses.fileSystem(),
        policy != null,
        policy,
        facts == null ? List.of() : List.copyOf(facts.holds()),
        volume.open(),
        volume.readOnly(),
        fileSystem == null ? null : fileSystem.type(),
        fileSystem == null ? null : fileSystem.mountPoint(),
        used(mounted),
        isUnlocked(fileSystem));
  }

  private static @Nullable Boolean isUnlocked(@Nullable FileSystem fileSystem) {
    if (fileSystem == null || !fileSystem.isEncrypted()) {
      return null;
    }
    return !fileSystem.isLocked();
  }

  private static @Nullable Long used(@Nullable Usage usage) {
    return usage == null ? null : Long.valueOf(usage.usedBytes());
  }
}
