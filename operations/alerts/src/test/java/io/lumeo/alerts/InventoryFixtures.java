package io.lumeo.alerts;

import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.testing.SamplePoolTraits;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/// A host with a volume group, a thin pool, and volumes of every kind.
public final class InventoryFixtures {
  public static final long GIB = 1L << 30;
  public static final Instant TAKEN = Instant.parse("2026-03-01T12:00:00Z");

  private InventoryFixtures() {}

  public static Inventory db1() {
    return of(HealthStatus.ok(), new Pool.AutoExtendRule(80, 20, true, null), false);
  }

  public static Inventory of(HealthStatus poolHealth, Pool.AutoExtendRule rule, boolean missing) {
    var group =
        new Pool(
            "vg-uuid",
            "vg0",
            SamplePoolTraits.VOLUME_GROUP,
            null,
            new SpaceUsage(100 * GIB, 90 * GIB),
            null,
            4 << 20,
            7,
            null,
            Collections.emptySortedSet(),
            HealthStatus.ok(),
            Set.of());
    var pool =
        new Pool(
            "pool-uuid",
            "pool0",
            SamplePoolTraits.THIN_POOL,
            "vg-uuid",
            new SpaceUsage(50 * GIB, 40 * GIB),
            new SpaceUsage(GIB, GIB / 4),
            64 << 10,
            7,
            rule,
            Collections.emptySortedSet(),
            poolHealth,
            Set.of());
    var images =
        new Pool(
            "lumeo-uuid",
            "images",
            SamplePoolTraits.LUMEO_POOL,
            null,
            new SpaceUsage(10 * GIB, GIB),
            new SpaceUsage(GIB, 0),
            64 << 10,
            1,
            null,
            Collections.emptySortedSet(),
            HealthStatus.ok(),
            Set.of());
    return new Inventory(
        "db1",
        TAKEN,
        List.of(group, pool, images),
        List.of(
            volume("root", "vg-uuid", Volume.Kind.THICK, 20 * GIB, null, null),
            volume(
                "data",
                "pool-uuid",
                Volume.Kind.THIN,
                60 * GIB,
                new SpaceUsage(60 * GIB, 30 * GIB),
                null),
            volume(
                "data-1",
                "pool-uuid",
                Volume.Kind.THIN_SNAPSHOT,
                60 * GIB,
                new SpaceUsage(60 * GIB, 29 * GIB),
                "data-uuid"),
            volume(
                "root-snap",
                "vg-uuid",
                Volume.Kind.CLASSIC_SNAPSHOT,
                20 * GIB,
                new SpaceUsage(2 * GIB, GIB),
                "root-uuid"),
            volume("lost", "nowhere", Volume.Kind.OTHER, GIB, null, null)),
        List.of(
            new Inventory.Device(
                "pv-uuid", "/dev/sdb", "vg-uuid", new SpaceUsage(100 * GIB, 90 * GIB), missing)),
        List.of());
  }

  private static Volume volume(
      String name, String pool, Volume.Kind kind, long size, SpaceUsage data, String origin) {
    return new Volume(
        name + "-uuid",
        name,
        pool,
        kind,
        size,
        "/dev/vg0/" + name,
        data,
        origin,
        TAKEN.minusSeconds(3600),
        Collections.emptySortedSet(),
        true,
        true,
        false,
        name.equals("root")
            ? new FileSystemInfo("ext4", "fs-uuid", "/", new SpaceUsage(20 * GIB, 19 * GIB))
            : null,
        HealthStatus.ok(),
        Set.of());
  }
}
