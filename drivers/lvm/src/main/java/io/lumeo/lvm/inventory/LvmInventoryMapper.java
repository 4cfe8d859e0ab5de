package io.lumeo.lvm.inventory;

import io.lumeo.lvm.LvmPoolTraits;
import io.lumeo.lvm.health.LvmHealthEvaluator;
import io.lumeo.lvm.inventory.LvmHostState.VolumeContent;
import io.lumeo.lvm.plan.LvmExtentRequirement;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReport;
import io.lumeo.lvm.report.PhysicalVolumeRow;
import io.lumeo.lvm.report.VolumeGroupRow;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.RaidLayout;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Maps a host's LVM state to an [Inventory]: groups and thin pools become pools, visible logical
/// volumes become volumes. All are identified by uuid.
public record LvmInventoryMapper(LvmHostState state) {
  public static Inventory of(String system, LvmHostState state) {
    return new LvmInventoryMapper(state).inventory(system);
  }

  private Inventory inventory(String system) {
    var pools = new ArrayList<Pool>();
    var volumes = new ArrayList<Volume>();
    var devices = new ArrayList<Inventory.Device>();
    for (var group : state.report().groups()) {
      pools.add(pool(group.group()));
      for (var volume : group.volumes()) {
        if (volume.isThinPool() && !volume.hidden()) {
          pools.add(pool(volume, group));
        } else if (isListed(volume)) {
          volumes.add(volume(volume, group).resolveAlias());
        }
      }
      for (var device : group.devices()) {
        devices.add(device(device, group.group().uuid()));
      }
    }
    for (var device : state.report().freeDevices()) {
      devices.add(device(device, ""));
    }
    return new Inventory(system, state.takenAt(), pools, volumes, devices, state.warnings());
  }

  /// Whether the volume is visible, or is a snapshot that LVM hides during a merge.
  static boolean isListed(LogicalVolumeRow volume) {
    return !volume.historical() && (!volume.hidden() || LvmHealthEvaluator.isMerging(volume));
  }

  // --- groups ------------------------------------------------------------------------------------

  private Pool pool(VolumeGroupRow group) {
    return new Pool(
        group.uuid(),
        group.name(),
        LvmPoolTraits.volumeGroup(group.name()),
        null,
        new SpaceUsage(group.sizeBytes(), group.sizeBytes() - free(group)),
        metadata(group),
        group.extentBytes(),
        group.sequence(),
        null,
        new TreeSet<>(group.tags()),
        LvmHealthEvaluator.of(group, state.settings().systemId()),
        canBeChanged(group)
            ? EnumSet.of(
                StorageCapability.ADD_DEVICES,
                StorageCapability.EXTEND_DATA,
                StorageCapability.HOST_ENCRYPTION)
            : Set.of());
  }

  private static long free(VolumeGroupRow group) {
    return Math.clamp(group.freeBytes(), 0, group.sizeBytes());
  }

  /// LVM writes new metadata next to the old, so only half of the area is usable.
  private static @Nullable SpaceUsage metadata(VolumeGroupRow group) {
    long capacity = group.metadataSizeBytes() / 2;
    return capacity == 0
        ? null
        : new SpaceUsage(capacity, capacity - Math.clamp(group.metadataFreeBytes(), 0, capacity));
  }

  /// Whether the volume group is writable, local, unshared and has all its devices.
  public static boolean canBeChanged(VolumeGroupRow group, String systemId) {
    return group.attributes().writable()
        && !group.exported()
        && !group.partial()
        && !group.shared()
        && !group.attributes().clustered()
        && !LvmHealthEvaluator.isForeign(group, systemId);
  }

  private boolean canBeChanged(VolumeGroupRow group) {
    return canBeChanged(group, state.settings().systemId());
  }

  // --- thin pools --------------------------------------------------------------------------------

  private Pool pool(LogicalVolumeRow pool, LvmReport.VolumeGroup in) {
    var group = in.group();
    var status = state.status().get(pool.uuid());
    var data = VolumeUsageCalculator.data(pool, status);
    var autoExtend = selfExtension(pool, group);
    return new Pool(
            pool.uuid(),
            pool.name(),
            LvmPoolTraits.thinPool(group.name()),
            group.uuid(),
            data == null ? new SpaceUsage(pool.sizeBytes(), 0) : data,
            VolumeUsageCalculator.metadata(pool, status),
            VolumeUsageCalculator.chunkBytes(pool),
            group.sequence(),
            autoExtend,
            new TreeSet<>(pool.tags()),
            LvmHealthEvaluator.ofPool(pool, status),
            capabilities(pool, group))
        .withLayout(
            in.volume(pool.name() + "_tdata")
                .map(in::uncached)
                .map(LvmExtentRequirement::layout)
                .orElse(RaidLayout.LINEAR))
        .withProperties(properties(pool, autoExtend));
  }

