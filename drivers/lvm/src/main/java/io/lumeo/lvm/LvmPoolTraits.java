package io.lumeo.lvm;

import io.lumeo.lvm.plan.LvmNameRules;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.health.PoolRemedies;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import java.util.List;
import java.util.Map;

/// The traits of LVM's volume groups and thin pools.
public final class LvmPoolTraits {
  /// LVM's maximum size of thin pool metadata.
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
          "Stop all users of {name}, then activate it with a metadata check (see \"A pool"
              + " needs a check\" in the troubleshooting guide).",
          null,
          RemedyAction.EXPLAIN_ADD_DEVICE
              .of()
              .withInstruction(
                  "Attach a blank disk and add it to volume group {name} (see '{command}')."),
          "dmesg | grep -i -e device-mapper -e error");

  private static final List<Property<?>> PROPERTIES =
      PropertyTable.supportedBy(Property.SystemKind.LVM);

  private LvmPoolTraits() {}

  /// Returns the traits of the named volume group.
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

  /// Returns the traits of a thin pool in the named volume group. The kernel reserves some metadata
  /// blocks, so metadata usage never reaches 100 %.
  public static PoolTraits thinPool(String group) {
    return new PoolTraits(
        "thin pool",
        true,
        true,
        METADATA_LIMIT_BYTES,
        true,
        SNAPSHOT_LIMITS,
        LvmNameRules.snapshotNames(group),
        REMEDIES,
        PROPERTIES,
        null,
        PoolTraits.SpaceSharing.NOTHING);
  }
}
