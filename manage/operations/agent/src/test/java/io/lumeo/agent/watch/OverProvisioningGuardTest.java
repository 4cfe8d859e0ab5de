package io.lumeo.agent.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.AdmissionCheck;
import io.lumeo.storage.Change;
import io.lumeo.storage.Health;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.Records;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import io.lumeo.testing.SampleTraits;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// What is promised counts in the pool that will hold the data.
class OverProvisioningGuardTest {
  private static final PoolTraits PLAIN = SampleTraits.LUMEO_POOL;

  private static Pool pool(String name, PoolTraits traits, long sizeBytes) {
    var empty = new Usage(sizeBytes, 0);
    return new Pool(
        name, name, traits, null, empty, null, 1, 1, null, new TreeSet<>(), Health.ok(), Set.of());
  }

  /// Whether a change is let in beside a volume of 1500 bytes that is named in a tiny pool, and
  /// draws from one of 1000.
  private static boolean admits(Change change) {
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
            Health.ok(),
            Set.of());
    var inventory =
        new Inventory(
            "host",
            Instant.EPOCH,
            List.of(
                pool("names", Records.with(PLAIN, "dataPool", "data"), 1),
                pool("data", PLAIN, 1000)),
            List.of(
                Records.with(
                    db, "attributes", new Volume.Attributes(null, null, null, null, "data"))),
            List.of(),
            List.of());
    return new OverProvisioningGuard(Configured.with(""), Optional.empty())
            .judge(inventory, change, Instant.EPOCH)
        instanceof AdmissionCheck.Open;
  }

  @Test
  void aNewVolumeCountsInTheDataPoolOfItsPool() {
    assertThat(admits(new Change.CreateVolume("names", "new", 400, new TreeSet<>()))).isTrue();
    assertThat(admits(new Change.CreateVolume("names", "new", 600, new TreeSet<>()))).isFalse();
  }

  @Test
  void aGrowingVolumeCountsInItsOwnDataPool() {
    assertThat(admits(new Change.ExtendVolume("db", 1900, Change.WithFileSystem.LEAVE))).isTrue();
    assertThat(admits(new Change.ExtendVolume("db", 2100, Change.WithFileSystem.LEAVE))).isFalse();
  }
}