  private static PropertyValues properties(
      LogicalVolumeRow pool, Pool.@Nullable AutoExtendRule rule) {
    var values =
        PropertyValues.of(PropertyTable.AUTO_EXTEND, AutoExtend.of(rule))
            .with(PropertyTable.ERROR_IF_NO_SPACE, pool.errorsWhenFull());
    var discard = PropertyTable.DISCARD.type();
    return discard.choices().contains(pool.discards())
        ? values
            .with(PropertyTable.DISCARD, discard.parse(pool.discards()))
            .with(PropertyTable.ZERO_NEW_BLOCKS, pool.segments().getFirst().zeroes())
        : values;
  }

  private Pool.@Nullable AutoExtendRule selfExtension(LogicalVolumeRow pool, VolumeGroupRow group) {
    var rule = state.settings().ruleFor(pool, group);
    boolean monitored = state.settings().monitorAlive() && pool.monitored();
    return rule.isEnabled()
        ? new Pool.AutoExtendRule(rule.thresholdPercent(), rule.stepPercent(), monitored, null)
        : null;
  }

  private Set<StorageCapability> capabilities(LogicalVolumeRow pool, VolumeGroupRow group) {
    var capabilities = EnumSet.noneOf(StorageCapability.class);
    if (canBeChanged(group)) {
      if (!state.isUsedExternally(pool)) {
        capabilities.add(StorageCapability.THIN_SNAPSHOT);
      }
      capabilities.add(StorageCapability.EXTEND_DATA);
      capabilities.add(StorageCapability.EXTEND_METADATA);
      capabilities.add(StorageCapability.SCRUB);
      capabilities.add(StorageCapability.HOST_ENCRYPTION);
      capabilities.add(StorageCapability.AUTO_EXTEND);
      if (acceptsDiscards(pool)) {
        capabilities.add(StorageCapability.TRIM);
      }
    }
    return capabilities;
  }

  private static boolean acceptsDiscards(LogicalVolumeRow pool) {
    return !pool.discards().equals("ignore");
  }

  // --- volumes -----------------------------------------------------------------------------------

  private Volume volume(LogicalVolumeRow volume, LvmReport.VolumeGroup group) {
    var stored = group.uncached(volume);
    var kind = volume.isCached() && stored.isThin() ? Volume.Kind.THIN : kind(stored);
    var status = state.status().get(stored.uuid());
    var content = state.contents().get(volume.uuid());
    var health = health(volume, group);
    return new Volume(
        volume.uuid(),
        volume.name(),
        stored.poolUuid().isEmpty() ? group.group().uuid() : stored.poolUuid(),
        kind,
        kind == Volume.Kind.CLASSIC_SNAPSHOT ? volume.originBytes() : volume.sizeBytes(),
        volume.path(),
        kind == Volume.Kind.THICK ? null : VolumeUsageCalculator.data(stored, status),
        volume.originUuid().isEmpty() ? null : volume.originUuid(),
        volume.createdAt(),
        new TreeSet<>(volume.tags()),
        volume.active(),
        volume.open().isYes(),
        volume.readOnly(),
        content == null ? null : fileSystem(content),
        health,
        capabilities(volume, kind, group, content, health),
        LvmExtentRequirement.layout(stored),
        Volume.Attributes.NONE
            .withAddress(volume.active() ? volume.path() : null)
            .withSequence(volume.sequence().orElse(null)));
  }

  /// A cache hides that the RAID behind it needs a refresh, and that it survives a missing device.
  private HealthStatus health(LogicalVolumeRow volume, LvmReport.VolumeGroup group) {
    var own = diagnosis(volume);
    var cache = volume.cache().flatMap(group::volume);
    boolean useOriginHealth =
        cache.isPresent() && (own.isOk() || (isPartial(volume) && !isPartial(cache.get())));
    return useOriginHealth ? diagnosis(group.uncached(volume)) : own;
  }

  private HealthStatus diagnosis(LogicalVolumeRow volume) {
    return LvmHealthEvaluator.ofVolume(volume, state.status().get(volume.uuid()));
  }

  private static boolean isPartial(LogicalVolumeRow volume) {
    return volume.healthStatus().equals("partial");
  }

