package io.lumeo.rest.operations;

import io.lumeo.agent.ExclusiveSizeCache.Count;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.alerts.UsageThresholds;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.json.JsonFields;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.RemedyCommandTarget;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.PropertyForms;
import io.lumeo.storage.property.PropertyValues;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A volume or snapshot of any system.
///
/// @param storedName the name in the system's own tools
/// @param path the display name, such as `vg0/home@monday`
/// @param pool its pool's name
/// @param usedBytes null if the system does not report it
/// @param storeSizeBytes the store size of a classic snapshot; otherwise null
/// @param origin the origin's name, or null
/// @param originUuid the origin's UUID, even if it was deleted; or null
/// @param tags excludes Lumeo's reserved tags
/// @param address its NBD URI or device, or null
/// @param properties those that differ from their defaults
/// @param externalOrigin the file that backs unwritten blocks, or null
/// @param exclusiveBytes the space that deleting it alone would free, as last computed; or null
/// @param snapshotsBytes the space that deleting all its snapshots would free, including those in
///   the trash; null for a snapshot, or if unknown
/// @param countedAt when those were computed, or null
/// @param healthReason the problem, or empty
/// @param status the worst of its health and alerts
/// @param thresholds for a classic snapshot's store or a mounted file system; otherwise null
/// @param isCreatedByPolicy whether a policy created it
/// @param policy that policy's ID, or null
/// @param holders the names of its holds
/// @param attachedBy its holders, as `CLIENT@HOST` with remarks
/// @param blocked the guests that were detached by force, and may not use it
/// @param isIncompleteCopy whether it is a copy that can only be resumed or deleted
/// @param isDivergedCopy whether it is a copy that differs from its source
/// @param backedUpAt the time of the snapshot in its last good backup; null if it has none
/// @param fileSystem the `blkid` type; for an encrypted volume the inner type, if visible
/// @param mountPoint null if it is not mounted
/// @param mountProblem why the mount is waiting or has failed, or null
/// @param isUnlocked null unless its host encrypts it
/// @param isEncrypted whether its host or its clients encrypt it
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
    @JsonFields(PropertyForms.Shown.class) PropertyValues properties,
    @Nullable String externalOrigin,
    @Nullable Long exclusiveBytes,
    @Nullable Long snapshotsBytes,
    @Nullable Instant countedAt,
    List<StorageCapability> capabilities,
    HealthStatus.State health,
    String healthReason,
    DisplayedHealthStatus status,
    @Nullable UsageThresholds thresholds,
    boolean isCreatedByPolicy,
    @Nullable String policy,
    List<String> holders,
    List<String> attachedBy,
    List<String> blocked,
    boolean isOpen,
    boolean isReadOnly,
    boolean isIncompleteCopy,
    boolean isDivergedCopy,
    @Nullable Instant backedUpAt,
    @Nullable String fileSystem,
    @Nullable String mountPoint,
    List<String> mountPoints,
    FileSystemInfo.MountState mountState,
    @Nullable String mountProblem,
    @Nullable Long fileSystemSizeBytes,
    @Nullable Long fileSystemUsedBytes,
    @Nullable Boolean isUnlocked,
    boolean isEncrypted) {

  /// Returns a function that creates views of an inventory's volumes.
  public static Function<Volume, VolumeView> in(
      Inventory inventory,
      HealthOverview statuses,
      RemedyCommandTarget commands,
      Map<String, Count> counts) {
    var names = new VolumeNameResolver(inventory);
    return volume ->
        of(
            inventory,
            volume,
            VolumeSelection.isSubjectToRetention(volume) ? VolumeSelection.facts(volume) : null,
            names,
            statuses,
            commands,
            counts.get(volume.uuid()));
  }

  private static VolumeView of(
      Inventory inventory,
      Volume volume,
      @Nullable RetentionCandidate facts,
      VolumeNameResolver names,
      HealthOverview statuses,
      RemedyCommandTarget commands,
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
            .map(origin -> VolumeTags.trashedNameIn(origin.tags()).orElse(origin.name()))
            .or(() -> names.ownerName(volume))
            .orElse(null),
        volume.origin(),
        volume.createdAt(),
        volume.tags().stream().filter(tag -> !VolumeTags.isInternal(tag)).toList(),
        volume.attributes().address(),
        volume.properties(),
        volume.attributes().externalOrigin(),
        counted == null ? null : Long.valueOf(counted.exclusiveBytes()),
        counted == null ? null : counted.snapshotsBytes(),
        counted == null ? null : counted.countedAt(),
        volume.capabilities().stream()
            .filter(
                capability -> !volume.isIncompleteCopy() || capability == StorageCapability.TRASH)
            .sorted()
            .toList(),
        volume.health().state(),
        commands.reasonOf(volume.health()),
        statuses.of(inventory.system(), volume),
        hasStore ? statuses.snapshotStore() : mounted == null ? null : statuses.fileSystem(),
        policy != null,
        policy,
        facts == null ? List.of() : List.copyOf(facts.holds()),
        volume.holders().stream()
            .filter(it -> it.access() != VolumeHolder.Access.BLOCKED)
            .map(VolumeHolder::describe)
            .toList(),
        volume.holders().stream()
            .filter(it -> it.access() == VolumeHolder.Access.BLOCKED)
            .map(VolumeHolder::name)
            .toList(),
        volume.open(),
        volume.readOnly(),
        volume.isIncompleteCopy(),
        volume.tags().contains(VolumeTags.DIVERGED),
        VolumeTags.lastBackupIn(volume.tags()).orElse(null),
        fileSystem == null ? null : fileSystem.type(),
        fileSystem == null ? null : fileSystem.mountPoint(),
        fileSystem == null ? List.of() : fileSystem.mountPoints(),
        fileSystem == null ? FileSystemInfo.MountState.UNMOUNTED : fileSystem.state(),
        fileSystem == null ? null : fileSystem.problem(),
        size(mounted),
        used(mounted),
        isUnlocked(fileSystem),
        isUnlocked(fileSystem) != null || VolumeTags.isEncrypted(volume.tags()));
  }

  private static @Nullable Boolean isUnlocked(@Nullable FileSystemInfo fileSystem) {
    if (fileSystem == null || !fileSystem.isEncrypted()) {
      return null;
    }
    return !fileSystem.isLocked();
  }

  private static @Nullable Long size(@Nullable SpaceUsage usage) {
    return usage == null ? null : Long.valueOf(usage.sizeBytes());
  }

  private static @Nullable Long used(@Nullable SpaceUsage usage) {
    return usage == null ? null : Long.valueOf(usage.usedBytes());
  }
}
