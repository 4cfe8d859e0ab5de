package io.lumeo.compatibility.ceph;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.AgentState;
import io.lumeo.agent.JobRunHistory;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.ProblemStore;
import io.lumeo.agent.forecast.UsageForecast;
import io.lumeo.agent.monitoring.AgentMonitoring;
import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditLogLocation;
import io.lumeo.audit.SecretRedactor;
import io.lumeo.ceph.CephDriver;
import io.lumeo.changes.ChangeRecorder;
import io.lumeo.changes.ChangeService;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.forecasts.ExhaustionForecast;
import io.lumeo.forecasts.MetricsPoll;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.reports.MarkdownReportRenderer;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.Pool;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import io.lumeo.testing.CommandTranscript;
import io.lumeo.testing.RepositoryPaths;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the forecast and report for a Ceph pool, using output recorded from a real cluster.
@Tag("ceph")
@Tag("agent")
class CephForecastIT {
  private static final Instant NOW = Instant.parse("2026-03-31T00:00:00Z");
  private static final String RECORDED =
      "drivers/ceph/src/test/resources/io/lumeo/ceph/ceph18.transcript";
  private static final int HOURS = 14 * 24;

  @Test
  void aPoolIsForecastToReachItsQuotaAndIsInTheReport(@TempDir Path state) throws Exception {
    var yaml =
        """
        state: %s
        hosts: [{name: big, kind: ceph}]
        reports: [{name: weekly, schedule: 0 7 * * 1}]
        """
            .formatted(state);
    var read = new ConfigurationReader().read(List.of(new ConfigSourceFile("lumeo.yaml", yaml)));
    var configuration = ((ConfigParseResult.Valid) read).configuration();
    var host = CommandTranscript.read(RepositoryPaths.root().resolve(RECORDED)).replay();
    var system =
        CephDriver.openOnHost(
            host,
            "big",
            Map.of("pools", "example"),
            state,
            () -> NOW,
            VolumeFileSystemInspector.NONE);
    var setup = new ManagedHost(configuration.hosts().getFirst(), system, host);
    var seen =
        new PollResult.Success(
            setup, NOW, system.inventory(), system.monitoring().usage(), Duration.ZERO);
    var pool = seen.inventory().pool("example").orElseThrow();
    var tenant = seen.inventory().pool("example/tenant").orElseThrow();
    var log = new AuditLogLocation(state.resolve("audit.jsonl"), Optional.empty(), 1 << 20);

    try (var database = StateDatabase.open(state.resolve("state.db"));
        var audit = AuditLog.open(log, database, () -> NOW, new Random(1), SecretRedactor.none())) {
      var time = TimeSource.system();
      var agent =
          new AgentState(
              database,
              audit,
              ChangeRecorder.open(audit, database),
              new ChangeService(time),
              JobRunHistory.open(database),
              ProblemStore.open(database),
              new SecretReader(_ -> Optional.empty()),
              time,
              () -> configuration);
      AgentMonitoring.open(agent, "test").close(); // initializes the agent state
      grow(TimeSeriesStore.open(database), pool, tenant);
      var monitoring = new OnDemandMonitoring(configuration, database, List.of(seen));

      var dates = monitoring.forecast("big", NOW).orElseThrow().datesOf(pool.uuid());
      assertThat(
              Duration.between(NOW, ExhaustionForecast.first(dates).orElseThrow().when().likely()))
          .isBetween(Duration.ofDays(12), Duration.ofDays(16));
      var report = monitoring.report(configuration.reports().getFirst(), Duration.ofDays(7), NOW);
      assertThat(MarkdownReportRenderer.render(report))
          .contains("example may be full", "example/tenant", "golden")
          .doesNotContain("tenant may be full");
      assertThat(monitoring.usageForecasts(monitoring.forecast("big", NOW).orElseThrow()))
          .as("a namespace fills with its pool")
          .extracting(UsageForecast::uuid)
          .containsExactly(tenant.traits().dataPool());
    }
  }

  /// Records growth to half of the quota over two weeks.
  private static void grow(TimeSeriesStore samples, Pool pool, Pool namespace) {
    var repeated = new SeriesKey("big", namespace.uuid(), SeriesMetric.DATA_USED);
    var key = new SeriesKey("big", pool.uuid(), SeriesMetric.DATA_USED);
    double perHour = pool.data().sizeBytes() / 2.0 / HOURS;
    samples.addAll(
        IntStream.rangeClosed(0, HOURS)
            .mapToObj(hour ->
                new MetricsPoll(
                    NOW.minus(Duration.ofHours(HOURS - hour)),
                    Map.of(key, hour * perHour, repeated, hour * perHour)))
            .toList());
    samples.flush();
    samples.rollUp(NOW);
  }
}
