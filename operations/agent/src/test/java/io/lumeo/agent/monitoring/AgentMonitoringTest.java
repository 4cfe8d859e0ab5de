package io.lumeo.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.ProblemStore;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.agent.forecast.CapacityUsage;
import io.lumeo.alerts.AlertStore;
import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.LabelMatcher;
import io.lumeo.alerts.Silence;
import io.lumeo.alerts.channel.NotificationDeliveryAttempt;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.audit.ExecutedCommand;
import io.lumeo.forecasts.DiskCounters;
import io.lumeo.forecasts.MetricsPoll;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.health.HealthStatus;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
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

class AgentMonitoringTest {
  private static final String NOTIFY_TEAM =
      MonitoringHarness.CHANNEL + "alerts: {channels: [team]}\n";

  @TempDir Path directory;

  MonitoringHarness harness(String yaml) throws IOException {
    return new MonitoringHarness(directory, yaml);
  }

  /// A runaway writer fills a half-empty pool. An alert with the remaining time fires long before
  /// the pool is full.
  @Test
  void burstAlertsBeforePoolIsFull() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      harness.hosts.add(host);
      harness.polls(10);
      assertThat(harness.notifications()).isEmpty();
      var polls = 0;
      while (harness.notifications.isEmpty()) {
        host.poolUsedBytes += HostFixture.GIB / 2;
        harness.poll();
        polls++;
      }
      assertThat(host.poolUsedBytes).isLessThan(host.poolBytes * 65 / 100);
      assertThat(polls).isLessThan(30);
      assertThat(harness.notifications().getFirst())
          .contains("Thin pool vg0/thin on db1 will be full in")
          .contains("extend-pool-data db1:vg0/thin 120G")
          .contains("at the current rate")
          .contains("critical");
    }
  }

  @Test
  void importsThatFitRaiseNoAlert() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 0;
      harness.hosts.add(host);
      harness.polls(4);
      // GiB per poll: a small import, a large one that a poll splits, and a longer one.
      for (long gibibytes : List.of(1, 0, 0, 20, 20, 0, 0, 2, 2, 2, 2, 0, 0)) {
        host.poolUsedBytes += gibibytes * HostFixture.GIB;
        harness.poll();
      }
      harness.polls(60);
      assertThat(harness.notifications()).isEmpty();
    }
  }

  /// This holds even after repeated bursts and with a trickle of ongoing writes.
  @Test
  void aBurstIsResolvedMinutesAfterItsWriterHasStopped() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      harness.hosts.add(host);
      for (var minutes : List.of(8, 11, 11)) {
        host.poolUsedBytes = 50 * HostFixture.GIB;
        harness.poll();
        for (var poll = 0; poll < 16; poll++) {
          host.poolUsedBytes += HostFixture.GIB;
          harness.poll();
        }
        assertThat(harness.notifications())
            .singleElement()
            .asString()
            .contains("PoolFillingFast", "firing");
        for (var poll = 0; poll < 4 * minutes; poll++) {
          host.poolUsedBytes += 1 << 20;
          harness.poll();
        }
        assertThat(harness.notifications())
            .singleElement()
            .asString()
            .contains("resolved", "has stopped filling up");
      }
    }
  }

  @Test
  void manualFixResolvesImmediately() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 85 * HostFixture.GIB;
      harness.hosts.add(host);
      harness.poll();
      assertThat(harness.monitoring.statuses().of("db1")).isEqualTo(DisplayedHealthStatus.WARNING);
      host.poolBytes += 20 * HostFixture.GIB;
      harness.monitoring.onPoll(host.successfulPoll(harness.now));
      harness.monitoring.recheck("db1");
      assertThat(harness.monitoring.statuses().of("db1")).isEqualTo(DisplayedHealthStatus.OK);
    }
  }

  @Test
  void healthCheckProblemsNotifyUnlessInfo() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      for (var problem : List.of(ProblemCode.ARRAY_DEGRADED, ProblemCode.DEVICE_GROWN)) {
        host.problems.add(Problem.of(problem, "/dev/md0", "so"));
      }
      harness.hosts.add(host);
      harness.poll();
      harness.now = harness.now.plus(Duration.ofMinutes(15));
      harness.polls(10);
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains("ArrayDegraded", "/dev/md0 on db1")
          .doesNotContain("DeviceGrown");

      harness.restart();
      harness.polls(24);
      assertThat(harness.notifications()).as("until the next check it stands").isEmpty();
      assertThat(harness.monitoring.alerts()).hasSize(2);

      host.problems.clear();
      harness.monitoring.checkAgain(harness.monitoring.alerts().getFirst().alert());
      assertThat(harness.monitoring.statuses().of("db1")).isEqualTo(DisplayedHealthStatus.OK);
    }
  }

  @Test
  void theStatusDoesNotWaitForAnAlertToFireOrToResolve() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      harness.unreachable.add(host);
      harness.poll();
      assertThat(harness.notifications()).isEmpty();
      assertThat(harness.monitoring.statuses().overall()).isEqualTo(DisplayedHealthStatus.CRITICAL);
      harness.polls(10);
      assertThat(harness.notifications()).hasSize(1);
      harness.unreachable.clear();
      harness.hosts.add(host);
      harness.poll();
      assertThat(harness.notifications()).isEmpty();
      assertThat(harness.monitoring.statuses().overall()).isEqualTo(DisplayedHealthStatus.OK);
    }
  }

  @Test
  void theAdvisedSizeIsBelowTheConfiguredThreshold() throws IOException, InterruptedException {
    try (var harness =
        harness(
            MonitoringHarness.CHANNEL
                + "alerts: {channels: [team], rules: {pool-data-full: {warning: 55%}}}\n")) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 99 * HostFixture.GIB;
      harness.hosts.add(host);
      harness.poll();
      assertThat(harness.notifications().toString()).contains("extend-pool-data db1:vg0/thin 198G");
    }
  }

  @Test
  void aHealthChangeIsEvaluatedWithoutWaitingForTheNextRound() throws Exception {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      host.isInventoryCheap = true;
      harness.hosts.add(host);
      harness.poll();

      host.poolHealth = new HealthStatus(HealthStatus.State.FAILED, "no leader");
      harness.monitoring.onPoll(host.successfulPoll(harness.now));
      assertThat(harness.monitoring.statuses().of("db1")).isEqualTo(DisplayedHealthStatus.CRITICAL);

      host.poolHealth = HealthStatus.ok();
      harness.monitoring.onPoll(host.successfulPoll(harness.now));
      assertThat(harness.monitoring.statuses().of("db1")).isEqualTo(DisplayedHealthStatus.OK);
    }
  }

  /// A cluster reports size 0 while it waits for its datanodes.
  @Test
  void aPoolOfSizeZeroIsNeitherFullNorFillingWhenItReturns() throws Exception {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      host.poolBytes = 0;
      host.poolUsedBytes = 0;
      harness.hosts.add(host);
      harness.polls(10);
      assertThat(harness.monitoring.alerts()).isEmpty();
      var series = new SeriesKey("db1", HostFixture.POOL, SeriesMetric.DATA_USED);
      assertThat(CapacityUsage.of(host.inventory(harness.now)))
          .extracting(CapacityUsage::series)
          .doesNotContain(series);
      assertThat(
              new HostMonitor((_, _) -> Map.of()).onPoll(host.successfulPoll(harness.now)).values())
          .doesNotContainKey(series);

      harness.hosts.set(0, HostFixture.host("db1"));
      harness.polls(10);
      assertThat(harness.monitoring.alerts()).isEmpty();
      assertThat(harness.notifications()).isEmpty();
    }
  }

  @Test
  void extensionNotifiesOnce() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      harness.hosts.add(host);
      harness.poll();
      host.poolBytes += 20 * HostFixture.GIB;
      harness.polls(3);
      harness.restart();
      harness.polls(3);
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains(
              "[info] The data of thin pool vg0/thin on db1 was extended from 100 GiB to 120 GiB");
    }
  }

  /// Slow growth raises an alert a week ahead, with the expected date.
  @Test
  void fillingPoolAlertsWeeksAhead() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 78 * HostFixture.GIB;
      harness.hosts.add(host);
      month(harness, host);
      harness.polls(60);
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains(
              "PoolFullSoon",
              "Thin pool vg0/thin on db1 may be full in 6 d",
              "(data)",
              "Expected at 2026-03-");
      assertThat(harness.monitoring.outlooks()).containsOnlyKeys("db1");
      harness.configuration =
          harness.configured(NOTIFY_TEAM + "growth: [{name: g, pool: vg0/thin, threshold: 90%}]\n");
      harness.now = harness.now.plus(Duration.ofHours(2));
      harness.polls(400);
      assertThat(harness.notifications())
          .as("what is extended in time is not full")
          .singleElement()
          .asString()
          .contains("resolved");
    }
  }

  private static void month(MonitoringHarness harness, HostFixture host) {
    var samples = TimeSeriesStore.openReadOnly(harness.database);
    var polls = new ArrayList<MetricsPoll>();
    for (var hour = 0; hour < 30 * 24; hour++) {
      polls.add(
          new MetricsPoll(
              harness.now.minus(Duration.ofHours(30L * 24 - hour)),
              Map.of(
                  new SeriesKey(host.name, HostFixture.POOL, SeriesMetric.DATA_USED),
                  host.poolUsedBytes - (30 * 24 - hour) * 3.4 * HostFixture.GIB / 24)));
    }
    samples.addAll(polls);
    samples.flush();
    samples.rollUp(harness.now);
  }

  @Test
  void anAlertIsPendingThenFiresThenEndsOverARestart() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      harness.unreachable.add(host);
      harness.polls(5);
      assertThat(harness.notifications()).as("pending").isEmpty();
      harness.restart();
      harness.polls(4);
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains("System db1 is not responding", "critical");
      harness.restart();
      harness.polls(20);
      assertThat(harness.notifications()).as("told once").isEmpty();
      harness.unreachable.clear();
      harness.hosts.add(host);
      harness.polls(20);
      assertThat(harness.notifications()).singleElement().asString().contains("resolved");
    }
  }

  @Test
  void reloadChangesAlertCriteria() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 60 * HostFixture.GIB;
      harness.hosts.add(host);
      harness.polls(3);
      assertThat(harness.notifications()).isEmpty();
      harness.configuration =
          harness.configured(
              MonitoringHarness.CHANNEL
                  + "alerts: {channels: [team], rules: {pool-data-full: {warning: 55%}}}\n");
      harness.polls(3);
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains("Data of thin pool vg0/thin on db1 is 60 % full");
      harness.configuration =
          harness.configured(
              MonitoringHarness.CHANNEL
                  + "alerts: {channels: [team], rules: {pool-data-full: {enabled: false}}}\n");
      harness.polls(10);
      assertThat(harness.notifications()).singleElement().asString().contains("resolved");
    }
  }

  @Test
  void slowVolumeAlerts() throws IOException, InterruptedException {
    try (var harness =
        harness(NOTIFY_TEAM + "monitors: {limits: [{volumes: [{name: pg}], latency: 20ms}]}\n")) {
      harness.hosts.add(
          HostFixture.host("db1").with(HostFixture.thin("pg")).with(HostFixture.thin("other")));
      for (var poll = 0; poll < 40; poll++) {
        harness.counters.put("pg-uuid", counted(poll, 30));
        harness.counters.put("other-uuid", counted(poll, 30));
        harness.poll();
      }
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains("Operations on volume vg0/pg on db1 take 30 ms")
          .doesNotContain("other");
    }
  }

  @Test
  void hangingVolumeAlerts() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      harness.hosts.add(HostFixture.host("db1").with(HostFixture.thin("pg")));
      harness.counters.put("pg-uuid", new DiskCounters(5, 5, 5, 5, 5, 5, 1, 5, 5));
      harness.polls(40);
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains("Operations on volume vg0/pg on db1 take");
    }
  }

  /// Returns counters for 100 reads per poll with the given latency.
  private static DiskCounters counted(long poll, long millis) {
    return new DiskCounters(
        100 * poll, 800 * poll, 100 * poll * millis, 0, 0, 0, 0, 1, 100 * poll * millis);
  }

  @Test
  void agentFailuresAlert() throws IOException, InterruptedException {
    try (var harness =
        harness(NOTIFY_TEAM + "policies: [{id: p, volumes: [{name: a}], schedule: '@hourly'}]\n")) {
      harness.hosts.add(HostFixture.host("db1"));
      report(harness, ProblemCode.EXTENSION_FAILED, "vg0/thin metadata");
      report(harness, ProblemCode.POOL_NOT_MONITORED, "vg0/thin");
      report(harness, ProblemCode.AUDIT_LOG_BROKEN, "audit");
      report(harness, ProblemCode.SNAPSHOT_CLEAN_UP_FAILED, ProblemStore.trashOf("p"));
      report(harness, ProblemCode.SNAPSHOT_RUN_FAILED, "vg0/a");
      report(harness, ProblemCode.PLAN_UNFINISHED, "plan-7");
      harness.runs.handledUpTo(RecurringHostJob.snapshot("p"), "db1", harness.now);
      harness.poll();
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains("vg0/thin metadata on db1 could not be extended")
          .contains("continues to shrink. Reason: because the test wants it.")
          .contains("Thin pool vg0/thin on db1 relies on LVM auto-extend, which is not active")
          .contains("The audit log is corrupt")
          .contains("Policy p could not remove its expired snapshots on db1")
          .doesNotContain("are unfinished");
      harness.problems.clear("db1", ProblemCode.EXTENSION_FAILED, "vg0/thin metadata");
      harness.polls(60);
      assertThat(harness.notifications().toString())
          .contains("resolved")
          .contains("1 changes on db1 are unfinished");
    }
  }

  @Test
  void delegatedPoolBeyondMaximumAlerts() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      harness.hosts.add(HostFixture.host("db1"));
      report(harness, ProblemCode.AUTO_EXTEND_BEYOND_LIMIT, "vg0/thin data");
      harness.poll();
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains("LVM's next extension of thin pool vg0/thin on db1 will exceed the limits")
          .contains("explain-growth db1")
          .doesNotContain("dmeventd");
      harness.problems.clear("db1", ProblemCode.AUTO_EXTEND_BEYOND_LIMIT, "vg0/thin data");
      harness.polls(60);
      assertThat(harness.notifications()).singleElement().asString().contains("resolved");
    }
  }

  /// Lumeo never uses the reserve, so it does not count as headroom.
  @Test
  void reserveBlockingGrowthAlerts() throws IOException, InterruptedException {
    try (var harness =
        harness(
            NOTIFY_TEAM + "growth: [{name: g, pool: vg0/thin, step: 20GiB, reserve: 50GiB}]\n")) {
      var host = HostFixture.host("db1");
      host.groupUsedGib = 130;
      harness.hosts.add(host);
      harness.polls(3);
      assertThat(harness.notifications()).as("70 GiB are free").isEmpty();
      host.groupUsedGib = 144;
      harness.polls(3);
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains(
              "Volume group vg0 on db1 has only 80 % of the free space needed for its next"
                  + " extension");
    }
  }

  private static void report(MonitoringHarness harness, ProblemCode kind, String object) {
    harness.problems.report("db1", kind, object, "because the test wants it", harness.now);
  }

  @Test
  void aPolicyIsOverdueByItsScheduleAndItsVerificationTooOld()
      throws IOException, InterruptedException {
    try (var harness =
        harness(
            NOTIFY_TEAM
                + """
                policies:
                  - id: nightly
                    title: The night's
                    volumes: [{name: a}]
                    schedule: 0 3 * * *
                    verification: {schedule: '@weekly', maximumAge: 10d}
                """)) {
      var snapshot =
          HostFixture.tagged(
              HostFixture.snapshot("a-1", "a-uuid", MonitoringHarness.START, 1),
              SnapshotTags.of(
                  new PolicyRunKey("nightly", MonitoringHarness.START), "a-uuid", new TreeSet<>()));
      harness.hosts.add(HostFixture.host("db1").with(snapshot));
      var task = RecurringHostJob.snapshot("nightly");
      harness.runs.handledUpTo(task, "db1", harness.now);
      ran(harness, task, JobRunRecord.Result.DONE);
      ran(harness, RecurringHostJob.verification("nightly"), JobRunRecord.Result.DONE);
      harness.poll();
      assertThat(harness.notifications()).isEmpty();
      // The next nightly run fails and is reported as overdue in the afternoon.
      harness.now = Instant.parse("2026-03-03T03:00:00Z");
      ran(harness, task, JobRunRecord.Result.FAILED);
      harness.poll();
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .doesNotContain("has not succeeded");
      harness.now = Instant.parse("2026-03-03T15:30:00Z");
      harness.poll();
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains("Policy nightly on db1 has not succeeded");
      harness.now = MonitoringHarness.START.plus(Duration.ofDays(10)).plusSeconds(60);
      harness.poll();
      assertThat(harness.notifications().toString())
          .contains("No snapshot of policy nightly on db1 has been verified for 10 d");
    }
  }

  @Test
  void aNewPolicyIsOverdueAndUnverifiedFromItsBeginning() throws IOException, InterruptedException {
    try (var harness =
        harness(
            NOTIFY_TEAM
                + "policies: [{id: p, volumes: [{name: a}], schedule: '@daily', verification: {schedule: '@weekly', maximumAge: 8d}}]\n")) {
      harness.hosts.add(HostFixture.host("db1"));
      harness.runs.handledUpTo(RecurringHostJob.snapshot("p"), "db1", harness.now);
      harness.now = harness.now.plus(Duration.ofDays(9));
      harness.poll();
      assertThat(harness.notifications().toString())
          .contains(
              "Policy p on db1 has not succeeded",
              "No snapshot of policy p on db1 has been verified for 9 d 0 h");
    }
  }

  @Test
  void alteredAuditLogAlertsWithinADay() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      harness.hosts.add(HostFixture.host("db1"));
      for (var reason : List.of("first", "second")) {
        harness.audit.append(
            AuditEntry.of("ann", "local", "volume.trim", AuditResult.DONE, reason));
      }
      harness.poll();
      assertThat(harness.notifications()).isEmpty();
      var log = directory.resolve("audit.jsonl");
      Files.writeString(log, Files.readString(log).replace("first", "frost"));
      harness.now = harness.now.plus(Duration.ofDays(1));
      harness.poll();
      assertThat(harness.notifications().toString()).contains("The audit log is corrupt");
    }
  }

  @Test
  void aPolicyIsNotMissedForEverWhereItsVolumesWere() throws IOException, InterruptedException {
    try (var harness =
        harness(NOTIFY_TEAM + "policies: [{id: p, volumes: [{name: a}], schedule: '@daily'}]\n")) {
      harness.hosts.add(HostFixture.host("db1"));
      var task = RecurringHostJob.snapshot("p");
      harness.runs.handledUpTo(task, "db1", harness.now);
      ran(harness, task, JobRunRecord.Result.DONE);
      harness.runs.selected(task, "db1", 0); // they were moved to the other host
      harness.runs.selected(task, "web1", 1);
      harness.now = MonitoringHarness.START.plus(Duration.ofDays(4));
      harness.poll();
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains("Policy p on db1 has not");
      harness.now = MonitoringHarness.START.plus(Duration.ofDays(10));
      harness.polls(60);
      assertThat(harness.notifications().toString())
          .contains("resolved", "Policy p on db1 has not");
      harness.now = MonitoringHarness.START.plus(Duration.ofDays(12));
      harness.polls(3);
      assertThat(harness.notifications()).isEmpty();
    }
  }

  @Test
  void alertsPersistAfterRestartUntilFirstPoll() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      var down = HostFixture.host("db1");
      harness.hosts.add(HostFixture.host("web1"));
      harness.unreachable.add(down);
      harness.polls(20);
      assertThat(harness.notifications().toString()).contains("System db1 is not responding");
      harness.restart();
      harness.unreachable.clear(); // its first poll is slow
      harness.polls(20);
      assertThat(harness.notifications()).isEmpty();
      harness.hosts.add(down);
      harness.polls(20);
      assertThat(harness.notifications().toString())
          .contains("resolved", "System db1 is not responding");
    }
  }

  /// Otherwise a weekly policy would only be reported ten days later, as overdue.
  @Test
  void failedRunAlertsImmediately() throws IOException, InterruptedException {
    try (var harness =
        harness(NOTIFY_TEAM + "policies: [{id: p, volumes: [{name: a}], schedule: '@weekly'}]\n")) {
      harness.hosts.add(HostFixture.host("db1"));
      var task = RecurringHostJob.snapshot("p");
      harness.runs.handledUpTo(task, "db1", harness.now);
      harness.poll();
      assertThat(harness.notifications()).isEmpty();
      ran(harness, task, JobRunRecord.Result.PARTIAL);
      harness.poll();
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains("Policy p on db1 did not take all of its snapshots")
          .contains("list-audit-log policy:p")
          .doesNotContain("overdue");
      ran(harness, task, JobRunRecord.Result.DONE);
      harness.polls(60);
      assertThat(harness.notifications()).singleElement().asString().contains("resolved");
    }
  }

  @Test
  void unreadableSnapshotAlerts() throws IOException, InterruptedException {
    try (var harness =
        harness(
            NOTIFY_TEAM
                + """
                policies:
                  - id: p
                    volumes: [{name: a}]
                    schedule: '@daily'
                    verification: {schedule: '@weekly'}
                """)) {
      harness.hosts.add(HostFixture.host("db1"));
      var task = RecurringHostJob.verification("p");
      harness.runs.handledUpTo(RecurringHostJob.snapshot("p"), "db1", harness.now);
      ran(harness, task, JobRunRecord.Result.INTERRUPTED);
      harness.poll();
      assertThat(harness.notifications()).as("it says nothing of any snapshot").isEmpty();
      ran(harness, task, JobRunRecord.Result.REFUSED);
      harness.poll();
      assertThat(harness.notifications()).as("what is not verifiable is not damaged").isEmpty();
      ran(harness, task, JobRunRecord.Result.FAILED);
      harness.poll();
      assertThat(harness.notifications())
          .singleElement()
          .asString()
          .contains("Snapshots of policy p on db1 failed verification", "critical");
      ran(harness, task, JobRunRecord.Result.INTERRUPTED);
      harness.polls(60);
      assertThat(harness.notifications()).as("and proves none").isEmpty();
      ran(harness, task, JobRunRecord.Result.DONE);
      harness.polls(60);
      assertThat(harness.notifications()).singleElement().asString().contains("resolved");
    }
  }

  /// No other alert would fire, because such a policy has no run that could be overdue.
  @Test
  void policyMatchingNothingAlerts() throws IOException, InterruptedException {
    try (var harness =
        harness(
            NOTIFY_TEAM
                + """
                policies:
                  - {id: typo, volumes: [{name: hmoe}], schedule: '@daily'}
                  - {id: gone, volumes: [{host: db1, name: a}], schedule: '@daily'}
                  - {id: one, volumes: [{name: home}], schedule: '@daily'}
                  - {id: off, enabled: false, volumes: [{name: x}], schedule: '@daily'}
                """)) {
      harness.hosts.add(HostFixture.host("db1"));
      harness.runs.selected(RecurringHostJob.snapshot("typo"), "db1", 0);
      harness.runs.selected(RecurringHostJob.snapshot("gone"), "db1", 0);
      harness.runs.selected(RecurringHostJob.snapshot("one"), "db1", 1);
      harness.polls(60);
      assertThat(harness.notifications()).isEmpty();
      harness.polls(2);
      assertThat(harness.notifications())
          .as("web1 was never looked at, and may have what 'typo' means")
          .singleElement()
          .asString()
          .contains("Policy gone matches no volume on any system")
          .contains("show-policy gone");
      harness.runs.selected(RecurringHostJob.snapshot("typo"), "web1", 0);
      harness.runs.selected(RecurringHostJob.snapshot("gone"), "db1", 1);
      harness.polls(70);
      assertThat(harness.notifications().toString())
          .contains("resolved")
          .contains("Policy typo matches no volume on any system")
          .doesNotContain("Policy one", "Policy off");
    }
  }

  /// Each of these would otherwise go unnoticed until it is too late.
  @Test
  void unmanagedObjectsAlert() throws IOException, InterruptedException {
    try (var harness =
        harness(
            NOTIFY_TEAM
                + """
                growth:
                  - {name: typo, host: db1, pool: vg0/thn, threshold: 80%}
                  - {name: later, host: db1, store: '*/*', threshold: 80%}
                """)) {
      var host = HostFixture.host("db1");
      host.metadataUsedBytes = HostFixture.GIB * 6 / 10;
      host.with(
          HostFixture.ofPolicy(
              HostFixture.thinSnapshot("old", "home-uuid", MonitoringHarness.START), "no-more"));
      harness.hosts.add(host);
      harness.polls(62);
      assertThat(harness.notifications().toString())
          .contains("Growth rule typo matches nothing on any system")
          .contains("Removed policy no-more has left 1 snapshots on db1")
          .contains("Metadata of thin pool vg0/thin on db1 is sufficient for only 83")
          .doesNotContain("Growth rule later");
      harness.hosts.clear();
      harness.restart();
      harness.polls(30);
      assertThat(harness.notifications().toString())
          .as("nobody has looked since, so nothing is well")
          .doesNotContain("resolved");
    }
  }

  private static void ran(
      MonitoringHarness harness, RecurringHostJob task, JobRunRecord.Result result) {
    harness.runs.add(
        task, "db1", harness.now, new JobRunRecord.End(harness.now, result, "the group is full"));
  }

  @Test
  void policyRunIsPingedOnce() throws IOException, InterruptedException {
    try (var pings = RecordingPingServer.open();
        var harness =
            harness(
                "policies: [{id: p, volumes: [{name: a}], schedule: '@daily', ping: '%s'}]\n"
                    .formatted(pings.address()))) {
      harness.poll();
      assertThat(pings.paths).isEmpty();
      var task = RecurringHostJob.snapshot("p");
      harness.runs.handledUpTo(task, "db1", harness.now);
      var begun = harness.now;
      harness.runs.begin(task, "db1", begun, begun, begun);
      harness.poll();
      assertThat(pings.paths).containsExactly("/secret/start");
      harness.restart();
      harness.runs.end(
          harness.runs.last(task, "db1").orElseThrow(),
          new JobRunRecord.End(harness.now, JobRunRecord.Result.DONE, "one snapshot"));
      harness.polls(3);
      assertThat(pings.paths).containsExactly("/secret/start", "/secret");
      ran(harness, task, JobRunRecord.Result.FAILED);
      harness.polls(2);
      assertThat(pings.paths)
          .containsExactly("/secret/start", "/secret", "/secret/start", "/secret/fail");
      assertThat(pings.bodies.getLast()).isEqualTo("db1: the group is full");
    }
  }

  @Test
  void theSuccessOfOneHostDoesNotHideThatAnotherFailed() throws IOException, InterruptedException {
    try (var pings = RecordingPingServer.open();
        var harness =
            harness(
                "policies: [{id: p, volumes: [{name: a}], schedule: '@daily', ping: '%s'}]\n"
                    .formatted(pings.address()))) {
      ran(harness, RecurringHostJob.snapshot("p"), JobRunRecord.Result.FAILED);
      harness.runs.add(
          RecurringHostJob.snapshot("p"),
          "web1",
          harness.now,
          new JobRunRecord.End(harness.now, JobRunRecord.Result.DONE, "one snapshot"));
      harness.poll();
      assertThat(pings.paths).endsWith("/secret/fail").doesNotContain("/secret");
      assertThat(pings.bodies.getLast()).isEqualTo("db1: the group is full");
    }
  }

  @Test
  void undeliverableNotificationIsDroppedAndRecorded() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      harness.channelExitCode = 3;
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 95 * HostFixture.GIB;
      harness.hosts.add(host);
      while (failures(harness).isEmpty()) {
        harness.poll();
        harness.now = harness.now.plus(Duration.ofMinutes(20));
      }
      assertThat(failures(harness).getFirst().entry().reason())
          .contains("was not delivered to team; giving up after attempt 12")
          .contains("/usr/bin/tell exited with status 3: the phone is dead");
      assertThat(harness.test("team").result())
          .isEqualTo(NotificationDeliveryAttempt.Result.GIVEN_UP);

      harness.channelExitCode = 0;
      assertThat(harness.test("team").result())
          .isEqualTo(NotificationDeliveryAttempt.Result.DELIVERED);
      assertThat(harness.notifications().getLast()).contains("This is a test of channel team");
    }
  }

  private static List<AuditRecord> failures(MonitoringHarness harness) {
    return harness.audit.find(AuditQuery.latest(10)).stream()
        .filter(record -> record.entry().verb().equals("message.deliver"))
        .toList();
  }

  @Test
  void silenceSuppressesNotification() throws IOException, InterruptedException {
    try (var harness = harness(NOTIFY_TEAM)) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 85 * HostFixture.GIB;
      harness.hosts.add(host);
      AlertStore.view(harness.database)
          .add(
              new Silence(
                  "s",
                  List.of(LabelMatcher.parse("object=vg0/thin")),
                  harness.now,
                  harness.now.plusSeconds(3600),
                  "ann",
                  "known"));
      harness.polls(5);
      assertThat(harness.notifications()).isEmpty();
      assertThat(AlertStore.view(harness.database).removeSilence("s")).isTrue();
      harness.poll();
      assertThat(harness.notifications()).hasSize(1);
    }
  }

  @Test
  void prometheusScrapesCollectedMetrics() throws IOException, InterruptedException {
    var port = freePort();
    try (var harness = harness("")) {
      harness.configuration =
          ConfigurationFixtures.by(
              "hosts: [{name: db1, kind: lvm}]\nmetrics: {port: %d}\n".formatted(port));
      harness.hosts.add(HostFixture.host("db1").with(HostFixture.thin("data")));
      harness.audit.append(
          AuditEntry.of("policy:p", "schedule", "snapshot.create", AuditResult.DONE, "x")
              .withSystem("db1")
              .withCommands(
                  List.of(new ExecutedCommand(List.of("lvcreate"), 0, Duration.ofSeconds(2))),
                  Duration.ofSeconds(2),
                  Optional.empty()));
      harness.poll();
      assertThat(get(port, "GET", "/metrics").body())
          .as("a counter that was never seen at 0 does not rise")
          .contains("lumeo_trim_reclaimed_bytes_total{host=\"db1\"} 0.0");
      harness.audit.append(
          AuditEntry.of("trim:weekly", "schedule", "volume.trim", AuditResult.DONE, "as configured")
              .withSystem("db1")
              .withChanges(new TreeMap<>(), new TreeMap<>(Map.of("reclaimedBytes", "1048576"))));
      harness.poll();
      var page = get(port, "GET", "/metrics");
      assertThat(page.statusCode()).isEqualTo(200);
      assertThat(page.body())
          .contains("lumeo_host_up{host=\"db1\"} 1.0")
          .contains("lumeo_thin_pool_data_used_bytes{host=\"db1\",pool=\"thin\",vg=\"vg0\"}")
          .contains("lumeo_build_info{version=\"1.2.3\"} 1")
          .contains("lumeo_audit_log_broken 0.0")
          .contains("lumeo_operations_total{op=\"snapshot.create\",result=\"done\"} 1.0")
          .contains("lumeo_trim_reclaimed_bytes_total{host=\"db1\"} 1048576.0")
          .contains("lumeo_operation_duration_seconds_bucket{op=\"snapshot.create\",le=\"5.0\"} 1");
      assertThat(get(port, "GET", "/health").body()).contains("ok");
      assertThat(get(port, "POST", "/metrics").statusCode()).isEqualTo(405);
      assertThat(get(port, "GET", "/metrics/x").statusCode()).isEqualTo(404);
      harness.configuration = ConfigurationFixtures.by("metrics: {port: 0}\n");
      harness.perform();
      assertThatThrownBy(() -> get(port, "GET", "/health")).isInstanceOf(IOException.class);
      try (var taken = new ServerSocket(port, 1, java.net.InetAddress.getLoopbackAddress())) {
        harness.configuration =
            ConfigurationFixtures.by("metrics: {port: %d}\n".formatted(taken.getLocalPort()));
        assertThatThrownBy(() -> harness.job("metrics").perform(harness.now))
            .hasMessageContaining("choose another port");
      }
    }
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  /// An HTTP response.
  record Answer(int statusCode, String body) {}

  private static Answer get(int port, String method, String path) throws IOException {
    var connection =
        (HttpURLConnection)
            URI.create("http://127.0.0.1:%d%s".formatted(port, path)).toURL().openConnection();
    connection.setRequestMethod(method);
    int status = connection.getResponseCode();
    try (var stream = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
      var body = stream == null ? "" : new String(stream.readAllBytes(), StandardCharsets.UTF_8);
      return new Answer(status, body);
    } finally {
      connection.disconnect();
    }
  }
}
