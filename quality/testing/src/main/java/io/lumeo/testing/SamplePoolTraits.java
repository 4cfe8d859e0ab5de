package io.lumeo.testing;

import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.health.PoolRemedies;
import io.lumeo.storage.naming.SnapshotNamingRules;
import java.util.Map;

/// Pool traits like those of the real drivers, for tests of modules that know no driver.
public final class SamplePoolTraits {
  private static final PoolRemedies REMEDIES =
      new PoolRemedies(
          Map.of(
              "add-devices", RemedyAction.ADD_DEVICE,
              "extend-snapshot-store", RemedyAction.EXTEND_SNAPSHOT_STORE,
              "repair-pool-metadata", RemedyAction.REPAIR_LVM_POOL,
              "activate", RemedyAction.ACTIVATE_VOLUME,
              "maintain", RemedyAction.MAINTAIN_LVM),
          "Stop all that uses {name}, and start it with a check.",
          null,
          Remedy.manual("Attach a blank disk and add it to group {name}."),
          "dmesg");

  /// Allocates volumes fully, and holds other pools.
  public static final PoolTraits VOLUME_GROUP =
      new PoolTraits(
          "volume group", false, true, null, false, null, SnapshotNamingRules.DEFAULT, REMEDIES);

  /// A thin pool in a volume group.
  public static final PoolTraits THIN_POOL =
      new PoolTraits(
          "thin pool",
          true,
          true,
          (long) (15.81 * (1L << 30)),
          true,
          new PoolTraits.SnapshotLimits("LVM", 4L << 20, 25),
          SnapshotNamingRules.DEFAULT,
          REMEDIES);

  /// A standalone thin pool.
  public static final PoolTraits LUMEO_POOL =
      new PoolTraits(
          "Lumeo pool",
          true,
          false,
          null,
          false,
          null,
          SnapshotNamingRules.DEFAULT,
          new PoolRemedies(
              Map.of(),
              "Stop the process that has the pool open, then check the pool.",
              RemedyAction.CHECK_POOL.of().readOnly(),
              Remedy.manual("Free some space on the file system that holds the files of {name}.")));

  private SamplePoolTraits() {}
}
