package io.lumeo.agent.forecast;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.agent.ExclusiveSizeCache;
import io.lumeo.agent.monitoring.ConfigurationFixtures;
import io.lumeo.agent.monitoring.HostFixture;
import io.lumeo.agent.monitoring.HostMonitorRegistry;
import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.agent.monitoring.SnapshotSpaceJob;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesSample;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.RetentionCalendarPeriod;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.naming.VolumeTags;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A pool of 100 GiB that grows by a GiB a day, with a snapshot of each of the last twelve months.
/// Each holds 2 GiB that the next one does not, of which 1 GiB is in no older one either.
class SnapshotSpaceTest {
  private static final Instant NOW = Instant.parse("2026-12-31T00:00:00Z");
  private static final long GIB = HostFixture.GIB;

  private final Map<String, ReclaimableSnapshotSpace> spaces = new HashMap<>();
  private Inventory inventory;
  private Pool pool;
  private HostForecast outlook;

  @BeforeEach
  void foresee() {
    var host = HostFixture.host("db1").with(HostFixture.thin("a"));
    for (var month = 1; month <= 12; month++) {
      var at = Instant.parse("2026-%02d-15T00:00:00Z".formatted(month));
      var run = new PolicyRunKey("p", at);
      var name = "a-%02d".formatted(month);
      host.with(
          HostFixture.tagged(
              HostFixture.thinSnapshot(name, "a-uuid", at),
              SnapshotTags.of(run, "a-uuid", new TreeSet<>())));
      spaces.put(name + "-uuid", new ReclaimableSnapshotSpace(name + "-uuid", GIB, 2 * GIB));
    }
    inventory = host.inventory(NOW);
    pool = inventory.pool(HostFixture.POOL).orElseThrow();
    var history = new ArrayList<TimeSeriesSample>();
    for (var day = 60; day >= 0; day--) {
      history.add(
          new TimeSeriesSample(
              NOW.minus(Duration.ofDays(day)), (double) (host.poolUsedBytes - day * GIB / 2)));
    }
    var key = new SeriesKey("db1", HostFixture.POOL, SeriesMetric.DATA_USED);
    outlook = HostForecast.of(inventory, Map.of(key, history), Map.of(), spaces, List.of(), NOW);
  }

  @Test
  void oldestSnapshotsFreeMutuallySharedSpaceAndOthersOnlyUniqueSpace() {
    var snapshots = new ReclaimableSpaceEstimator(inventory, spaces);
    assertThat(snapshots.freedBytes(pool, Set.of("a-01-uuid", "a-02-uuid"))).isEqualTo(4 * GIB);
    assertThat(snapshots.freedBytes(pool, Set.of("a-02-uuid", "a-03-uuid"))).isEqualTo(2 * GIB);
    assertThat(snapshots.freedBytes(pool, Set.of("a-01-uuid", "a-03-uuid"))).isEqualTo(3 * GIB);
    assertThat(snapshots.oldest(pool, 2)).containsExactlyInAnyOrder("a-01-uuid", "a-02-uuid");
  }

  @Test
  void unneededSnapshotsAreOfferedWithDaysGained() {
    assertThat(OnDemandMonitoring.relief(outlook, pool).orElseThrow())
        .matches("deleting 10 snapshots frees about 20 GiB, \\+(39|40) days");
  }

  @Test
  void halfAsManyMonthsAreSixSnapshotsLess() {
    var configuration =
        ConfigurationFixtures.with(
            "policies: [{id: p, volumes: [{name: a}], schedule: '@monthly',"
                + " retention: {daily: 0, weekly: 0, monthly: 12}}]\n");
    var suppositions = new WhatIfScenarioEvaluator(configuration, inventory, outlook, NOW);
    var six =
        suppositions
            .whatIf(pool, new WhatIfScenario.Keep("p", RetentionCalendarPeriod.MONTH, 6))
            .orElseThrow();
    assertThat(six.bytes()).isEqualTo(12.0 * GIB);
    assertThat(six.change()).isEqualTo("p keeping 6 monthly snapshots");
    assertThat(six.gained()).isBetween(Duration.ofDays(23), Duration.ofDays(25));
    var none =
        suppositions
            .whatIf(pool, new WhatIfScenario.Keep("", RetentionCalendarPeriod.MONTH, 0))
            .orElseThrow();
    assertThat(none.bytes()).as("the newest two stay").isEqualTo(20.0 * GIB);
    var three = suppositions.whatIf(pool, new WhatIfScenario.DeleteOldest(3)).orElseThrow();
    assertThat(three.bytes()).isEqualTo(6.0 * GIB);
    assertThat(
            suppositions.whatIf(
                pool, new WhatIfScenario.Keep("q", RetentionCalendarPeriod.MONTH, 0)))
        .hasValueSatisfying(other -> assertThat(other.bytes()).isZero());
  }

  @Test
  void trashUsageComputedByListIsUsedInAdvice(@TempDir Path directory) throws Exception {
    var trashed =
        HostFixture.thinSnapshot("old", "a-uuid", NOW)
            .withTags(new TreeSet<>(Set.of(VolumeTags.trash("b"))));
    var seen = HostFixture.host("db1").with(trashed).inventory(NOW);
    new ExclusiveSizeCache(
            ExclusiveSizeCache.at(Map.of("old-uuid", 7L, "a-uuid", 9L), NOW), Map.of())
        .write(directory, HostFixture.POOL);

    assertThat(ExclusiveSizeCache.snapshots(directory, seen).values())
        .containsExactly(new ReclaimableSnapshotSpace("old-uuid", 7, 7));
  }

  @Test
  void snapshotUsageIsReadAndStored(@TempDir Path directory) throws Exception {
    var host = HostFixture.host("db1").with(HostFixture.thinSnapshot("a-1", "a-uuid", NOW));
    host.spaces = List.of(new ReclaimableSnapshotSpace("a-1-uuid", 3, 4));
    try (var database = StateDatabase.open(directory.resolve("state.db"))) {
      var monitors =
          new HostMonitorRegistry(TimeSeriesStore.open(database), (settings, at) -> Map.of());
      monitors.onPoll(host.successfulPoll(NOW));
      try (var round = new SnapshotSpaceJob(monitors, () -> directory)) {
        assertThat(round.perform(NOW)).isAfter(NOW);
        await()
            .until(() -> !ExclusiveSizeCache.read(directory, HostFixture.POOL).byUuid().isEmpty());
      }
      var seen = host.inventory(NOW);
      var kept = ExclusiveSizeCache.read(directory, HostFixture.POOL);
      assertThat(kept.byUuid()).containsEntry("a-1-uuid", new ExclusiveSizeCache.Count(3, NOW));
      assertThat(ExclusiveSizeCache.snapshots(directory, seen).values())
          .containsExactlyElementsOf(host.spaces);

      kept.with(
              ExclusiveSizeCache.at(Map.of("a-1-uuid", 2L, "gone", 9L), NOW),
              seen,
              HostFixture.POOL)
          .write(directory, HostFixture.POOL);
      host.spaces = null;
      monitors.onPoll(host.successfulPoll(NOW));
      try (var failing = new SnapshotSpaceJob(monitors, () -> directory)) {
        failing.perform(NOW);
      }
      assertThat(ExclusiveSizeCache.read(directory, HostFixture.POOL).byUuid())
          .containsOnlyKeys("a-1-uuid");
      assertThat(ExclusiveSizeCache.snapshots(directory, seen).values())
          .as("a list's count reaches forecasts, and a failed count leaves it")
          .containsExactly(new ReclaimableSnapshotSpace("a-1-uuid", 2, 4));
    }
  }
}
