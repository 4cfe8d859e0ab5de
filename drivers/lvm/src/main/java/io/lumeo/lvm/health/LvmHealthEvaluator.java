package io.lumeo.lvm.health;

import io.lumeo.lvm.report.DmTargetStatus;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.VolumeGroupRow;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.HealthStatus.State;
import io.lumeo.storage.naming.VolumeTags;
import org.jspecify.annotations.Nullable;

/// Derives the [HealthStatus] of volume groups, pools and volumes: state, reason and remedies.
/// Kernel status takes precedence over LVM's report.
public final class LvmHealthEvaluator {
  private LvmHealthEvaluator() {}

  /// A group's health.
  ///
  /// @param systemId the host's own system id
  public static HealthStatus of(VolumeGroupRow group, String systemId) {
    var name = group.name();
    if (group.exported()) {
      return new HealthStatus(
          State.UNKNOWN,
          "volume group %s is exported".formatted(name),
          RemedyAction.RUN_PROGRAM
              .of("vgimport %s".formatted(name))
              .withInstruction("run `{command}` to use it on this host"));
    }
    if (isForeign(group, systemId)) {
      return new HealthStatus(
          State.UNKNOWN,
          "volume group %s belongs to the host with system ID %s".formatted(name, group.systemId()),
          Remedy.manual("it can only be viewed from this host"));
    }
    if (group.partial()) {
      return new HealthStatus(
          State.DEGRADED,
          "volume group %2$s is missing %1$d of its devices, and their data is unreadable"
              .formatted(Math.max(1, group.missingDevices()), name),
          RemedyAction.MAINTAIN_LVM
              .of("metadata", name)
              .withInstruction(
                  "reattach the devices and run `{command}`; do not remove them from the"
                      + " volume group"),
          RemedyAction.RUN_PROGRAM
              .of("lvmdevices --check")
              .withInstruction(
                  "an attached device may be missing from LVM's devices file: `{command}`"));
    }
    return HealthStatus.ok();
  }

  public static boolean isForeign(VolumeGroupRow group, String systemId) {
    return !group.systemId().isEmpty() && !group.systemId().equals(systemId);
  }

  /// A thin pool's health.
  public static HealthStatus ofPool(LogicalVolumeRow pool, @Nullable DmTargetStatus status) {
    var name = pool.fullName();
    return switch (status) {
      case DmTargetStatus.Failed failed ->
          new HealthStatus(
              State.FAILED,
              "the kernel has marked pool %s as failed (%s)".formatted(name, failed.keyword()),
              RemedyAction.REPAIR_LVM_POOL
                  .of(name)
                  .withInstruction("deactivate it, then run `{command}`"));
      case DmTargetStatus.ThinPool pooled -> fromKernelStatus(pool, pooled);
      case null, default -> fromReport(pool);
    };
  }

  private static HealthStatus fromKernelStatus(
      LogicalVolumeRow pool, DmTargetStatus.ThinPool status) {
    var name = pool.fullName();
    if (status.mode() == DmTargetStatus.ThinPool.Mode.READ_ONLY) {
      return status.needsCheck()
          ? needsCheck(
              State.READ_ONLY,
              "pool %s is read-only and needs a metadata check".formatted(name),
              "unmount its volumes, deactivate it",
              name)
          : new HealthStatus(
              State.READ_ONLY,
              "pool %s is read-only because its metadata is full or could not be written"
                  .formatted(name),
              RemedyAction.EXTEND_POOL_METADATA
                  .of(name, "+SIZE")
                  .withInstruction("extend the metadata with `{command}`"));
    }
    if (status.mode() == DmTargetStatus.ThinPool.Mode.OUT_OF_DATA_SPACE) {
      return new HealthStatus(
          State.OUT_OF_SPACE,
          "pool %s is out of data space and writes %s"
              .formatted(name, status.errorsWhenFull() ? "fail" : "wait, then fail"),
          RemedyAction.EXTEND_POOL_DATA
              .of(name, "+SIZE")
              .withInstruction("extend it with `{command}`"));
    }
    if (status.needsCheck()) {
      return needsCheck(
          State.DEGRADED,
          "pool %s needs a metadata check".formatted(name),
          "at the next opportunity, deactivate it",
          name);
    }
    return pool.healthStatus().equals("partial") ? partial(pool) : HealthStatus.ok();
  }

  private static HealthStatus fromReport(LogicalVolumeRow pool) {
    var name = pool.fullName();
    return switch (pool.healthStatus()) {
      case "failed", "error" ->
          new HealthStatus(
              State.FAILED,
              "pool %s has failed".formatted(name),
              RemedyAction.REPAIR_LVM_POOL
                  .of(name)
                  .withInstruction("deactivate it, then run `{command}`"));
      case "out_of_data" ->
          new HealthStatus(
              State.OUT_OF_SPACE,
              "pool %s is out of data space".formatted(name),
              RemedyAction.EXTEND_POOL_DATA
                  .of(name, "+SIZE")
                  .withInstruction("extend it with `{command}`"));
      case "metadata_read_only" ->
          new HealthStatus(
              State.READ_ONLY,
              "the metadata of pool %s is read-only".formatted(name),
              RemedyAction.EXTEND_POOL_METADATA
                  .of(name, "+SIZE")
                  .withInstruction("extend the metadata with `{command}`, or repair the pool"));
      case "partial" -> partial(pool);
      default ->
          pool.active()
              ? fromCheckFlag(pool)
              : new HealthStatus(
                  State.UNKNOWN,
                  "pool %s is inactive, so its usage is unknown".formatted(name),
                  RemedyAction.ACTIVATE_VOLUME
                      .of()
                      .withInstruction("activate one of its volumes with `{command}`"));
    };
  }

