package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.report.LvmReport;
import io.lumeo.problem.Message;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.DriverCapabilities;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.TrashPlanner;
import io.lumeo.storage.property.PropertyTable;
import java.util.Optional;
import java.util.Set;

/// Turns a change into a plan, as a pure function of host state. The same state, change and plan id
/// give the same steps, so a plan is validated before its first step by replanning.
///
/// It delegates to [LvmSnapshotPlanner], [SnapshotCopyPlanner], [RollbackPlanner],
/// [LvmVolumePlanner], [EncryptionPlanner], [VolumeGrowthPlanner], [ThinPoolPlanner],
/// [VolumeGroupPlanner], [LvmMaintenancePlanner], [TrashPlanner].
public record LvmPlanner(String system, LvmDriverConfig rules) {
  private static final DriverCapabilities CAPABILITIES =
      DriverCapabilities.of(
              Message.verbatim("LVM"),
              Set.of(
                  StorageCapability.THIN_SNAPSHOT,
                  StorageCapability.CLASSIC_SNAPSHOT,
                  StorageCapability.CLONE,
                  StorageCapability.ROLL_BACK,
                  StorageCapability.TRIM,
                  StorageCapability.TRASH,
                  StorageCapability.GROW_FILE_SYSTEM,
                  StorageCapability.HOST_ENCRYPTION,
                  StorageCapability.CREATE_POOL,
                  StorageCapability.EXTEND_DATA,
                  StorageCapability.EXTEND_METADATA,
                  StorageCapability.ADD_DEVICES,
                  StorageCapability.REPAIR_METADATA,
                  StorageCapability.RESTORE_METADATA,
                  StorageCapability.MAINTENANCE))
          .refusing(
              StorageCapability.ATOMIC_SNAPSHOTS,
              Message.of("LVM cannot take multiple snapshots atomically; take them one by one"))
          .refusing(
              StorageCapability.GRANTS,
              Message.of("logical volumes have no grants; use a Lumeo pool or cluster"))
          .refusing(
              StorageCapability.SHRINK,
              Message.of(
                  "Lumeo does not shrink LVM volumes, as that destroys a file system that was not shrunk first; use lvreduce --resizefs"))
          .refusing(
              StorageCapability.HOLDERS,
              Message.of("LVM does not record holders; unmount the volume on its host"))
          .refusing(
              StorageCapability.ERROR_LOG,
              Message.of("LVM does not record disk errors; see the kernel log"))
          .refusing(
              StorageCapability.POOL_MESSAGES,
              Message.of("pool messages would bypass LVM; use the volume and snapshot commands"));

