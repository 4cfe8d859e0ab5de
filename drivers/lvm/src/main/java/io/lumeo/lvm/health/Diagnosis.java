package io.lumeo.lvm.health;

import io.lumeo.lvm.report.GroupRow;
import io.lumeo.lvm.report.TargetStatus;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.health.Health;
import io.lumeo.storage.health.Health.State;
import io.lumeo.storage.naming.OwnTags;
import org.jspecify.annotations.Nullable;

/// Derives the [Health] of groups, pools and volumes: what is wrong, what it means and the next
/// step. Kernel status takes precedence over LVM's report.
public final class Diagnosis {
  private Diagnosis() {}

  /// A group's health.
  ///
  /// @param systemId the host's own system id
  public static Health of(GroupRow group, String systemId) {
    var name = group.name();
    if (group.exported()) {
      return new Health(
          State.UNKNOWN,
          "group %s is exported for another host".formatted(name),
          RemedyAction.RUN_PROGRAM
              .of("vgimport %s".formatted(name))
              .withInstruction("run `{command}` if it is to be used here"));
    }
    if (isForeign(group, systemId)) {
      return new Health(
          State.UNKNOWN,
          "group %s belongs to the host with the system id %s".formatted(name, group.systemId()),
          Remedy.manual("it is only shown here"));
    }
    if (group.partial()) {
      return new Health(
          State.DEGRADED,
          "%d of the devices of group %s are missing and what lies on them cannot be read"
              .formatted(Math.max(1, group.missingDevices()), name),
          RemedyAction.MAINTAIN_LVM
              .of("metadata", name)
              .withInstruction(
                  "bring them back and run `{command}`, and do not remove them from the group"),
          RemedyAction.RUN_PROGRAM
              .of("lvmdevices --check")
              .withInstruction("one that is there may be missing in LVM's list: `{command}`"));
    }
    return Health.ok();
  }

  public static boolean isForeign(GroupRow group, String systemId) {
    return !group.systemId().isEmpty() && !group.systemId().equals(systemId);
  }

  /// A thin pool's health.
  public static Health ofPool(VolumeRow pool, @Nullable TargetStatus status) {
    var name = pool.fullName();
    return switch (status) {
      case TargetStatus.Failed failed ->
          new Health(
              State.FAILED,
              "the kernel has given up pool %s (%s)".formatted(name, failed.word()),
              RemedyAction.REPAIR_LVM_POOL
                  .of(name)
                  .withInstruction("deactivate it, then run `{command}`"));
      case TargetStatus.ThinPool pooled -> ofRunning(pool, pooled);
      case null, default -> ofReported(pool);
    };
  }

  private static Health ofRunning(VolumeRow pool, TargetStatus.ThinPool status) {
    var name = pool.fullName();
    if (status.mode() == TargetStatus.ThinPool.Mode.READ_ONLY) {
      return status.needsCheck()
          ? needsCheck(
              State.READ_ONLY,
              "the metadata of pool %s need a check and it takes no writes".formatted(name),
              "unmount what is on it, deactivate it",
              name)
          : new Health(
              State.READ_ONLY,
              "pool %s takes no writes, as its metadata are full or could not be written"
                  .formatted(name),
              RemedyAction.EXTEND_POOL_METADATA
                  .of(name, "+SIZE")
                  .withInstruction("extend them with `{command}`"));
    }
    if (status.mode() == TargetStatus.ThinPool.Mode.OUT_OF_DATA_SPACE) {
      return new Health(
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
          "the metadata of pool %s need a check".formatted(name),
          "at the next chance deactivate it",
          name);
    }
    return pool.healthStatus().equals("partial") ? partial(pool) : Health.ok();
  }

  private static Health ofReported(VolumeRow pool) {
    var name = pool.fullName();
    return switch (pool.healthStatus()) {
      case "failed", "error" ->
          new Health(
              State.FAILED,
              "pool %s has failed".formatted(name),
              RemedyAction.REPAIR_LVM_POOL
                  .of(name)
                  .withInstruction("deactivate it, then run `{command}`"));
      case "out_of_data" ->
          new Health(
              State.OUT_OF_SPACE,
              "pool %s is out of data space".formatted(name),
              RemedyAction.EXTEND_POOL_DATA
                  .of(name, "+SIZE")
                  .withInstruction("extend it with `{command}`"));
      case "metadata_read_only" ->
          new Health(
              State.READ_ONLY,
              "the metadata of pool %s are read-only".formatted(name),
              RemedyAction.EXTEND_POOL_METADATA
                  .of(name, "+SIZE")
                  .withInstruction("extend them with `{command}`, or repair the pool"));
      case "partial" -> partial(pool);
      default ->
          pool.active()
              ? checked(pool)
              : new Health(
                  State.UNKNOWN,
                  "pool %s is inactive, so nobody knows how full it is".formatted(name),
                  RemedyAction.ACTIVATE_VOLUME
                      .of()
                      .withInstruction("activate one of its volumes with `{command}`"));
    };
  }