  private static Volume.Kind kind(LogicalVolumeRow volume) {
    if (volume.isClassicSnapshot()) {
      return Volume.Kind.CLASSIC_SNAPSHOT;
    }
    if (volume.isThin()) {
      return volume.isThinSnapshot() ? Volume.Kind.THIN_SNAPSHOT : Volume.Kind.THIN;
    }
    var layout = volume.layout();
    return !layout.isEmpty() && layout.stream().allMatch(LvmInventoryMapper::isThick)
        ? Volume.Kind.THICK
        : Volume.Kind.OTHER;
  }

  /// Whether an lvs(8) layout component involves no pool, cache or third-party target.
  private static boolean isThick(String layout) {
    return layout.equals("linear")
        || layout.equals("striped")
        || layout.equals("mirror")
        || layout.startsWith("raid");
  }

  private static @Nullable FileSystemInfo fileSystem(VolumeContent content) {
    if (content.type().isEmpty()) {
      return null;
    }
    return new FileSystemInfo(
        content.type(),
        content.uuid().isEmpty() ? null : content.uuid(),
        content.mounted() ? content.mountPoints().getFirst() : null,
        usage(content),
        content.unlocked() == null ? null : content.unlocked().path(),
        content.mountPoints(),
        content.mounted()
            ? FileSystemInfo.MountState.of(content.mountedReadOnly(), content.failure())
            : FileSystemInfo.MountState.UNMOUNTED,
        content.failure());
  }

  /// As in `df`: blocks reserved for root are neither used nor available.
  private static @Nullable SpaceUsage usage(VolumeContent content) {
    var used = content.usedBytes();
    var available = content.availableBytes();
    return used == null || available == null ? null : new SpaceUsage(used + available, used);
  }

  private Set<StorageCapability> capabilities(
      LogicalVolumeRow volume,
      Volume.Kind kind,
      LvmReport.VolumeGroup group,
      @Nullable VolumeContent content,
      HealthStatus health) {
    var capabilities = EnumSet.noneOf(StorageCapability.class);
    if (!canBeChanged(group.group()) || volume.hidden()) {
      return capabilities;
    }
    boolean usable =
        health.state() != HealthStatus.State.INVALID && health.state() != HealthStatus.State.FAILED;
    switch (kind) {
      case THICK -> {
        capabilities.add(StorageCapability.CLASSIC_SNAPSHOT);
        if (!volume.hasClassicSnapshots()) {
          capabilities.add(StorageCapability.EXTEND_ONLINE);
        }
      }
      case THIN -> {
        if (!volume.isCached()) {
          capabilities.addAll(List.of(StorageCapability.THIN_SNAPSHOT, StorageCapability.CLONE));
        }
        if (!volume.hasClassicSnapshots()) {
          capabilities.add(StorageCapability.EXTEND_ONLINE);
        }
      }
      case THIN_SNAPSHOT -> {
        capabilities.addAll(List.of(StorageCapability.THIN_SNAPSHOT, StorageCapability.CLONE));
        if (usable
            && !volume.originUuid().isEmpty()
            && VolumeTags.copySourceIn(volume.tags()).isEmpty()) {
          capabilities.add(StorageCapability.ROLL_BACK);
        }
      }
      case CLASSIC_SNAPSHOT -> {
        if (usable) {
          capabilities.add(StorageCapability.ROLL_BACK);
        }
      }
      case OTHER -> {
        // Display only: no operation is known to be safe on this type.
        return capabilities;
      }
    }
    if (volume.tags().contains(VolumeTags.MANAGED)) {
      capabilities.add(StorageCapability.TRASH);
    }
    if (content != null
        && content.mounted()
        && !content.mountedReadOnly()
        && (content.unlocked() == null || content.unlocked().discards())
        && supportsTrim(volume, group)) {
      capabilities.add(StorageCapability.TRIM);
    }
    return capabilities;
  }

  private static boolean supportsTrim(LogicalVolumeRow volume, LvmReport.VolumeGroup group) {
    return volume.isThin()
        && group.volumes().stream()
            .filter(other -> other.uuid().equals(volume.poolUuid()))
            .allMatch(LvmInventoryMapper::acceptsDiscards);
  }

  // --- devices -----------------------------------------------------------------------------------

  private static Inventory.Device device(PhysicalVolumeRow device, String pool) {
    long used = pool.isEmpty() ? 0 : device.sizeBytes() - device.freeBytes();
    return new Inventory.Device(
        device.uuid(),
        device.path(),
        pool,
        new SpaceUsage(device.sizeBytes(), Math.clamp(used, 0, device.sizeBytes())),
        device.missing());
  }
}