  /// Plans a change.
  ///
  /// @throws StorageException if the change is unsafe or unsupported, its target does not exist, or
  ///   space is insufficient
  public ExecutablePlan<LvmPlanStep> plan(
      LvmHostState host, LvmPlanInputs inputs, Change change, PlanId id) throws StorageException {
    var context = context(host, inputs, change.subject(), id);
    CAPABILITIES.check(change);
    var builder = new LvmPlanBuilder(system, context, change);
    var snapshots = new LvmSnapshotPlanner(context, builder);
    var volumes = new LvmVolumePlanner(context, builder);
    var copies = new SnapshotCopyPlanner(context, builder);
    var encryption = new EncryptionPlanner(context, builder);
    var growth = new VolumeGrowthPlanner(context, builder);
    var pools = new ThinPoolPlanner(context, builder);
    var groups = new VolumeGroupPlanner(context, builder);
    var trash = new TrashPlanner<>(builder);
    builder.checkContent(change);
    return switch (change) {
      case Change.CreateSnapshot c -> snapshots.create(c);
      case Change.CreateClone c -> snapshots.createClone(c);
      case Change.ExtendSnapshotStore c -> snapshots.extendStore(c);
      case Change.RollBack c -> new RollbackPlanner(context, builder).rollBack(c);
      case Change.CreateVolume c when c.externalOrigin() != null ->
          throw new Unsupported(
              Message.of(
                  "LVM cannot use a file as an external origin; create the volume and copy the"
                      + " file into it"));
      case Change.CreateVolume c -> volumes.create(c);
      case Change.BeginCopy c -> copies.begin(c);
      case Change.SealCopy c -> copies.seal(c.volume(), false);
      case Change.CompleteCopy c -> copies.seal(c.volume(), true);
      case Change.Activate c -> volumes.activate(c);
      case Change.Unlock c -> encryption.unlock(c);
      case Change.Lock c -> encryption.lock(c);
      case Change.Rename c -> builder.rename(c).build();
      case Change.SetTags c -> builder.setTags(c).build();
      case Change.ExtendVolume c -> growth.extend(c);
      case Change.GrowFileSystem c -> growth.growFileSystem(c);
      case Change.Trim c -> growth.trim(c);
      case Change.CreateThinPool c -> pools.create(c);
      case Change.ExtendPoolData c -> pools.extendData(c);
      case Change.ExtendPoolMetadata c -> pools.extendMetadata(c);
      case Change.RepairPoolMetadata c -> pools.repair(c);
      case Change.SetProperties c -> pools.setProperties(c);
      case Change.AddDevices c -> groups.addDevices(c);
      case Change.RestoreGroupMetadata c -> groups.restoreMetadata(c);
      case Change.Maintain c -> new LvmMaintenancePlanner(context, builder).plan(c);
      case Change.Trash c -> trash.trash(c).build();
      case Change.RestoreFromTrash c -> trash.restore(c).build();
      case Change.Purge c -> trash.purge(c).build();
      case Change.Delete c -> trash.delete(c).build();
      default -> throw CAPABILITIES.unsupported(change);
    };
  }

  /// Returns the context of the volume group that is or contains the object with this uuid.
  ///
  /// @throws StorageException if there is none, or it may not be changed
  public LvmPlanContext context(LvmHostState host, LvmPlanInputs inputs, String uuid, PlanId id)
      throws StorageException {
    var group = group(host, uuid).orElseThrow(() -> LvmPlanContext.volumeNotFound(uuid));
    LvmChangeValidator.checkGroupName(group.group().name());
    LvmChangeValidator.requireWritable(host, group);
    return new LvmPlanContext(host, inputs, rules, id, group);
  }

  /// Returns the volume group that is or contains the object with this uuid.
  ///
  /// @throws StorageException.Refused if several match
  public static Optional<LvmReport.VolumeGroup> group(LvmHostState host, String uuid)
      throws StorageException {
    var groups =
        host.report().groups().stream()
            .filter(group ->
                group.group().uuid().equals(uuid)
                    || group.volumes().stream().anyMatch(volume -> volume.uuid().equals(uuid)))
            .toList();
    var usable = groups.stream().filter(group -> !group.group().exported()).toList();
    LvmChangeValidator.requireUniqueUuid(uuid, usable);
    return (usable.isEmpty() ? groups : usable).stream().findFirst();
  }

  /// Whether a change depends on LVM's configuration: the autoextend threshold or the profile
  /// directory.
  public static boolean dependsOnSettings(Change change) {
    return switch (change) {
      case Change.CreateSnapshot _,
          Change.CreateClone _,
          Change.CreateVolume _,
          Change.BeginCopy _,
          Change.RollBack _ ->
          true;
      default -> change.properties().has(PropertyTable.AUTO_EXTEND);
    };
  }

  /// The volumes whose content must be probed to plan a change.
  public static Set<String> volumesToProbe(Change change) {
    return switch (change) {
      case Change.ExtendVolume c -> Set.of(c.volume());
      case Change.GrowFileSystem c -> Set.of(c.volume());
      case Change.Trim c -> Set.of(c.volume());
      case Change.Unlock c -> Set.of(c.volume());
      case Change.Lock c -> Set.of(c.volume());
      default -> Set.of();
    };
  }
}