  private static Health checked(VolumeRow pool) {
    return pool.checkNeeded().isYes()
        ? needsCheck(
            State.DEGRADED,
            "the metadata of pool %s need a check".formatted(pool.fullName()),
            "deactivate it",
            pool.fullName())
        : Health.ok();
  }

  /// A volume's health.
  public static Health ofVolume(VolumeRow volume, @Nullable TargetStatus status) {
    var name = volume.fullName();
    // First, since the kernel reports the origin of a failed merge like an invalid snapshot.
    if (volume.mergeFailed()) {
      return new Health(
          State.FAILED,
          "the merge %s %s has failed".formatted(volume.isClassicSnapshot() ? "of" : "into", name),
          Remedy.manual("look at the kernel's log before anything is written"));
    }
    if (status instanceof TargetStatus.InvalidSnapshot
        || (status instanceof TargetStatus.Snapshot store
            && store.usedBytes() > store.storeBytes()
            && volume.isClassicSnapshot())
        || volume.snapshotInvalid()) {
      return new Health(
          State.INVALID,
          "snapshot %s has overflowed and its content is lost".formatted(name),
          removal(volume),
          Remedy.manual("give the next one a larger store"));
    }
    if (status instanceof TargetStatus.Failed failed) {
      return new Health(
          State.FAILED,
          "the kernel has given up %s (%s)".formatted(name, failed.word()),
          Remedy.manual("look at its pool and its devices"));
    }

    if (volume.healthStatus().equals("partial")) {
      return partial(volume);
    }
    if (volume.suspended().isYes()) {
      return new Health(
          State.DEGRADED,
          "%s is suspended and every write to it waits".formatted(name),
          RemedyAction.RUN_PROGRAM
              .of("dmsetup resume %s".formatted(volume.deviceMapperPath()))
              .withInstruction("see what suspended it, or run `{command}`"));
    }
    if (isMerging(volume)) {
      return new Health(
          State.DEGRADED,
          "%s is being merged into its origin, or will be when the origin is next activated"
              .formatted(name));
    }
    return ofRedundancy(volume);
  }

  /// Lumeo removes only what it has made.
  private static Remedy removal(VolumeRow volume) {
    return volume.tags().contains(OwnTags.MANAGED)
        ? RemedyAction.DELETE_SNAPSHOT
            .of(volume.fullName())
            .withInstruction("remove it with `{command}`")
        : Remedy.manual("remove it as lvremove(8) says");
  }

  public static boolean isMerging(VolumeRow volume) {
    return volume.hidden() && (volume.merging() || volume.attributes().isMergingSnapshot());
  }

  private static Health ofRedundancy(VolumeRow volume) {
    var name = volume.fullName();
    return switch (volume.healthStatus()) {
      case "", "unknown", "writemostly" -> Health.ok();
      case "mismatches exist" ->
          new Health(
              State.DEGRADED,
              "the copies of %s differ".formatted(name),
              RemedyAction.RUN_PROGRAM
                  .of("lvchange --syncaction repair %s".formatted(name))
                  .withInstruction("run `{command}`"));
      case "failed", "error" ->
          new Health(
              State.FAILED,
              "%s has failed".formatted(name),
              Remedy.manual("look at its pool and its devices"));
      default ->
          new Health(
              State.DEGRADED,
              "a device of %s was gone (%s)".formatted(name, volume.healthStatus()),
              RemedyAction.RUN_PROGRAM
                  .of("lvchange --refresh %s".formatted(name))
                  .withInstruction("run `{command}`"),
              RemedyAction.RUN_PROGRAM
                  .of("lvconvert --repair %s".formatted(name))
                  .withInstruction("or `{command}` when it is gone for good"));
    };
  }

  private static Health partial(VolumeRow volume) {
    boolean redundant = volume.layout().stream().anyMatch(Diagnosis::isRedundant);
    return redundant
        ? new Health(
            State.DEGRADED,
            "a device of %s is missing and its data have lost a copy".formatted(volume.fullName()),
            RemedyAction.RUN_PROGRAM
                .of("lvconvert --repair %s".formatted(volume.fullName()))
                .withInstruction("bring it back, or run `{command}`"))
        : new Health(
            State.FAILED,
            "a device of %s is missing and what lay on it cannot be read"
                .formatted(volume.fullName()),
            Remedy.manual("bring the device back"));
  }

  /// `raid` alone is said of `raid0` too, which has no second copy of anything.
  private static boolean isRedundant(String layout) {
    return layout.equals("mirror") || layout.matches("raid[1-9].*");
  }

  /// LVM checks a pool's metadata on activation, but on Debian 12 it clears the needs-check flag of
  /// sound metadata only if told to.
  private static Health needsCheck(State state, String reason, String first, String name) {
    return new Health(
        state,
        reason,
        RemedyAction.RUN_PROGRAM
            .of(
                "lvchange -ay --config 'global/thin_check_options=[\"-q\",\"--clear-needs-check-flag\"]' "
                    + name)
            .withInstruction(
                first
                    + " and activate it again with `{command}`, which has it checked and takes the mark away"),
        RemedyAction.REPAIR_LVM_POOL
            .of(name)
            .withInstruction("only if that fails run `{command}`"));
  }
}
