package io.lumeo.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.forecasts.DiskCounters;
import io.lumeo.forecasts.MetricsPoll;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.state.StateDatabase;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MonitoringJobsTest {
  private static final Instant NOW = Instant.parse("2026-03-30T10:00:00Z");

  @TempDir Path directory;

  @Test
  void aJobRunsOnceAnIntervalAndAfterTheClockWasSetBack() throws IOException {
    var runs = new ArrayList<Instant>();
    var job = new IntervalJob("daily", Duration.ofDays(1), runs::add);
    var tomorrow = NOW.plus(Duration.ofDays(1));
    assertThat(job.perform(NOW)).isEqualTo(tomorrow);
    assertThat(job.perform(NOW.plusSeconds(5))).isEqualTo(tomorrow);
    job.perform(tomorrow);
    job.perform(NOW);
    assertThat(runs).containsExactly(NOW, tomorrow, NOW);
  }

  /// A volume serves 1,000 IOPS during the day for three weeks, then drops to half while requests
  /// queue.
  @Test
  void baselineIsLearnedAndDropIsDetected() throws IOException {
    try (var database = StateDatabase.open(directory.resolve("state.db"))) {
      var samples = TimeSeriesStore.open(database);
      var polls = new ArrayList<MetricsPoll>();
      for (var quarter = 0; quarter < 20 * 96; quarter++) {
        var at = NOW.minus(Duration.ofMinutes(15L * (20 * 96 - quarter)));
        polls.add(
            new MetricsPoll(
                at,
                Map.of(
                    new SeriesKey("db1", "data-uuid", SeriesMetric.READ_IOPS),
                    600.0,
                    new SeriesKey("db1", "data-uuid", SeriesMetric.WRITE_IOPS),
                    400.0)));
      }
      samples.addAll(polls);
      samples.flush();
      samples.rollUp(NOW);
      var counters = new HashMap<String, DiskCounters>();
      var monitors = new HostMonitorRegistry(samples, (host, inventoryAt) -> Map.copyOf(counters));
      var host =
          HostFixture.host("db1").with(HostFixture.thin("data")).with(HostFixture.thin("new"));
      for (var look = 0; look <= 8; look++) {
        counters.put(
            "data-uuid",
            new DiskCounters(
                18_000L * look,
                120L * look,
                480_000L * look,
                6_000L * look,
                480L * look,
                0,
                8,
                60_000L * look,
                480_000L * look));
        monitors.onPoll(host.successfulPoll(NOW.plusSeconds(60L * look)));
      }
      var baselines = new IopsBaselineJob(monitors, samples, ZoneOffset.UTC);
      var now = NOW.plusSeconds(480);
      assertThat(baselines.perform(now)).isAfter(now);
      assertThat(baselines.usual("db1", "data-uuid", now).median()).isEqualTo(1000);
      assertThat(baselines.usual("db1", "new-uuid", now)).isNull();
      assertThat(baselines.usual("web1", "data-uuid", now)).isNull();
      var seen =
          HostMetrics.of(
              monitors.status("db1").orElseThrow(),
              Optional.empty(),
              baselines,
              List.of(),
              List.of(),
              now);
      assertThat(seen)
          .extracting(one -> one.metric() + " " + one.value())
          .contains(
              "lumeo_volume_read_iops 300.0",
              "lumeo_volume_write_iops 100.0",
              "lumeo_volume_read_bytes_per_second 1024.0",
              "lumeo_volume_write_bytes_per_second 4096.0");
      assertThat(seen)
          .filteredOn(one -> one.metric().equals("lumeo_volume_iops_drop_ratio"))
          .singleElement()
          .satisfies(drop -> {
            assertThat(drop.value()).isEqualTo(0.6);
            assertThat(drop.labels()).containsEntry("lv", "data");
          });
    }
  }
}
