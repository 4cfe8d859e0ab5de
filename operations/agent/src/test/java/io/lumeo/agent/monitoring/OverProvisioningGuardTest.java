package io.lumeo.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.changes.AdmissionCheck;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.SampleDataPool;
import java.time.Instant;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Verifies that provisioned space counts against the pool that will hold the data.
class OverProvisioningGuardTest {
  private static boolean admits(Change change) {
    return new OverProvisioningGuard(ConfigurationFixtures.with(""), Optional.empty())
            .check(SampleDataPool.inventory(), change, Instant.EPOCH)
        instanceof AdmissionCheck.Allowed;
  }

  @Test
  void aNewVolumeCountsInTheDataPoolOfItsPool() {
    assertThat(admits(new Change.CreateVolume("names", "new", 400, new TreeSet<>()))).isTrue();
    assertThat(admits(new Change.CreateVolume("names", "new", 600, new TreeSet<>()))).isFalse();
  }

  @Test
  void aGrowingVolumeCountsInItsOwnDataPool() {
    assertThat(admits(new Change.ExtendVolume("db", 1900, Change.FileSystemResize.LEAVE))).isTrue();
    assertThat(admits(new Change.ExtendVolume("db", 2100, Change.FileSystemResize.LEAVE)))
        .isFalse();
  }
}
