package io.lumeo.lvm;

import io.lumeo.lvm.plan.LvmNameRules;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.health.PoolRemedies;
import java.util.Map;

/// The traits of LVM's volume groups and thin pools.
public final class LvmTraits {
  /// The most that LVM gives a thin pool's metadata.
  private static final long METADATA_LIMIT_BYTES = (long) (15.81 * (1L << 30));

  /// From `pool_metadata_min_threshold` in lvm2.
  private static final PoolTraits.SnapshotLimits SNAPSHOT_LIMITS =
      new PoolTraits.SnapshotLimits("LVM", 4L << 20, 25);

  private static final PoolRemedies REMEDIES =
      new PoolRemedies(
          Map.of(
              "add-devices", RemedyAction.ADD_DEVICE,
              "extend-snapshot-store", RemedyAction.EXTEND_SNAPSHOT_STORE,
              "repair-pool-metadata", RemedyAction.REPAIR_LVM_POOL,
              "activate", RemedyAction.ACTIVATE_VOLUME,
              "maintain", RemedyAction.MAINTAIN_LVM),
          "Stop all that uses {name}, and start it with a check (\"A pool needs a check\" in the handbook).",
          null,
          RemedyAction.EXPLAIN_ADD_DEVICE
              .of()
              .withInstruction("Attach a blank disk and add it to group {name} (see '{command}')."),
          "dmesg | grep -i -e device-mapper -e error");

  private LvmTraits() {}

  /// Of the volume group of that name.
  public static PoolTraits volumeGroup(String group) {
    return new PoolTraits(
        "volume group",
        false,
        true,
        null,
        false,
        null,
        LvmNameRules.snapshotNames(group),
        REMEDIES);
  }

  /// Of a thin pool in the volume group of that name. The kernel keeps some metadata blocks back,
  /// so they never show as wholly used.
  public static PoolTraits thinPool(String group) {
    return new PoolTraits(
        "thin pool",
        true,
        true,
        METADATA_LIMIT_BYTES,
        true,
        SNAPSHOT_LIMITS,
        LvmNameRules.snapshotNames(group),
        REMEDIES);
  }
}
