package io.lumeo.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.forecast.HostForecast;
import io.lumeo.alerts.AlertEvaluator;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.AlertState;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesSample;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.state.StateDatabase;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests fill alerts for file systems and classic snapshot stores. As with pools, filling over days
/// raises a ticket and filling within minutes pages.
class FillingVolumesTest {
  private static final Instant NOW = Instant.parse("2026-03-31T00:00:00Z");

  @TempDir Path directory;
  private StateDatabase database;
  private HostMonitorRegistry monitors;

  @BeforeEach
  void open() throws Exception {
    database = StateDatabase.open(directory.resolve("state.db"));
    monitors =
        new HostMonitorRegistry(TimeSeriesStore.open(database), (host, inventoryAt) -> Map.of());
  }

  @AfterEach
  void close() {
    database.close();
  }

  /// Returns the alerts that fire for these inputs after their pending periods.
  private List<String> alerts(
      HostFixture host, Map<SeriesKey, List<TimeSeriesSample>> histories, String growth) {
    List<GrowthSettings> rules = ConfigurationFixtures.with(growth).growth();
    var outlook = HostForecast.of(host.inventory(NOW), histories, Map.of(), Map.of(), rules, NOW);
    var seen =
        HostMetrics.of(
            monitors.status("db1").orElseThrow(),
            Optional.of(outlook),
            new IopsBaselineJob(
                monitors, TimeSeriesStore.openReadOnly(database), java.time.ZoneOffset.UTC),
            List.of(),
            rules,
            NOW);
    var settings = AlertSettings.defaults();
    var first = AlertEvaluator.evaluate(AlertState.empty(), seen, settings, NOW);
    var later =
        AlertEvaluator.evaluate(first.state(), seen, settings, NOW.plus(Duration.ofHours(1)));
    return later.firing().stream()
        .map(notice -> notice.alert().rule() + " " + notice.severity().label())
        .toList();
  }

  /// Records a sample every 5 minutes for the last 15 minutes.
  private void minutes(double gibPerMinute) {
    for (var minute = 15; minute >= 0; minute -= 5) {
      var used = (long) ((8 - gibPerMinute * minute) * HostFixture.GIB);
      var store = (long) ((1 - gibPerMinute * minute / 8) * HostFixture.GIB);
      monitors.onPoll(host(used, store).successfulPoll(NOW.minus(Duration.ofMinutes(minute))));
    }
  }

  private static HostFixture host(long usedBytes, long storeBytes) {
    return HostFixture.host("db1")
        .with(HostFixture.mounted("srv", usedBytes))
        .with(HostFixture.snapshot("srv-1", "srv-uuid", NOW.minus(Duration.ofDays(2)), storeBytes));
  }

  private static Map<SeriesKey, List<TimeSeriesSample>> days(
      SeriesMetric measure, String uuid, double perDay) {
    var now = measure == SeriesMetric.DATA_USED ? 1 : 8;
    var samples = new ArrayList<TimeSeriesSample>();
    for (var hour = 30 * 24; hour >= 0; hour--) {
      var used = now - perDay * hour / 24;
      // The store is as old as its snapshot.
      if (used >= 0) {
        samples.add(
            new TimeSeriesSample(NOW.minus(Duration.ofHours(hour)), used * HostFixture.GIB));
      }
    }
    return Map.of(new SeriesKey("db1", uuid, measure), samples);
  }

  @Test
  void volumeFillingInMinutesPages() {
    minutes(0.1);
    assertThat(alerts(host(8 * HostFixture.GIB, HostFixture.GIB), Map.of(), ""))
        .contains("FileSystemFillingFast critical")
        .doesNotContain("FileSystemFullSoon warning");
  }

  @Test
  void volumeFillingOverDaysDoesNotPage() {
    minutes(0.0003);
    assertThat(
            alerts(
                host(8 * HostFixture.GIB, HostFixture.GIB),
                days(SeriesMetric.FILE_SYSTEM_USED, "srv-uuid", 0.4),
                ""))
        .containsExactly("FileSystemFullSoon warning");
    assertThat(
            alerts(
                host(8 * HostFixture.GIB, HostFixture.GIB),
                days(SeriesMetric.DATA_USED, "srv-1-uuid", 1.2),
                ""))
        .containsExactly("SnapshotStoreFullSoon warning");
  }

  /// It fills up only if it is not extended.
  @Test
  void volumeAutoExtendedInTimeRaisesNoAlert() {
    minutes(0);
    assertThat(
            alerts(
                host(8 * HostFixture.GIB, HostFixture.GIB).withoutSnapshots(),
                days(SeriesMetric.FILE_SYSTEM_USED, "srv-uuid", 0.4),
                "growth: [{name: g, volume: vg0/srv, threshold: 90%, step: 2GiB}]\n"))
        .isEmpty();
  }

  /// The store is polled every few seconds, as a pool is.
  @Test
  void aStoreThatOverflowsWithinTheHourPages() {
    for (var second = 600; second >= 0; second -= 15) {
      var store = HostFixture.GIB - second * (HostFixture.GIB / 1200);
      monitors.onPoll(host(HostFixture.GIB, store).successfulPoll(NOW.minusSeconds(second)));
    }
    assertThat(alerts(host(HostFixture.GIB, HostFixture.GIB), Map.of(), ""))
        .containsExactly("SnapshotStoreFillingFast critical");
  }
}
