package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditLogLocation;
import io.lumeo.audit.SecretRedactor;
import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.forecasts.MetricsPoll;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.forecasts.TuningResultStore;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.state.StateDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests forecast output for an 800 MiB pool that has grown by 10 MiB a day for 40 days, to 400
/// MiB.
class ForecastCommandTest {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;

  private final SimulatedHost host = HostFixture.example();
  private HostFixture lumeo;

  @BeforeEach
  void measure() throws IOException {
    lumeo = new HostFixture(directory, host);
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit:
          file: %1$s/audit.jsonl
        hosts:
          - name: here
            kind: lvm
        """
            .formatted(directory));
    host.fill("pool", "50.00");
    Files.createDirectories(directory.resolve("state"));
    var key = new SeriesKey("here", uuid("pool"), SeriesMetric.DATA_USED);
    var polls = new ArrayList<MetricsPoll>();
    for (var hour = 40 * 24; hour >= 0; hour--) {
      polls.add(
          new MetricsPoll(
              lumeo.now.minus(Duration.ofHours(hour)),
              Map.of(key, (400 - hour * 10 / 24.0) * MIB)));
    }
    try (var database = StateDatabase.open(directory.resolve("state/state.db"));
        var _ =
            AuditLog.open(
                new AuditLogLocation(directory.resolve("audit.jsonl"), Optional.empty(), 64 << 20),
                database,
                () -> lumeo.now,
                new Random(1),
                SecretRedactor.none())) {
      var samples = TimeSeriesStore.open(database);
      samples.addAll(polls);
      samples.flush();
      samples.rollUp(lumeo.now);
    }
  }

  private String uuid(String pool) throws IOException {
    return uuid("pools", pool);
  }

  private String uuid(String kind, String name) throws IOException {
    return ((List<?>) lumeo.fields("system show").get(kind))
        .stream()
            .map(Map.class::cast)
            .filter(any -> any.get("name").equals(name))
            .map(any -> String.valueOf(any.get("uuid")))
            .findFirst()
            .orElseThrow();
  }

  @Test
  void aHostThatDoesNotAnswerIsNamed() throws IOException {
    lumeo.addSilentHost();
    var outcome = lumeo.run("forecast");
    assertThat(outcome.out()).contains("vg/pool");
    assertThat(outcome.err()).startsWith("lumeo: skipping system silent: ");
    assertThat(outcome.exitCode()).isEqualTo(6);
  }

  @Test
  void eachThingThatFillsHasItsLineAndTheFirstIsNamed() {
    assertThat(lumeo.ok("forecast"))
        .containsPattern(
            "SYSTEM +OBJECT +RESOURCE +ALLOCATED +CAPACITY +PER DAY +EARLY +LIKELY +LATE +CONFIDENCE")
        .containsPattern(
            "here +vg/pool +data +400 MiB +800 MiB +\\+(9.9\\d*|10) MiB +2026-04-\\d\\d"
                + " +2026-04-1\\d")
        .containsPattern("here +vg/pool +metadata +.* - +- +- +- +insufficient data")
        .contains("First to fill on here: the data of vg/pool.\n")
        .containsPattern("To add space for the data of vg/pool:\n  lumeo .*extend vg/pool");
  }

  @Test
  void singleObjectShowsThresholdsAndTheirDerivation() throws IOException {
    assertThat(lumeo.ok("forecast vg/pool"))
        .contains("straight line fitted to 39 d", "the backtest error was", "Confidence: high.")
        .containsPattern("warning +80 % +2026-03-\\d\\d +2026-03-2\\d +2026")
        .containsPattern("critical +90 % +2026-0\\d-\\d\\d +2026-0")
        .containsPattern("full +100 % +2026-04-\\d\\d +2026-04-1\\d +2026")
        .contains("No measurements yet.")
        .containsPattern("Provisioned: volumes may grow to [0-9.]+ times the pool \\([0-9.]+ with")
        .doesNotContain("First to fill on");
    var data = (Map<?, ?>) ((List<?>) lumeo.json("forecast vg/pool")).getFirst();
    assertThat(((Map<?, ?>) data.get("forecast")).get("target")).isEqualTo("data");
    assertThat(data.get("first")).isEqualTo(true);
    assertThat(data.get("method")).isEqualTo("theil-sen-line");
    assertThat((Long) data.get("windowSeconds")).isEqualTo(39 * 86_400L);
    assertThat((Long) data.get("errorAfterSeconds")).isEqualTo(7 * 86_400L);
    assertThat((List<?>) data.get("levels")).hasSize(4);
    lumeo.fails(3, "no forecast exists for vg/x", "forecast vg/x");
  }

  @Test
  void aNewVolumeBringsTheDayNearer() throws IOException {
    assertThat(lumeo.ok("forecast --what-if volume=200M"))
        .containsPattern(
            "here +vg/pool +a new volume of 200 MiB, once it is full +-200 MiB +2026-04-1\\d"
                + " +2026-03-2\\d +-(19|20) days");
    var lines = (List<?>) lumeo.json("forecast vg/pool --what-if volume=100M --what-if volume=1G");
    assertThat(lines).hasSize(2);
    lumeo.fails(2, "such as volume=200G", "forecast --what-if more");
    lumeo.fails(2, "is not a size", "forecast --what-if volume=much");
    lumeo.fails(3, "no forecast exists for vg/x", "forecast vg/x --what-if volume=1G");
  }

  /// 400 of 800 MiB are used, growing by 10 MiB a day.
  @Test
  void reportsCapacityToBuyForGivenMonths() throws IOException {
    assertThat(lumeo.ok("forecast --months 6"))
        .containsPattern("SYSTEM +GROUP +HAS +NEEDS +MISSING +NO FORECAST")
        .containsPattern("here +vg ");
    var soon = needs("forecast vg --months 1");
    var later = needs("forecast vg --months 12");
    assertThat(later - soon).isBetween(3500L * MIB, 5500L * MIB);
    lumeo.fails(2, "must be between 1 and 24", "forecast --months 25");
    lumeo.fails(3, "no forecast exists for vg/x", "forecast vg/x --months 3");
  }

  private long needs(String line) throws IOException {
    return (Long) ((Map<?, ?>) ((List<?>) lumeo.json(line)).getFirst()).get("neededBytes");
  }

  /// The write rate grows by 30 IOPS a day, and the limit is 1,000 IOPS.
  @Test
  void volumeLoadIsComparedWithCapabilityOfItsType() throws IOException {
    lumeo.fails(3, "run 'lumeo tune layout' once on the host", "forecast --load");
    var writes = new SeriesKey("here", uuid("volumes", "home"), SeriesMetric.WRITE_IOPS);
    var polls = new ArrayList<MetricsPoll>();
    for (var quarter = 20 * 96; quarter > 0; quarter--) {
      var daysAgo = quarter / 96;
      polls.add(
          new MetricsPoll(
              lumeo.now.minus(Duration.ofMinutes(15L * quarter)),
              Map.of(writes, 800 - daysAgo * 30.0)));
    }
    try (var database = StateDatabase.open(directory.resolve("state/state.db"))) {
      var samples = TimeSeriesStore.open(database);
      samples.addAll(polls);
      samples.flush();
      samples.rollUp(lumeo.now);
      TuningResultStore.open(database)
          .add(
              List.of(
                  couldDo("read-random", "read_iops"), couldDo("overwrite-random", "write_iops")));
    }
    assertThat(lumeo.ok("forecast --load"))
        .containsPattern("SYSTEM +VOLUME +MEASURED +LOAD +EARLY +LIKELY +LATE +CONFIDENCE")
        .containsPattern(
            "here +vg/home +thin +80 % +2026-03-\\d\\d +2026-03-0[78] +2026-03-\\d\\d");
    assertThat(lumeo.ok("forecast"))
        .containsPattern(
            "On here, vg/home uses 80 % of the random IOPS that a thin volume can deliver"
                + " on this machine, and will likely reach the limit on 2026-03-0[78]\\.");
    var line = (Map<?, ?>) ((List<?>) lumeo.json("forecast vg/home --load")).getFirst();
    assertThat(line.get("percent")).isEqualTo(80L);
  }

  private TuningResult couldDo(String workload, String figure) {
    return new TuningResult(
        "layout",
        new TreeMap<>(Map.of("layout", "thin", "workload", workload)),
        new TreeMap<>(Map.of(figure, 1000.0)),
        host.host(),
        lumeo.now);
  }
}
