package io.lumeo.rest.operations;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.lumeo.agent.ExclusiveSizeCache;
import io.lumeo.agent.ExclusiveSizeCache.Count;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.alerts.UsageThresholds;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.json.JsonSchema;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeSpace;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.RemedyCommandTarget;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.PropertySchemas.VolumePropertyValues;
import io.lumeo.storage.property.PropertyValues;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A volume or snapshot of any system. Its JSON has the fields of all groups in one object.
///
/// @param space its space as commands, reports and metrics show it
/// @param tags excludes Lumeo's reserved tags
/// @param properties those that differ from their defaults
public record VolumeView(
    @JsonUnwrapped Identity identity,
    @JsonUnwrapped Sizes sizes,
    VolumeSpace space,
    @JsonUnwrapped Lineage lineage,
    List<String> tags,
    @JsonSchema(VolumePropertyValues.class) PropertyValues properties,
    List<StorageCapability> capabilities,
    @JsonUnwrapped Condition condition,
    @JsonUnwrapped Protection protection,
    @JsonUnwrapped Access access,
    @JsonUnwrapped Content content) {

  /// The names and the kind of a volume.
  ///
  /// @param storedName the name in the system's own tools
  /// @param path the display name, such as `vg0/home@monday`
  /// @param pool its pool's name
  public record Identity(
      String system,
      String name,
      String storedName,
      String path,
      String uuid,
      Volume.Kind kind,
      boolean isSnapshot,
      String pool,
      String poolUuid) {
    static Identity of(Volume volume, VolumeNameResolver names) {
      var inventory = names.inventory();
      return new Identity(
          inventory.system(),
          volume.name(),
          volume.storedName(),
          names.pathWithPool(volume),
          volume.uuid(),
          volume.kind(),
          volume.isSnapshot(),
          inventory.pool(volume.pool()).map(pool -> pool.name()).orElse(volume.pool()),
          volume.pool());
    }
  }

  /// The size of a volume.
  ///
  /// @param storeSizeBytes the store size of a classic snapshot; otherwise null
  /// @param countedAt when its exclusive space was computed, or null
  public record Sizes(long sizeBytes, @Nullable Long storeSizeBytes, @Nullable Instant countedAt) {
    static Sizes of(Volume volume, @Nullable Count counted) {
      return new Sizes(
          volume.sizeBytes(),
          volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT ? size(volume.data()) : null,
          counted == null ? null : counted.countedAt());
    }
  }

  /// When and from what a volume was created.
  ///
  /// @param origin the origin's name, or null
  /// @param originUuid the origin's UUID, even if it was deleted; or null
  /// @param externalOrigin the file that backs unwritten blocks, or null
  /// @param promotedFor the UUID of the original if this is a promoted replica; otherwise null
  public record Lineage(
      @Nullable String origin,
      @Nullable String originUuid,
      @Nullable String externalOrigin,
      @Nullable String promotedFor,
      @Nullable Instant createdAt) {
    static Lineage of(Volume volume, VolumeNameResolver names) {
      return new Lineage(
          names
              .anyOrigin(volume)
              .map(origin -> VolumeTags.trashedNameIn(origin.tags()).orElse(origin.name()))
              .or(() -> names.ownerName(volume))
              .orElse(null),
          volume.origin(),
          volume.attributes().externalOrigin(),
          ReplicaTags.originalIn(volume.tags()).orElse(null),
          volume.createdAt());
    }
  }

  /// The health of a volume.
  ///
  /// @param healthReason the problem, or empty
  /// @param status the worst of its health and alerts
  /// @param thresholds for a classic snapshot's store or a mounted file system; otherwise null
  public record Condition(
      HealthStatus.State health,
      String healthReason,
      DisplayedHealthStatus status,
      @Nullable UsageThresholds thresholds) {
    static Condition of(
        Volume volume, String system, HealthOverview statuses, RemedyCommandTarget commands) {
      boolean isMounted = volume.fileSystem() != null && volume.fileSystem().usage() != null;
      return new Condition(
          volume.health().state(),
          commands.reasonOf(volume.health()),
          statuses.of(system, volume),
          volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT
              ? statuses.snapshotStore()
              : isMounted ? statuses.fileSystem() : null);
    }
  }

  /// The part of a volume in policies, holds, copies and backups.
  ///
  /// @param policy the ID of the policy that created it, or null
  /// @param holders the names of its holds
  /// @param isIncompleteCopy whether it is a copy that can only be resumed or deleted
  /// @param isDivergedCopy whether it is a copy that differs from its source
  /// @param isDamaged whether some of its data is known to be wrong or unreadable
  /// @param isCrashConsistent whether it is a snapshot of a volume that was in use and not frozen
  /// @param backedUpAt the time of the snapshot in its last good backup; null if it has none
  public record Protection(
      boolean isCreatedByPolicy,
      @Nullable String policy,
      List<String> holders,
      boolean isIncompleteCopy,
      boolean isDivergedCopy,
      boolean isDamaged,
      boolean isCrashConsistent,
      @Nullable Instant backedUpAt) {
    static Protection of(Volume volume) {
      var facts =
          VolumeSelection.isSubjectToRetention(volume) ? VolumeSelection.facts(volume) : null;
      var policy = facts == null ? null : facts.owner();
      return new Protection(
          policy != null,
          policy,
          facts == null ? List.of() : List.copyOf(facts.holds()),
          volume.isIncompleteCopy(),
          volume.tags().contains(VolumeTags.DIVERGED),
          VolumeDamage.isDamaged(volume),
          volume.isSnapshot() && volume.tags().contains(VolumeTags.CRASH_CONSISTENT),
          VolumeTags.lastBackupIn(volume.tags()).orElse(null));
    }
  }

  /// How clients reach a volume, and which of them do.
  ///
  /// @param address its NBD URI or device, or null
  /// @param attachedBy its holders, as `CLIENT@HOST` with remarks
  /// @param blocked the guests that were detached by force, and may not use it
  public record Access(
      @Nullable String address,
      List<String> attachedBy,
      List<String> blocked,
      boolean isOpen,
      boolean isReadOnly) {
    static Access of(Volume volume) {
      return new Access(
          volume.attributes().address(),
          volume.holders().stream()
              .filter(it -> it.access() != VolumeHolder.Access.BLOCKED)
              .map(VolumeHolder::describe)
              .toList(),
          volume.holders().stream()
              .filter(it -> it.access() == VolumeHolder.Access.BLOCKED)
              .map(VolumeHolder::name)
              .toList(),
          volume.open(),
          volume.readOnly());
    }
  }

  /// The file system and the encryption of a volume.
  ///
  /// @param fileSystem the `blkid` type; for an encrypted volume the inner type, if visible
  /// @param mountPoint null if it is not mounted
  /// @param mountProblem why the mount is waiting or has failed, or null
  /// @param isUnlocked null unless its host encrypts it
  /// @param isEncrypted whether its host or its clients encrypt it
  public record Content(
      @Nullable String fileSystem,
      @Nullable String mountPoint,
      List<String> mountPoints,
      FileSystemInfo.MountState mountState,
      @Nullable String mountProblem,
      @Nullable Long fileSystemSizeBytes,
      @Nullable Long fileSystemUsedBytes,
      @Nullable Boolean isUnlocked,
      boolean isEncrypted) {
    static Content of(Volume volume) {
      var found = volume.fileSystem();
      boolean isEncryptedByClients = VolumeTags.isListedAsEncrypted(volume.tags());
      if (found == null) {
        return new Content(
            null,
            null,
            List.of(),
            FileSystemInfo.MountState.UNMOUNTED,
            null,
            null,
            null,
            null,
            isEncryptedByClients);
      }
      return new Content(
          found.type(),
          found.mountPoint(),
          found.mountPoints(),
          found.state(),
          found.problem(),
          size(found.usage()),
          used(found.usage()),
          found.isEncrypted() ? Boolean.valueOf(!found.isLocked()) : null,
          found.isEncrypted() || isEncryptedByClients);
    }
  }

  /// Returns a function that creates views of an inventory's volumes.
  public static Function<Volume, VolumeView> in(
      Inventory inventory,
      HealthOverview statuses,
      RemedyCommandTarget commands,
      Map<String, Count> counts) {
    var names = new VolumeNameResolver(inventory);
    return volume ->
        new VolumeView(
            Identity.of(volume, names),
            Sizes.of(volume, counts.get(volume.uuid())),
            ExclusiveSizeCache.spaceOf(inventory, volume, counts.get(volume.uuid())),
            Lineage.of(volume, names),
            volume.tags().stream().filter(tag -> !VolumeTags.isInternal(tag)).toList(),
            volume.properties(),
            volume.capabilities().stream()
                .filter(capability ->
                    !volume.isIncompleteCopy() || capability == StorageCapability.TRASH)
                .sorted()
                .toList(),
            Condition.of(volume, inventory.system(), statuses, commands),
            Protection.of(volume),
            Access.of(volume),
            Content.of(volume));
  }

  private static @Nullable Long size(@Nullable SpaceUsage usage) {
    return usage == null ? null : Long.valueOf(usage.sizeBytes());
  }

  private static @Nullable Long used(@Nullable SpaceUsage usage) {
    return usage == null ? null : Long.valueOf(usage.usedBytes());
  }
}