  private static HealthStatus fromCheckFlag(LogicalVolumeRow pool) {
    return pool.checkNeeded().isYes()
        ? needsCheck(
            State.DEGRADED,
            "pool %s needs a metadata check".formatted(pool.fullName()),
            "deactivate it",
            pool.fullName())
        : HealthStatus.ok();
  }

  /// A volume's health.
  public static HealthStatus ofVolume(LogicalVolumeRow volume, @Nullable DmTargetStatus status) {
    var name = volume.fullName();
    // First, since the kernel reports the origin of a failed merge like an invalid snapshot.
    if (volume.mergeFailed()) {
      return new HealthStatus(
          State.FAILED,
          "the merge %s %s has failed".formatted(volume.isClassicSnapshot() ? "of" : "into", name),
          Remedy.manual("check the kernel log before writing to the volume"));
    }
    if (status instanceof DmTargetStatus.InvalidSnapshot
        || (status instanceof DmTargetStatus.Snapshot store
            && store.usedBytes() > store.storeBytes()
            && volume.isClassicSnapshot())
        || volume.snapshotInvalid()) {
      return new HealthStatus(
          State.INVALID,
          "snapshot %s has overflowed and its content is lost".formatted(name),
          removalRemedy(volume),
          Remedy.manual("use a larger copy-on-write store for the next snapshot"));
    }
    if (status instanceof DmTargetStatus.Failed failed) {
      return new HealthStatus(
          State.FAILED,
          "the kernel has marked %s as failed (%s)".formatted(name, failed.keyword()),
          Remedy.manual("check its pool and devices"));
    }

    if (volume.healthStatus().equals("partial")) {
      return partial(volume);
    }
    if (volume.suspended().isYes()) {
      return new HealthStatus(
          State.DEGRADED,
          "%s is suspended and all writes are blocked".formatted(name),
          RemedyAction.RUN_PROGRAM
              .of("dmsetup resume %s".formatted(volume.deviceMapperPath()))
              .withInstruction("find out what suspended it, or run `{command}`"));
    }
    if (isMerging(volume)) {
      return new HealthStatus(
          State.DEGRADED,
          "%s is being merged into its origin, or will be when the origin is next activated"
              .formatted(name));
    }
    return ofRedundancy(volume);
  }

  /// Lumeo removes only volumes that it created.
  private static Remedy removalRemedy(LogicalVolumeRow volume) {
    return volume.tags().contains(VolumeTags.MANAGED)
        ? RemedyAction.DELETE_SNAPSHOT
            .of(volume.fullName())
            .withInstruction("remove it with `{command}`")
        : Remedy.manual("remove it manually; see lvremove(8)");
  }

  public static boolean isMerging(LogicalVolumeRow volume) {
    return volume.hidden() && (volume.merging() || volume.attributes().isMergingSnapshot());
  }

  private static HealthStatus ofRedundancy(LogicalVolumeRow volume) {
    var name = volume.fullName();
    return switch (volume.healthStatus()) {
      case "", "unknown", "writemostly" -> HealthStatus.ok();
      case "mismatches exist" ->
          new HealthStatus(
              State.DEGRADED,
              "the RAID images of %s differ".formatted(name),
              RemedyAction.RUN_PROGRAM
                  .of("lvchange --syncaction repair %s".formatted(name))
                  .withInstruction("run `{command}`"));
      case "failed", "error" ->
          new HealthStatus(
              State.FAILED,
              "%s has failed".formatted(name),
              Remedy.manual("check its pool and devices"));
      default ->
          new HealthStatus(
              State.DEGRADED,
              "a device of %s was unavailable (%s)".formatted(name, volume.healthStatus()),
              RemedyAction.RUN_PROGRAM
                  .of("lvchange --refresh %s".formatted(name))
                  .withInstruction("run `{command}`"),
              RemedyAction.RUN_PROGRAM
                  .of("lvconvert --repair %s".formatted(name))
                  .withInstruction("or `{command}` if the device is permanently lost"));
    };
  }

  private static HealthStatus partial(LogicalVolumeRow volume) {
    boolean redundant = volume.layout().stream().anyMatch(LvmHealthEvaluator::isRedundant);
    return redundant
        ? new HealthStatus(
            State.DEGRADED,
            "a device of %s is missing and redundancy is reduced".formatted(volume.fullName()),
            RemedyAction.RUN_PROGRAM
                .of("lvconvert --repair %s".formatted(volume.fullName()))
                .withInstruction("reattach the device, or run `{command}`"))
        : new HealthStatus(
            State.FAILED,
            "a device of %s is missing and its data is unreadable".formatted(volume.fullName()),
            Remedy.manual("reattach the device"));
  }

  /// LVM also reports `raid` for `raid0`, which has no redundancy.
  private static boolean isRedundant(String layout) {
    return layout.equals("mirror") || layout.matches("raid[1-9].*");
  }

  /// LVM checks a pool's metadata on activation, but on Debian 12 it clears the needs-check flag of
  /// consistent metadata only on request.
  private static HealthStatus needsCheck(State state, String reason, String first, String name) {
    return new HealthStatus(
        state,
        reason,
        RemedyAction.RUN_PROGRAM
            .of(
                "lvchange -ay --config 'global/thin_check_options=[\"-q\",\"--clear-needs-check-flag\"]' "
                    + name)
            .withInstruction(
                first
                    + " and reactivate it with `{command}`, which checks the metadata"
                    + " and clears the flag"),
        RemedyAction.REPAIR_LVM_POOL
            .of(name)
            .withInstruction("only if the check fails, run `{command}`"));
  }
}
