package io.lumeo.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.PollResult;
import io.lumeo.block.StorageException;
import io.lumeo.forecasts.DiskCounters;
import io.lumeo.forecasts.SampleResolution;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.health.HealthStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostMonitorRegistryTest {
  private static final Instant START = Instant.parse("2026-03-01T00:00:00Z");

  @TempDir Path directory;
  private StateDatabase database;
  private TimeSeriesStore samples;
  private HostMonitorRegistry monitors;
  private final Map<String, DiskCounters> counters = new HashMap<>();
  private String mute = "";

  @BeforeEach
  void open() throws StateDatabaseException {
    database = StateDatabase.open(directory.resolve("state.db"));
    samples = TimeSeriesStore.open(database);
    monitors = new HostMonitorRegistry(samples, (host, inventoryAt) -> counters());
  }

  @AfterEach
  void close() {
    database.close();
  }

  private Map<String, DiskCounters> counters() throws StorageException {
    if (!mute.isEmpty()) {
      throw new StorageException.TimedOut(mute);
    }
    return Map.copyOf(counters);
  }

  @Test
  void eachPollIsMeasured() {
    var host =
        HostFixture.host("db1")
            .with(HostFixture.thin("data"))
            .with(HostFixture.mounted("home", 3 * HostFixture.GIB))
            .with(HostFixture.snapshot("home-snap", "home-uuid", START, 1 << 20));
    monitors.onPoll(host.successfulPoll(START));
    monitors.onPoll(host.successfulPoll(START.plusSeconds(60)));
    assertThat(last(HostFixture.POOL, SeriesMetric.DATA_USED)).isEqualTo(50.0 * HostFixture.GIB);
    assertThat(last(HostFixture.POOL, SeriesMetric.DATA_SIZE)).isEqualTo(100.0 * HostFixture.GIB);
    assertThat(last(HostFixture.POOL, SeriesMetric.METADATA_SIZE)).isEqualTo(1.0 * HostFixture.GIB);
    assertThat(last(HostFixture.GROUP, SeriesMetric.DATA_USED)).isEqualTo(120.0 * HostFixture.GIB);
    assertThat(last("data-uuid", SeriesMetric.DATA_USED)).isEqualTo(5.0 * HostFixture.GIB);
    assertThat(last("home-uuid", SeriesMetric.FILE_SYSTEM_USED)).isEqualTo(3.0 * HostFixture.GIB);
    assertThat(last("home-snap-uuid", SeriesMetric.DATA_USED)).isEqualTo(1 << 20);
  }

  @Test
  void newerPollOverridesInventory() {
    var host = HostFixture.host("db1").with(HostFixture.snapshot("snap", "x", START, 1 << 20));
    var fresher =
        List.of(
            new UsageSample(
                HostFixture.POOL,
                new SpaceUsage(100 * HostFixture.GIB, 60 * HostFixture.GIB),
                new SpaceUsage(HostFixture.GIB, 7),
                HealthStatus.ok()),
            new UsageSample(
                "snap-uuid",
                new SpaceUsage(10, 10),
                null,
                new HealthStatus(HealthStatus.State.INVALID, "it overflowed")));
    monitors.onPoll(host.successfulPoll(START, fresher));
    samples.flush();
    assertThat(last(HostFixture.POOL, SeriesMetric.DATA_USED)).isEqualTo(60.0 * HostFixture.GIB);
    assertThat(last(HostFixture.POOL, SeriesMetric.METADATA_USED)).isEqualTo(7);
    assertThat(samples.keys("db1"))
        .as("a snapshot that is lost says nothing of how it filled")
        .noneMatch(key -> key.uuid().equals("snap-uuid"));
  }

  @Test
  void ratesAreMeasuredBetweenTwoReadingsOfTheKernelsCounters() {
    var host = HostFixture.host("db1").with(HostFixture.thin("data"));
    counters.put("data-uuid", new DiskCounters(100, 800, 50, 0, 0, 0, 0, 100, 100));
    monitors.onPoll(host.successfulPoll(START));
    assertThat(monitors.status("db1").orElseThrow().loads()).isEmpty();
    counters.put("data-uuid", new DiskCounters(250, 2000, 350, 0, 0, 0, 0, 400, 900));
    monitors.onPoll(host.successfulPoll(START.plusSeconds(15)));
    samples.flush();
    assertThat(last("data-uuid", SeriesMetric.READ_IOPS)).isEqualTo(10);
    assertThat(last("data-uuid", SeriesMetric.WRITE_IOPS)).isEqualTo(0);
    assertThat(last("data-uuid", SeriesMetric.READ_RATE)).isEqualTo(1200 * 512 / 15.0);
    assertThat(last("data-uuid", SeriesMetric.READ_LATENCY)).isEqualTo(0.002);
    assertThat(last("data-uuid", SeriesMetric.QUEUE_DEPTH)).isEqualTo(0.3 / 15);
    assertThat(samples.keys("db1"))
        .as("nothing was written, so that nobody waited")
        .noneMatch(key -> key.measure() == SeriesMetric.WRITE_LATENCY);
    assertThat(monitors.status("db1").orElseThrow().loads().get("data-uuid")).hasSize(1);
  }

  @Test
  void countersThatCannotBeReadCostNothingElse() {
    var host = HostFixture.host("db1").with(HostFixture.thin("data"));
    counters.put("data-uuid", new DiskCounters(1, 1, 1, 1, 1, 1, 0, 1, 1));
    monitors.onPoll(host.successfulPoll(START));
    mute = "cat hangs";
    monitors.onPoll(host.successfulPoll(START.plusSeconds(15)));
    samples.flush();
    var known = monitors.status("db1").orElseThrow();
    assertThat(known.problem()).isEqualTo("cat hangs");
    assertThat(known.loads()).isEmpty();
    assertThat(last(HostFixture.POOL, SeriesMetric.DATA_USED)).isEqualTo(50.0 * HostFixture.GIB);
    mute = "";
    monitors.onPoll(host.successfulPoll(START.plusSeconds(30)));
    assertThat(monitors.status("db1").orElseThrow().problem()).isEmpty();
    assertThat(monitors.status("db1").orElseThrow().loads())
        .as("the reading before the failure is too old to compare with")
        .isEmpty();
  }

  @Test
  void aRefreshReadsNoCounters() {
    var host = HostFixture.host("db1");
    mute = "a node hangs";
    monitors.onPoll(
        new PollResult.Success(
            host.setup(), START, host.inventory(START), List.of(), Duration.ZERO, true));
    assertThat(monitors.status("db1").orElseThrow().problem()).isEmpty();
  }

  @Test
  void unreachableHostKeepsLastKnownState() {
    var host = HostFixture.host("db1");
    monitors.onPoll(host.successfulPoll(START));
    monitors.onPoll(host.failedPoll(START.plusSeconds(60), null));
    var known = monitors.status("db1").orElseThrow();
    assertThat(known.isReachable()).isFalse();
    assertThat(known.inventory()).isEqualTo(host.inventory(START));
    samples.flush();
    assertThat(
            samples.history(
                new SeriesKey("db1", HostFixture.POOL, SeriesMetric.DATA_USED),
                START,
                START.plusSeconds(3600),
                SampleResolution.MINUTE))
        .hasSize(1);
    monitors.onPoll(HostFixture.host("web1").failedPoll(START, null));
    assertThat(monitors.status("web1").orElseThrow().inventory()).isNull();
    assertThat(monitors.status("web1").orElseThrow().burns()).isEmpty();
  }

  @Test
  void onlyTheLastMinutesAreRemembered() {
    var host = HostFixture.host("db1").with(HostFixture.thin("data"));
    for (var minute = 0; minute < 60; minute++) {
      counters.put("data-uuid", new DiskCounters(minute, 1, 1, 1, 1, 1, 0, 1, 1));
      host.poolUsedBytes += HostFixture.GIB / 4;
      monitors.onPoll(host.successfulPoll(START.plusSeconds(minute * 60L)));
    }
    var known = monitors.status("db1").orElseThrow();
    assertThat(known.loads().get("data-uuid")).hasSize(12);
    var used = known.used().get(new SeriesKey("db1", HostFixture.POOL, SeriesMetric.DATA_USED));
    assertThat(used).hasSize(12);
    assertThat(known.used().keySet())
        .as("a thin volume cannot be full suddenly")
        .noneMatch(key -> key.uuid().equals("data-uuid"));
    var burn = known.burns().get(new SeriesKey("db1", HostFixture.POOL, SeriesMetric.DATA_USED));
    assertThat(burn.toFull()).isEqualTo(Duration.ofMinutes(140));
  }

  @Test
  void backwardClockJumpDiscardsFutureData() {
    var host = HostFixture.host("db1");
    monitors.onPoll(host.successfulPoll(START.plus(Duration.ofDays(400))));
    monitors.onPoll(host.successfulPoll(START));
    assertThat(
            monitors
                .status("db1")
                .orElseThrow()
                .used()
                .get(new SeriesKey("db1", HostFixture.POOL, SeriesMetric.DATA_USED)))
        .hasSize(1);
  }

  @Test
  void aHostThatIsNotConfiguredAnyMoreIsForgotten() {
    monitors.onPoll(HostFixture.host("db1").successfulPoll(START));
    monitors.onPoll(HostFixture.host("old").successfulPoll(START));
    assertThat(monitors.status()).extracting(HostStatus::host).containsExactly("db1", "old");
    monitors.retain(ConfigurationFixtures.with(""));
    assertThat(monitors.status()).extracting(HostStatus::host).containsExactly("db1");
  }

  private double last(String uuid, SeriesMetric measure) {
    samples.flush();
    return samples
        .history(
            new SeriesKey("db1", uuid, measure),
            START.minusSeconds(60),
            START.plusSeconds(7200),
            SampleResolution.MINUTE)
        .getLast()
        .last();
  }
}
