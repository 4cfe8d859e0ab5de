package io.lumeo.testing;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// A sample inventory with a separate data pool. The 1500-byte volume `db` belongs to the tiny pool
/// `names` but, like new volumes, stores its data in the 1000-byte pool `data`. Names double as
/// UUIDs.
public final class SampleDataPool {
  private SampleDataPool() {}

  /// Both pools, `names` first, and the volume.
  public static Inventory inventory() {
    var plain = SamplePoolTraits.LUMEO_POOL;
    var db =
        new Volume(
            "db",
            "db",
            "names",
            Volume.Kind.THIN,
            1500,
            null,
            null,
            null,
            null,
            new TreeSet<>(),
            true,
            false,
            false,
            null,
            HealthStatus.ok(),
            Set.of());
    return new Inventory(
        "host",
        Instant.EPOCH,
        List.of(
            pool("names", RecordCopy.of(plain).set(PoolTraits::dataPool).to("data").build(), 1),
            pool("data", plain, 1000)),
        List.of(
            RecordCopy.of(db)
                .set(Volume::attributes)
                .to(Volume.Attributes.NONE.withDataPool("data"))
                .build()),
        List.of(),
        List.of());
  }

  private static Pool pool(String name, PoolTraits traits, long sizeBytes) {
    var empty = new SpaceUsage(sizeBytes, 0);
    return new Pool(
        name,
        name,
        traits,
        null,
        empty,
        null,
        1,
        1,
        null,
        new TreeSet<>(),
        HealthStatus.ok(),
        Set.of());
  }
}
