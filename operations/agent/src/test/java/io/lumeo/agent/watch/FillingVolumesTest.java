package io.lumeo.agent.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.forecast.HostForecast;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.AlertState;
import io.lumeo.alerts.Evaluator;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.Sample;
import io.lumeo.forecasts.Samples;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.state.Database;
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

/// File systems and the stores of classic snapshots fill as pools do: over days, of which a ticket
/// tells, or in minutes, which wakes somebody.
class FillingVolumesTest {
  private static final Instant NOW = Instant.parse("2026-03-31T00:00:00Z");

  @TempDir Path directory;
  private Database database;
  private Monitors monitors;

  @BeforeEach
  void open() throws Exception {
    database = Database.open(directory.resolve("state.db"));
    monitors = new Monitors(Samples.open(database), (host, inventoryAt) -> Map.of());
  }

  @AfterEach
  void close() {
    database.close();
  }

  /// The alerts that stand when these are all that is known, after any time they must last.
  private List<String> alerts(Fleet host, Map<SeriesKey, List<Sample>> histories, String growth) {
    List<GrowthSettings> rules = Configured.with(growth).growth();
    var outlook = HostForecast.of(host.inventory(NOW), histories, Map.of(), Map.of(), rules, NOW);
    var seen =
        HostObservations.of(
            monitors.watched("db1").orElseThrow(),
            Optional.of(outlook),
            new Baselines(monitors, Samples.openToRead(database), java.time.ZoneOffset.UTC),
            List.of(),
            rules,
            NOW);
    var settings = AlertSettings.defaults();
    var first = Evaluator.evaluate(AlertState.empty(), seen, settings, NOW);
    var later = Evaluator.evaluate(first.state(), seen, settings, NOW.plus(Duration.ofHours(1)));
    return later.standing().stream()
        .map(notice -> notice.alert().rule() + " " + notice.severity().label())
        .toList();
  }

  /// As of the last quarter of an hour, a look every five minutes.
  private void minutes(double gibPerMinute) {
    for (var minute = 15; minute >= 0; minute -= 5) {
      var used = (long) ((8 - gibPerMinute * minute) * Fleet.GIB);
      var store = (long) ((1 - gibPerMinute * minute / 8) * Fleet.GIB);
      monitors.look(host(used, store).seen(NOW.minus(Duration.ofMinutes(minute))));
    }
  }

  private static Fleet host(long usedBytes, long storeBytes) {
    return Fleet.host("db1")
        .with(Fleet.mounted("srv", usedBytes))
        .with(Fleet.snapshot("srv-1", "srv-uuid", NOW.minus(Duration.ofDays(2)), storeBytes));
  }

  private static Map<SeriesKey, List<Sample>> days(Measure measure, String uuid, double perDay) {
    var now = measure == Measure.DATA_USED ? 1 : 8;
    var samples = new ArrayList<Sample>();
    for (var hour = 30 * 24; hour >= 0; hour--) {
      var used = now - perDay * hour / 24;
      // The store is as old as its snapshot.
      if (used >= 0) {
        samples.add(new Sample(NOW.minus(Duration.ofHours(hour)), used * Fleet.GIB));
      }
    }
    return Map.of(new SeriesKey("db1", uuid, measure), samples);
  }

  @Test
  void whatFillsInMinutesPages() {
    minutes(0.1);
    assertThat(alerts(host(8 * Fleet.GIB, Fleet.GIB), Map.of(), ""))
        .contains("FileSystemFillingFast critical")
        .doesNotContain("FileSystemFullSoon warning");
  }

  @Test
  void whatFillsOverDaysDoesNotPage() {
    minutes(0.0003);
    assertThat(
            alerts(
                host(8 * Fleet.GIB, Fleet.GIB),
                days(Measure.FILE_SYSTEM_USED, "srv-uuid", 0.4),
                ""))
        .containsExactly("FileSystemFullSoon warning");
    assertThat(
            alerts(host(8 * Fleet.GIB, Fleet.GIB), days(Measure.DATA_USED, "srv-1-uuid", 1.2), ""))
        .containsExactly("SnapshotStoreFullSoon warning");
  }

  /// It is full by its growth only if nobody extends it.
  @Test
  void whatLumeoExtendsInTimeIsNoAlarm() {
    minutes(0);
    assertThat(
            alerts(
                host(8 * Fleet.GIB, Fleet.GIB).withoutSnapshots(),
                days(Measure.FILE_SYSTEM_USED, "srv-uuid", 0.4),
                "growth: [{name: g, volume: vg0/srv, threshold: 90%, step: 2GiB}]\n"))
        .isEmpty();
  }

  /// The store is polled every few seconds, as a pool is.
  @Test
  void aStoreThatOverflowsWithinTheHourPages() {
    for (var second = 600; second >= 0; second -= 15) {
      var store = Fleet.GIB - second * (Fleet.GIB / 1200);
      monitors.look(host(Fleet.GIB, store).seen(NOW.minusSeconds(second)));
    }
    assertThat(alerts(host(Fleet.GIB, Fleet.GIB), Map.of(), ""))
        .containsExactly("SnapshotStoreFillingFast critical");
  }
}
