package io.lumeo.rest.operations;

import io.lumeo.agent.SpaceCounts.Count;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.alerts.Status;
import io.lumeo.alerts.StatusBoard;
import io.lumeo.alerts.Thresholds;
import io.lumeo.policies.SnapshotFacts;
import io.lumeo.storage.Capability;
import io.lumeo.storage.FileSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.CommandTarget;
import io.lumeo.storage.health.Health;
import io.lumeo.storage.naming.NameResolver;
import io.lumeo.storage.naming.OwnTags;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A volume or snapshot of any system.
///
/// @param storedName the name that the system's own tools show
/// @param path as people name it: `vg0/home`, `vg0/home@monday`
/// @param pool the name of the pool that it draws from
/// @param usedBytes of its own space, or null when the system does not say
/// @param storeSizeBytes of a snapshot with a store of its own; else null
/// @param origin the name of what it is a snapshot of, or null
/// @param originUuid the uuid of the same, also when it is deleted; or null
/// @param tags without those in which Lumeo keeps its records
/// @param address where a client reaches it: an NBD URI or a device; or null
/// @param quotaBytes the most it may take of its pool, or null
/// @param externalOrigin the file that is read where it has not been written, or null
/// @param exclusiveBytes what deleting it alone would free, as last counted; or null
/// @param countedAt when that was counted, or null
/// @param healthReason what is wrong, or empty
/// @param status the worst of its health and its alerts
/// @param thresholds of a classic snapshot's store, or of a mounted file system; else null
/// @param isOurs whether a policy made it
/// @param policy which one, or null
/// @param held by whom it is held
/// @param isIncompleteCopy whether it is a copy that can only be resumed or deleted
/// @param isDivergedCopy whether it is a copy that was found to differ from its source
/// @param fileSystem as `blkid` names it; of an encrypted volume what is behind that, as far as
///   anybody can see it
/// @param mountPoint where its file system is mounted, or null
/// @param isUnlocked whether what an encrypted volume holds can be read now; null when it is not
///   encrypted
public record VolumeView(
    String system,
    String name,
    String storedName,
    String path,
    String uuid,
    Volume.Kind kind,
    boolean isSnapshot,
    String pool,
    String poolUuid,
    long sizeBytes,
    @Nullable Long usedBytes,
    @Nullable Long storeSizeBytes,
    @Nullable String origin,
    @Nullable String originUuid,
    @Nullable Instant createdAt,
    List<String> tags,
    @Nullable String address,
    @Nullable Long quotaBytes,
    @Nullable String externalOrigin,
    @Nullable Long exclusiveBytes,
    @Nullable Instant countedAt,
    List<Capability> capabilities,
    Health.State health,
    String healthReason,
    Status status,
    @Nullable Thresholds thresholds,
    boolean isOurs,
    @Nullable String policy,
    List<String> held,
    boolean isOpen,
    boolean isReadOnly,
    boolean isIncompleteCopy,
    boolean isDivergedCopy,
    @Nullable String fileSystem,
    @Nullable String mountPoint,
    @Nullable Long fileSystemSizeBytes,
    @Nullable Long fileSystemUsedBytes,
    @Nullable Boolean isUnlocked) {

  /// Makes the views of the volumes of one inventory.
  public static Function<Volume, VolumeView> in(
      Inventory inventory,
      StatusBoard statuses,
      CommandTarget commands,
      Map<String, Count> counts) {
    var facts =
        VolumeSelection.snapshots(inventory, Set.of()).stream()
            .collect(Collectors.toMap(SnapshotFacts::uuid, Function.identity()));
    var names = new NameResolver(inventory);
    return volume ->
        of(
            inventory,
            volume,
            facts.get(volume.uuid()),
            names,
            statuses,
            commands,
            counts.get(volume.uuid()));
  }

  private static VolumeView of(
      Inventory inventory,
      Volume volume,
      @Nullable SnapshotFacts facts,
      NameResolver names,
      StatusBoard statuses,
      CommandTarget commands,
      @Nullable Count counted) {
    var fileSystem = volume.fileSystem();
    var mounted = fileSystem == null ? null : fileSystem.usage();
    boolean hasStore = volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT;
    var policy = facts == null ? null : facts.owner();
    return new VolumeView(
        inventory.system(),
        volume.name(),
        volume.storedName(),
        names.pathWithPool(volume),
        volume.uuid(),
        volume.kind(),
        volume.isSnapshot(),
        inventory.pool(volume.pool()).map(pool -> pool.name()).orElse(volume.pool()),
        volume.pool(),
        volume.sizeBytes(),
        used(volume.data()),
        hasStore ? size(volume.data()) : null,
        names
            .anyOrigin(volume)
            .map(origin -> OwnTags.trashedNameIn(origin.tags()).orElse(origin.name()))
            .or(() -> names.ownerName(volume))
            .orElse(null),
        volume.origin(),
        volume.createdAt(),
        volume.tags().stream().filter(tag -> !OwnTags.isRecord(tag)).toList(),
        volume.attributes().address(),
        volume.attributes().quotaBytes(),
        volume.attributes().externalOrigin(),
        counted == null ? null : Long.valueOf(counted.exclusiveBytes()),
        counted == null ? null : counted.countedAt(),
        volume.capabilities().stream()
            .filter(capability -> !volume.isIncompleteCopy() || capability == Capability.TRASH)
            .sorted()
            .toList(),
        volume.health().state(),
        commands.reasonOf(volume.health()),
        statuses.of(inventory.system(), volume),
        hasStore ? statuses.snapshotStore() : mounted == null ? null : statuses.fileSystem(),
        policy != null,
        policy,
        facts == null ? List.of() : List.copyOf(facts.holds()),
        volume.open(),
        volume.readOnly(),
        volume.isIncompleteCopy(),
        volume.tags().contains(OwnTags.DIVERGED),
        fileSystem == null ? null : fileSystem.type(),
        fileSystem == null ? null : fileSystem.mountPoint(),
        size(mounted),
        used(mounted),
        isUnlocked(fileSystem));
  }

  private static @Nullable Boolean isUnlocked(@Nullable FileSystem fileSystem) {
    if (fileSystem == null || !fileSystem.isEncrypted()) {
      return null;
    }
    return !fileSystem.isLocked();
  }

  private static @Nullable Long size(@Nullable Usage usage) {
    return usage == null ? null : Long.valueOf(usage.sizeBytes());
  }

  private static @Nullable Long used(@Nullable Usage usage) {
    return usage == null ? null : Long.valueOf(usage.usedBytes());
  }
}
