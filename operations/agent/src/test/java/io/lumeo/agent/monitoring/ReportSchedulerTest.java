package io.lumeo.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.GreenMailUtil;
import com.icegreen.greenmail.util.ServerSetup;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.alerts.AlertDetails;
import io.lumeo.alerts.AlertStore;
import io.lumeo.alerts.LabelMatcher;
import io.lumeo.alerts.Silence;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditResult;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.forecasts.DiskCounters;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.forecasts.TuningResultStore;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.ProblemCode;
import io.lumeo.reports.HtmlReportRenderer;
import io.lumeo.reports.MarkdownReportRenderer;
import io.lumeo.reports.ReportActivityEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportSchedulerTest {
  private static final String WEEKLY =
      "reports: [{name: weekly, schedule: 0 7 * * 1, channels: [team]}]\n";

  @TempDir Path directory;

  MonitoringHarness harness(String yaml) throws IOException {
    return new MonitoringHarness(directory, yaml);
  }

  /// Exactly one report is generated on Monday at 07:00, and it covers every host.
  @Test
  void reportIsGeneratedOnceOnScheduleAndCoversEveryHost()
      throws IOException, InterruptedException {
    try (var harness = harness(MonitoringHarness.CHANNEL + WEEKLY)) {
      harness.hosts.add(HostFixture.host("db1").with(HostFixture.thin("data")));
      harness.poll();
      assertThat(reports()).isEmpty();
      harness.now = Instant.parse("2026-03-02T07:00:00Z");
      harness.poll();
      assertThat(reports())
          .extracting(file -> String.valueOf(file.getFileName()))
          .containsExactly("report-weekly-20260302T070000Z.html");
      assertThat(Files.readString(reports().getFirst()))
          .contains("db1", "vg0/thin", "vg0/thin/data")
          .contains("web1", "The system has never responded.");
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains("Storage: weekly: no action required")
          .contains("report-weekly-20260302T070000Z.html");
      harness.restart();
      harness.polls(3);
      assertThat(reports()).hasSize(1);
      assertThat(harness.notifications()).isEmpty();
    }
  }

  /// The agent was down on Monday and catches up once.
  @Test
  void missedReportIsCaughtUp() throws IOException, InterruptedException {
    try (var harness = harness(MonitoringHarness.CHANNEL + WEEKLY)) {
      harness.poll();
      harness.now = Instant.parse("2026-03-18T00:00:00Z");
      harness.restart();
      harness.polls(3);
      assertThat(reports())
          .extracting(file -> String.valueOf(file.getFileName()))
          .containsExactly("report-weekly-20260316T070000Z.html");
    }
  }

  @Test
  void aReportGoesByMailInBothForms() throws Exception {
    var server = new GreenMail(new ServerSetup(0, "127.0.0.1", ServerSetup.PROTOCOL_SMTP));
    server.start();
    try (var harness =
        harness(
            """
            channels:
              - name: team
                kind: smtp
                server: 127.0.0.1
                port: %d
                security: none
                from: lumeo@example.com
                to: [ops@example.com]
            reports:
              - {name: daily, schedule: '@daily', format: markdown, channels: [team]}
            """
                .formatted(server.getSmtp().getPort()))) {
      harness.hosts.add(HostFixture.host("db1"));
      harness.poll();
      harness.now = Instant.parse("2026-03-03T00:00:00Z");
      harness.poll();
      var letter = server.getReceivedMessages()[0];
      assertThat(letter.getSubject()).isEqualTo("Storage: daily: no action required");
      assertThat(GreenMailUtil.getBody(letter)).contains("text/plain", "text/html", "vg0/thin");
      assertThat(Files.readString(reports().getFirst())).startsWith("# Storage: daily");
    } finally {
      server.stop();
    }
  }

  @Test
  void failedDeliveryIsRetriedThenDropped() throws IOException, InterruptedException {
    try (var harness = harness(MonitoringHarness.CHANNEL + WEEKLY + "alerts: {channels: []}\n")) {
      harness.poll();
      harness.channelExitCode = 1;
      harness.now = Instant.parse("2026-03-02T07:00:00Z");
      harness.poll();
      harness.channelExitCode = 0;
      harness.poll();
      assertThat(harness.notifications()).as("delivered at the second attempt").hasSize(1);

      harness.channelExitCode = 1;
      harness.now = Instant.parse("2026-03-09T07:00:00Z");
      harness.poll();
      harness.configuration = harness.configured("");
      harness.now = harness.now.plusSeconds(60);
      harness.poll();
      assertThat(harness.audit.find(AuditQuery.latest(1)).getFirst().entry().reason())
          .contains("the channel no longer exists");
    }
  }

  @Test
  void undeliveredReportExpiresAfterADay() throws IOException, InterruptedException {
    try (var harness = harness(MonitoringHarness.CHANNEL + WEEKLY)) {
      harness.poll();
      harness.channelExitCode = 1;
      harness.now = Instant.parse("2026-03-02T07:00:00Z");
      harness.poll();
      harness.now = harness.now.plus(Duration.ofDays(2));
      harness.poll();
      assertThat(harness.audit.find(AuditQuery.latest(1)).getFirst().entry().reason())
          .contains("expired after one day");
    }
  }

  @Test
  void onlyTheNewestReportsAreKept() throws IOException, InterruptedException {
    try (var harness = harness("reports: [{name: hourly, schedule: '@hourly', hosts: [db1]}]\n")) {
      for (var hour = 0; hour < 104; hour++) {
        harness.perform();
        harness.now = harness.now.plus(Duration.ofHours(1));
      }
      assertThat(reports()).hasSize(100);
      for (var asked = 0; asked < 102; asked++) {
        harness.now = harness.now.plusSeconds(1);
        harness.monitoring.generateReport(Optional.empty(), Duration.ofDays(7), harness.now);
      }
      assertThat(reports()).as("those that somebody asked for too").hasSize(200);
    }
  }

  /// An on-demand report contains required actions, activity and forecasts, and omits unselected
  /// sections.
  @Test
  void reportContainsConfiguredContent() throws IOException, InterruptedException {
    try (var harness =
        harness(
            """
            policies:
              - {id: p, title: The databases, volumes: [{name: a}], schedule: '@daily'}
            monitors: {latency: 20ms}
            reports:
              - {name: all, schedule: '@daily'}
              - {name: short, schedule: '@daily', content: [growth], hosts: [db1]}
            """)) {
      var host = HostFixture.host("db1").with(HostFixture.thin("data"));
      host.with(HostFixture.thick("old"))
          .with(HostFixture.snapshot("old-1", "old-uuid", harness.now, 1));
      host.poolUsedBytes = 95 * HostFixture.GIB;
      harness.hosts.add(host);
      harness.runs.handledUpTo(RecurringHostJob.snapshot("p"), "db1", harness.now);
      harness.runs.add(
          RecurringHostJob.snapshot("p"),
          "db1",
          harness.now,
          new JobRunRecord.End(harness.now, JobRunRecord.Result.FAILED, ""));
      harness.problems.report(
          "db1", ProblemCode.SNAPSHOT_RUN_FAILED, "p", "the group is full", harness.now);
      done(harness, "begin.snapshot.create", "db1", "one of many");
      done(harness, "snapshot.create", "db1", "as configured");
      done(harness, "configuration.apply", "", "somebody wanted it");
      trimmed(harness, "db1", 3 * HostFixture.GIB);
      for (var poll = 0; poll < 40; poll++) {
        harness.counters.put(
            "data-uuid",
            new DiskCounters(100L * poll, 1, 3000L * poll, 0, 0, 0, 0, 1, 3000L * poll));
        harness.poll();
      }
      measured(harness, 50);
      var now = harness.now;
      List<PollResult> looks =
          List.of(host.successfulPoll(now), HostFixture.host("web1").failedPoll(now, null));
      var demand = new OnDemandMonitoring(harness.configuration, harness.database, looks);
      var all = demand.report(settings(harness, "all"), Duration.ofDays(1), now);
      assertThat(all.hosts()).extracting(one -> one.name()).containsExactly("db1", "web1");
      assertThat(MarkdownReportRenderer.render(all))
          .contains("Data of thin pool vg0/thin on db1 is 95 % full")
          .containsOnlyOnce("Policy p on db1 did not take all of its snapshots")
          .contains("the group is full")
          .contains("The databases")
          .contains("snapshot.create", "vg0/data", "as configured", "somebody wanted it")
          .contains("volumes may grow to 0.20 times the pool")
          .contains("Trims reclaimed 3 GiB.")
          .contains("Capacity planning", "In 12 months")
          .contains("Benchmark results", "write iops 812")
          .contains("vg0/old has 1 classic snapshot: random first writes run at 40.6 %")
          .doesNotContain("one of many");
      assertThat(HtmlReportRenderer.render(all)).contains("vg0/thin/data");
      measured(harness, 700);
      var again = new OnDemandMonitoring(harness.configuration, harness.database, looks);
      assertThat(
              MarkdownReportRenderer.render(
                  again.report(settings(harness, "all"), Duration.ofDays(1), now)))
          .contains("1 classic snapshot: the last benchmark supports no conclusion");
      var made =
          harness.monitoring.report(settings(harness, "all"), now.minus(Duration.ofDays(1)), now);
      assertThat(MarkdownReportRenderer.render(made))
          .as("the agent itself knows how fast volumes were")
          .contains("vg0/data: latency was at least 30 ms for 5 minutes");
      var shorter = demand.report(settings(harness, "short"), Duration.ofDays(1), now);
      assertThat(shorter.hosts()).hasSize(1);
      assertThat(shorter.hosts().getFirst().volumes()).isEmpty();
      assertThat(shorter.problems()).isEmpty();
      assertThat(shorter.actions()).isEmpty();

      assertThat(demand.forecast("db1", now)).isPresent();
      assertThat(demand.forecast("web1", now)).isEmpty();

      assertThat(demand.alerts(now))
          .filteredOn(AlertDetails::isActive)
          .extracting(notice -> notice.alert().rule())
          .contains("PoolDataFull");
    }
  }

  @Test
  void trashedSnapshotIsNotCountedAsRetained() throws IOException {
    try (var harness = harness("policies: [{id: p, volumes: [{name: a}], schedule: '@daily'}]\n")) {
      harness.runs.handledUpTo(RecurringHostJob.snapshot("p"), "db1", harness.now);
      var inventory =
          HostFixture.host("db1")
              .with(HostFixture.ofPolicy(HostFixture.thin("a-1"), "p"))
              .with(HostFixture.ofPolicy(HostFixture.thin("a-2"), "p", "lumeo.trash=a-2"))
              .with(HostFixture.ofPolicy(HostFixture.thin("a-3"), "other"))
              .inventory(harness.now);
      assertThat(
              new PolicyMetrics(harness.runs, harness.configuration)
                  .of("db1", inventory, List.of(), harness.now))
          .contains(
              MetricSample.of("lumeo_policy_snapshots", Map.of("host", "db1", "policy", "p"), 1.0));
    }
  }

  @Test
  void everySnapshotHasItsReasonInTheReport() throws Exception {
    try (var harness =
        harness(
            """
            policies:
              - id: p
                volumes: [{name: a}]
                schedule: '@daily'
                retention: {daily: 2, weekly: 0, monthly: 0}
            reports:
              - {name: all, schedule: '@daily'}
            """)) {
      var host = HostFixture.host("db1").with(HostFixture.thin("a"));
      for (var age = 1; age <= 3; age++) {
        var at = MonitoringHarness.START.minus(Duration.ofDays(age));
        host.with(
            HostFixture.tagged(
                HostFixture.snapshot("a-" + age, "a-uuid", at, 1),
                SnapshotTags.of(new PolicyRunKey("p", at), "a-uuid", new TreeSet<>())));
      }
      harness.hosts.add(host);
      harness.runs.handledUpTo(RecurringHostJob.snapshot("p"), "db1", harness.now);
      harness.poll();
      var report =
          harness.monitoring.report(
              settings(harness, "all"), harness.now.minus(Duration.ofDays(1)), harness.now);
      assertThat(MarkdownReportRenderer.render(report))
          .contains("Snapshots of p")
          .containsPattern("a-1 \\| kept \\| newest of day .*1 of 2 daily")
          .containsPattern("a-3 \\| to be deleted \\| day .* is past the 2 daily");
      assertThat(HtmlReportRenderer.render(report))
          .contains("to be deleted", "is past the 2 daily that are kept");
    }
  }

  @Test
  void theLatestActionsAreFoundAmongTheirIntents() throws IOException {
    try (var harness = harness("reports: [{name: all, schedule: '@daily'}]\n")) {
      for (var i = 1; i <= 205; i++) {
        done(harness, "begin.snapshot.create", "db1", "about to");
        done(harness, "snapshot.create", "db1", String.valueOf(i));
      }
      var demand = new OnDemandMonitoring(harness.configuration, harness.database, List.of());

      assertThat(demand.report(settings(harness, "all"), Duration.ofDays(1), harness.now).actions())
          .extracting(ReportActivityEntry::detail)
          .doesNotHaveDuplicates()
          .hasSize(200)
          .startsWith("205")
          .endsWith("6");
    }
  }

  /// Stores a result as `lumeo tune snapshot-cost` does.
  private static void measured(MonitoringHarness harness, double spread) throws IOException {
    var machine = HostFixture.nothing().host();
    var results = new ArrayList<TuningResult>();
    for (var snapshots = 0; snapshots < 2; snapshots++) {
      double iops = snapshots == 0 ? 2000 : 812;
      results.add(
          new TuningResult(
              "snapshot-cost",
              new TreeMap<>(
                  Map.of(
                      "snapshot", "classic",
                      "snapshots", String.valueOf(snapshots),
                      "workload", "write-after-snapshot")),
              new TreeMap<>(
                  Map.of(
                      "write_iops",
                      iops,
                      TuningResult.LOW_IOPS,
                      iops - spread,
                      TuningResult.HIGH_IOPS,
                      iops + spread)),
              machine,
              harness.now));
    }
    TuningResultStore.open(harness.database).add(results);
  }

  private static void done(MonitoringHarness harness, String verb, String system, String reason)
      throws IOException {
    harness.audit.append(
        AuditEntry.of("policy:p", "schedule", verb, AuditResult.DONE, reason)
            .withSystem(system)
            .withTargets(List.of("data-uuid", "gone-uuid"), ""));
  }

  private static void trimmed(MonitoringHarness harness, String host, long bytes)
      throws IOException {
    harness.audit.append(
        AuditEntry.of("trim:weekly", "schedule", "volume.trim", AuditResult.DONE, "as configured")
            .withSystem(host)
            .withChanges(
                new TreeMap<>(), new TreeMap<>(Map.of("reclaimedBytes", String.valueOf(bytes)))));
  }

  @Test
  void aReportListsSilencedAlerts() throws IOException, InterruptedException {
    try (var harness = harness("reports: [{name: all, schedule: '@daily'}]\n")) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 85 * HostFixture.GIB;
      harness.hosts.add(host);
      var matchers = List.of(LabelMatcher.parse("object=vg0/thin"));
      AlertStore.view(harness.database)
          .add(new Silence("s", matchers, harness.now, harness.now.plusSeconds(3600), "ann", "x"));
      harness.polls(5);

      var report =
          harness.monitoring.report(
              settings(harness, "all"), harness.now.minusSeconds(60), harness.now);

      assertThat(MarkdownReportRenderer.render(report))
          .contains("silenced")
          .doesNotContain("No alert is raised");
    }
  }

  private static ReportSettings settings(MonitoringHarness harness, String name) {
    return harness.configuration.reports().stream()
        .filter(report -> report.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private List<Path> reports() throws IOException {
    var reports = directory.resolve("reports");
    if (!Files.isDirectory(reports)) {
      return List.of();
    }
    try (var files = Files.list(reports)) {
      return files.sorted().toList();
    }
  }
}
