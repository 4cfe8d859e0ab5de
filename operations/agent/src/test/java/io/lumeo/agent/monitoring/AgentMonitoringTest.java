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
  private static final String TOLD = MonitoringHarness.CHANNEL + "alerts: {channels: [team]}\n";

  @TempDir Path directory;

  MonitoringHarness station(String yaml) throws IOException {
    return new MonitoringHarness(directory, yaml);
  }

  /// A runaway writer fills a half-empty pool. An alert with the remaining time fires long before
  /// the pool is full.
  @Test
  void burstAlertsBeforePoolIsFull() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      station.hosts.add(host);
      station.polls(10);
      assertThat(station.notifications()).isEmpty();
      var polls = 0;
      while (station.notifications.isEmpty()) {
        host.poolUsedBytes += HostFixture.GIB / 2;
        station.poll();
        polls++;
      }
      assertThat(host.poolUsedBytes).isLessThan(host.poolBytes * 65 / 100);
      assertThat(polls).isLessThan(30);
      assertThat(station.notifications().getFirst())
          .contains("Thin pool vg0/thin on db1 will be full in")
          .contains("extend-pool-data db1:vg0/thin 120G")
          .contains("at the current rate")
          .contains("critical");
    }
  }

  @Test
  void importsThatFitRaiseNoAlert() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 0;
      station.hosts.add(host);
      station.polls(4);
      // GiB per poll: a small import, a large one that a poll splits, and a longer one.
      for (long gibibytes : List.of(1, 0, 0, 20, 20, 0, 0, 2, 2, 2, 2, 0, 0)) {
        host.poolUsedBytes += gibibytes * HostFixture.GIB;
        station.poll();
      }
      station.polls(60);
      assertThat(station.notifications()).isEmpty();
    }
  }

  /// This holds even after repeated bursts and with a trickle of ongoing writes.
  @Test
  void aBurstIsResolvedMinutesAfterItsWriterHasStopped() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      station.hosts.add(host);
      for (var minutes : List.of(8, 11, 11)) {
        host.poolUsedBytes = 50 * HostFixture.GIB;
        station.poll();
        for (var poll = 0; poll < 16; poll++) {
          host.poolUsedBytes += HostFixture.GIB;
          station.poll();
        }
        assertThat(station.notifications())
            .singleElement()
            .asString()
            .contains("PoolFillingFast", "firing");
        for (var poll = 0; poll < 4 * minutes; poll++) {
          host.poolUsedBytes += 1 << 20;
          station.poll();
        }
        assertThat(station.notifications())
            .singleElement()
            .asString()
            .contains("resolved", "has stopped filling up");
      }
    }
  }

  @Test
  void manualFixResolvesImmediately() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 85 * HostFixture.GIB;
      station.hosts.add(host);
      station.poll();
      assertThat(station.watch.statuses().of("db1")).isEqualTo(DisplayedHealthStatus.WARNING);
      host.poolBytes += 20 * HostFixture.GIB;
      station.watch.onPoll(host.seen(station.now));
      station.watch.recheck("db1");
      assertThat(station.watch.statuses().of("db1")).isEqualTo(DisplayedHealthStatus.OK);
    }
  }

  @Test
  void healthCheckProblemsNotifyUnlessInfo() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      for (var problem : List.of(ProblemCode.ARRAY_DEGRADED, ProblemCode.DEVICE_GROWN)) {
        host.problems.add(Problem.of(problem, "/dev/md0", "so"));
      }
      station.hosts.add(host);
      station.poll();
      station.now = station.now.plus(Duration.ofMinutes(15));
      station.polls(10);
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains("ArrayDegraded", "/dev/md0 on db1")
          .doesNotContain("DeviceGrown");

      station.restart();
      station.polls(24);
      assertThat(station.notifications()).as("until the next check it stands").isEmpty();
      assertThat(station.watch.alerts()).hasSize(2);

      host.problems.clear();
      station.watch.checkAgain(station.watch.alerts().getFirst().alert());
      assertThat(station.watch.statuses().of("db1")).isEqualTo(DisplayedHealthStatus.OK);
    }
  }

  @Test
  void theStatusDoesNotWaitForAnAlertToFireOrToResolve() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      station.silent.add(host);
      station.poll();
      assertThat(station.notifications()).isEmpty();
      assertThat(station.watch.statuses().overall()).isEqualTo(DisplayedHealthStatus.CRITICAL);
      station.polls(10);
      assertThat(station.notifications()).hasSize(1);
      station.silent.clear();
      station.hosts.add(host);
      station.poll();
      assertThat(station.notifications()).isEmpty();
      assertThat(station.watch.statuses().overall()).isEqualTo(DisplayedHealthStatus.OK);
    }
  }

  @Test
  void theAdvisedSizeIsBelowTheConfiguredThreshold() throws IOException, InterruptedException {
    try (var station =
        station(
            MonitoringHarness.CHANNEL
                + "alerts: {channels: [team], rules: {pool-data-full: {warning: 55%}}}\n")) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 99 * HostFixture.GIB;
      station.hosts.add(host);
      station.poll();
      assertThat(station.notifications().toString()).contains("extend-pool-data db1:vg0/thin 198G");
    }
  }

  @Test
  void aHealthChangeIsEvaluatedWithoutWaitingForTheNextRound() throws Exception {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      host.isInventoryCheap = true;
      station.hosts.add(host);
      station.poll();

      host.poolHealth = new HealthStatus(HealthStatus.State.FAILED, "no leader");
      station.watch.onPoll(host.seen(station.now));
      assertThat(station.watch.statuses().of("db1")).isEqualTo(DisplayedHealthStatus.CRITICAL);

      host.poolHealth = HealthStatus.ok();
      station.watch.onPoll(host.seen(station.now));
      assertThat(station.watch.statuses().of("db1")).isEqualTo(DisplayedHealthStatus.OK);
    }
  }

  /// A cluster reports size 0 while it waits for its datanodes.
  @Test
  void aPoolOfSizeZeroIsNeitherFullNorFillingWhenItReturns() throws Exception {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      host.poolBytes = 0;
      host.poolUsedBytes = 0;
      station.hosts.add(host);
      station.polls(10);
      assertThat(station.watch.alerts()).isEmpty();
      var series = new SeriesKey("db1", HostFixture.POOL, SeriesMetric.DATA_USED);
      assertThat(CapacityUsage.of(host.inventory(station.now)))
          .extracting(CapacityUsage::series)
          .doesNotContain(series);
      assertThat(new HostMonitor((_, _) -> Map.of()).onPoll(host.seen(station.now)).values())
          .doesNotContainKey(series);

      station.hosts.set(0, HostFixture.host("db1"));
      station.polls(10);
      assertThat(station.watch.alerts()).isEmpty();
      assertThat(station.notifications()).isEmpty();
    }
  }

  @Test
  void extensionNotifiesOnce() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      station.hosts.add(host);
      station.poll();
      host.poolBytes += 20 * HostFixture.GIB;
      station.polls(3);
      station.restart();
      station.polls(3);
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains(
              "[info] The data of thin pool vg0/thin on db1 was extended from 100 GiB to 120 GiB");
    }
  }

  /// Slow growth raises an alert a week ahead, with the expected date.
  @Test
  void fillingPoolAlertsWeeksAhead() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 78 * HostFixture.GIB;
      station.hosts.add(host);
      month(station, host);
      station.polls(60);
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains(
              "PoolFullSoon",
              "Thin pool vg0/thin on db1 may be full in 6 d",
              "(data)",
              "Expected at 2026-03-");
      assertThat(station.watch.outlooks()).containsOnlyKeys("db1");
      station.configuration =
          station.configured(TOLD + "growth: [{name: g, pool: vg0/thin, threshold: 90%}]\n");
      station.now = station.now.plus(Duration.ofHours(2));
      station.polls(400);
      assertThat(station.notifications())
          .as("what is extended in time is not full")
          .singleElement()
          .asString()
          .contains("resolved");
    }
  }

  private static void month(MonitoringHarness station, HostFixture host) {
    var samples = TimeSeriesStore.openReadOnly(station.database);
    var polls = new ArrayList<MetricsPoll>();
    for (var hour = 0; hour < 30 * 24; hour++) {
      polls.add(
          new MetricsPoll(
              station.now.minus(Duration.ofHours(30L * 24 - hour)),
              Map.of(
                  new SeriesKey(host.name, HostFixture.POOL, SeriesMetric.DATA_USED),
                  host.poolUsedBytes - (30 * 24 - hour) * 3.4 * HostFixture.GIB / 24)));
    }
    samples.addAll(polls);
    samples.flush();
    samples.rollUp(station.now);
  }

  @Test
  void anAlertIsPendingThenFiresThenEndsOverARestart() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      station.silent.add(host);
      station.polls(5);
      assertThat(station.notifications()).as("pending").isEmpty();
      station.restart();
      station.polls(4);
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains("Host db1 is not responding", "critical");
      station.restart();
      station.polls(20);
      assertThat(station.notifications()).as("told once").isEmpty();
      station.silent.clear();
      station.hosts.add(host);
      station.polls(20);
      assertThat(station.notifications()).singleElement().asString().contains("resolved");
    }
  }

  @Test
  void reloadChangesAlertCriteria() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 60 * HostFixture.GIB;
      station.hosts.add(host);
      station.polls(3);
      assertThat(station.notifications()).isEmpty();
      station.configuration =
          station.configured(
              MonitoringHarness.CHANNEL
                  + "alerts: {channels: [team], rules: {pool-data-full: {warning: 55%}}}\n");
      station.polls(3);
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains("Data of thin pool vg0/thin on db1 is 60 % full");
      station.configuration =
          station.configured(
              MonitoringHarness.CHANNEL
                  + "alerts: {channels: [team], rules: {pool-data-full: {enabled: false}}}\n");
      station.polls(10);
      assertThat(station.notifications()).singleElement().asString().contains("resolved");
    }
  }

  @Test
  void slowVolumeAlerts() throws IOException, InterruptedException {
    try (var station =
        station(TOLD + "monitors: {limits: [{volumes: [{name: pg}], latency: 20ms}]}\n")) {
      station.hosts.add(
          HostFixture.host("db1").with(HostFixture.thin("pg")).with(HostFixture.thin("other")));
      for (var poll = 0; poll < 40; poll++) {
        station.counters.put("pg-uuid", counted(poll, 30));
        station.counters.put("other-uuid", counted(poll, 30));
        station.poll();
      }
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains("Operations on volume vg0/pg on db1 take 30 ms")
          .doesNotContain("other");
    }
  }

  /// Returns counters for 100 reads per poll with the given latency.
  private static DiskCounters counted(long poll, long millis) {
    return new DiskCounters(
        100 * poll, 800 * poll, 100 * poll * millis, 0, 0, 0, 0, 1, 100 * poll * millis);
  }

  @Test
  void agentFailuresAlert() throws IOException, InterruptedException {
    try (var station =
        station(TOLD + "policies: [{id: p, volumes: [{name: a}], schedule: '@hourly'}]\n")) {
      station.hosts.add(HostFixture.host("db1"));
      report(station, ProblemCode.EXTENSION_FAILED, "vg0/thin metadata");
      report(station, ProblemCode.POOL_NOT_MONITORED, "vg0/thin");
      report(station, ProblemCode.AUDIT_LOG_BROKEN, "audit");
      report(station, ProblemCode.SNAPSHOT_CLEAN_UP_FAILED, ProblemStore.trashOf("p"));
      report(station, ProblemCode.SNAPSHOT_RUN_FAILED, "vg0/a");
      report(station, ProblemCode.PLAN_UNFINISHED, "plan-7");
      station.runs.handledUpTo(RecurringHostJob.snapshot("p"), "db1", station.now);
      station.poll();
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains("vg0/thin metadata on db1 could not be extended")
          .contains("continues to shrink. Reason: because the test wants it.")
          .contains("Thin pool vg0/thin on db1 relies on LVM auto-extend, which is not active")
          .contains("The audit log is corrupt")
          .contains("Policy p could not remove its expired snapshots on db1")
          .doesNotContain("are unfinished");
      station.problems.clear("db1", ProblemCode.EXTENSION_FAILED, "vg0/thin metadata");
      station.polls(60);
      assertThat(station.notifications().toString())
          .contains("resolved")
          .contains("1 changes on db1 are unfinished");
    }
  }

  @Test
  void delegatedPoolBeyondMaximumAlerts() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      station.hosts.add(HostFixture.host("db1"));
      report(station, ProblemCode.AUTO_EXTEND_BEYOND_LIMIT, "vg0/thin data");
      station.poll();
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains("LVM's next extension of thin pool vg0/thin on db1 will exceed the limits")
          .contains("explain-growth db1")
          .doesNotContain("dmeventd");
      station.problems.clear("db1", ProblemCode.AUTO_EXTEND_BEYOND_LIMIT, "vg0/thin data");
      station.polls(60);
      assertThat(station.notifications()).singleElement().asString().contains("resolved");
    }
  }

  /// Lumeo never uses the reserve, so it does not count as headroom.
  @Test
  void reserveBlockingGrowthAlerts() throws IOException, InterruptedException {
    try (var station =
        station(TOLD + "growth: [{name: g, pool: vg0/thin, step: 20GiB, reserve: 50GiB}]\n")) {
      var host = HostFixture.host("db1");
      host.groupUsedGib = 130;
      station.hosts.add(host);
      station.polls(3);
      assertThat(station.notifications()).as("70 GiB are free").isEmpty();
      host.groupUsedGib = 144;
      station.polls(3);
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains(
              "Volume group vg0 on db1 has only 80 % of the free space needed for its next"
                  + " extension");
    }
  }

  private static void report(MonitoringHarness station, ProblemCode kind, String object) {
    station.problems.report("db1", kind, object, "because the test wants it", station.now);
  }

  @Test
  void aPolicyIsOverdueByItsScheduleAndItsVerificationTooOld()
      throws IOException, InterruptedException {
    try (var station =
        station(
            TOLD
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
      station.hosts.add(HostFixture.host("db1").with(snapshot));
      var task = RecurringHostJob.snapshot("nightly");
      station.runs.handledUpTo(task, "db1", station.now);
      ran(station, task, JobRunRecord.Result.DONE);
      ran(station, RecurringHostJob.verification("nightly"), JobRunRecord.Result.DONE);
      station.poll();
      assertThat(station.notifications()).isEmpty();
      // The next nightly run fails and is reported as overdue in the afternoon.
      station.now = Instant.parse("2026-03-03T03:00:00Z");
      ran(station, task, JobRunRecord.Result.FAILED);
      station.poll();
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .doesNotContain("has not succeeded");
      station.now = Instant.parse("2026-03-03T15:30:00Z");
      station.poll();
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains("Policy nightly on db1 has not succeeded");
      station.now = MonitoringHarness.START.plus(Duration.ofDays(10)).plusSeconds(60);
      station.poll();
      assertThat(station.notifications().toString())
          .contains("No snapshot of policy nightly on db1 has been verified for 10 d");
    }
  }

  @Test
  void aNewPolicyIsOverdueAndUnverifiedFromItsBeginning() throws IOException, InterruptedException {
    try (var station =
        station(
            TOLD
                + "policies: [{id: p, volumes: [{name: a}], schedule: '@daily', verification: {schedule: '@weekly', maximumAge: 8d}}]\n")) {
      station.hosts.add(HostFixture.host("db1"));
      station.runs.handledUpTo(RecurringHostJob.snapshot("p"), "db1", station.now);
      station.now = station.now.plus(Duration.ofDays(9));
      station.poll();
      assertThat(station.notifications().toString())
          .contains(
              "Policy p on db1 has not succeeded",
              "No snapshot of policy p on db1 has been verified for 9 d 0 h");
    }
  }

  @Test
  void alteredAuditLogAlertsWithinADay() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      station.hosts.add(HostFixture.host("db1"));
      for (var reason : List.of("first", "second")) {
        station.audit.append(
            AuditEntry.of("ann", "local", "volume.trim", AuditResult.DONE, reason));
      }
      station.poll();
      assertThat(station.notifications()).isEmpty();
      var log = directory.resolve("audit.jsonl");
      Files.writeString(log, Files.readString(log).replace("first", "frost"));
      station.now = station.now.plus(Duration.ofDays(1));
      station.poll();
      assertThat(station.notifications().toString()).contains("The audit log is corrupt");
    }
  }

  @Test
  void aPolicyIsNotMissedForEverWhereItsVolumesWere() throws IOException, InterruptedException {
    try (var station =
        station(TOLD + "policies: [{id: p, volumes: [{name: a}], schedule: '@daily'}]\n")) {
      station.hosts.add(HostFixture.host("db1"));
      var task = RecurringHostJob.snapshot("p");
      station.runs.handledUpTo(task, "db1", station.now);
      ran(station, task, JobRunRecord.Result.DONE);
      station.runs.selected(task, "db1", 0); // they were moved to the other host
      station.runs.selected(task, "web1", 1);
      station.now = MonitoringHarness.START.plus(Duration.ofDays(4));
      station.poll();
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains("Policy p on db1 has not");
      station.now = MonitoringHarness.START.plus(Duration.ofDays(10));
      station.polls(60);
      assertThat(station.notifications().toString())
          .contains("resolved", "Policy p on db1 has not");
      station.now = MonitoringHarness.START.plus(Duration.ofDays(12));
      station.polls(3);
      assertThat(station.notifications()).isEmpty();
    }
  }

  @Test
  void alertsPersistAfterRestartUntilFirstPoll() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      var down = HostFixture.host("db1");
      station.hosts.add(HostFixture.host("web1"));
      station.silent.add(down);
      station.polls(20);
      assertThat(station.notifications().toString()).contains("Host db1 is not responding");
      station.restart();
      station.silent.clear(); // its first poll is slow
      station.polls(20);
      assertThat(station.notifications()).isEmpty();
      station.hosts.add(down);
      station.polls(20);
      assertThat(station.notifications().toString())
          .contains("resolved", "Host db1 is not responding");
    }
  }

  /// Otherwise a weekly policy would only be reported ten days later, as overdue.
  @Test
  void failedRunAlertsImmediately() throws IOException, InterruptedException {
    try (var station =
        station(TOLD + "policies: [{id: p, volumes: [{name: a}], schedule: '@weekly'}]\n")) {
      station.hosts.add(HostFixture.host("db1"));
      var task = RecurringHostJob.snapshot("p");
      station.runs.handledUpTo(task, "db1", station.now);
      station.poll();
      assertThat(station.notifications()).isEmpty();
      ran(station, task, JobRunRecord.Result.PARTIAL);
      station.poll();
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains("Policy p on db1 did not take all of its snapshots")
          .contains("list-audit-log policy:p")
          .doesNotContain("overdue");
      ran(station, task, JobRunRecord.Result.DONE);
      station.polls(60);
      assertThat(station.notifications()).singleElement().asString().contains("resolved");
    }
  }

  @Test
  void unreadableSnapshotAlerts() throws IOException, InterruptedException {
    try (var station =
        station(
            TOLD
                + """
                policies:
                  - id: p
                    volumes: [{name: a}]
                    schedule: '@daily'
                    verification: {schedule: '@weekly'}
                """)) {
      station.hosts.add(HostFixture.host("db1"));
      var task = RecurringHostJob.verification("p");
      station.runs.handledUpTo(RecurringHostJob.snapshot("p"), "db1", station.now);
      ran(station, task, JobRunRecord.Result.INTERRUPTED);
      station.poll();
      assertThat(station.notifications()).as("it says nothing of any snapshot").isEmpty();
      ran(station, task, JobRunRecord.Result.REFUSED);
      station.poll();
      assertThat(station.notifications()).as("what is not verifiable is not damaged").isEmpty();
      ran(station, task, JobRunRecord.Result.FAILED);
      station.poll();
      assertThat(station.notifications())
          .singleElement()
          .asString()
          .contains("Snapshots of policy p on db1 failed verification", "critical");
      ran(station, task, JobRunRecord.Result.INTERRUPTED);
      station.polls(60);
      assertThat(station.notifications()).as("and proves none").isEmpty();
      ran(station, task, JobRunRecord.Result.DONE);
      station.polls(60);
      assertThat(station.notifications()).singleElement().asString().contains("resolved");
    }
  }

  /// No other alert would fire, because such a policy has no run that could be overdue.
  @Test
  void policyMatchingNothingAlerts() throws IOException, InterruptedException {
    try (var station =
        station(
            TOLD
                + """
                policies:
                  - {id: typo, volumes: [{name: hmoe}], schedule: '@daily'}
                  - {id: gone, volumes: [{host: db1, name: a}], schedule: '@daily'}
                  - {id: one, volumes: [{name: home}], schedule: '@daily'}
                  - {id: off, enabled: false, volumes: [{name: x}], schedule: '@daily'}
                """)) {
      station.hosts.add(HostFixture.host("db1"));
      station.runs.selected(RecurringHostJob.snapshot("typo"), "db1", 0);
      station.runs.selected(RecurringHostJob.snapshot("gone"), "db1", 0);
      station.runs.selected(RecurringHostJob.snapshot("one"), "db1", 1);
      station.polls(60);
      assertThat(station.notifications()).isEmpty();
      station.polls(2);
      assertThat(station.notifications())
          .as("web1 was never looked at, and may have what 'typo' means")
          .singleElement()
          .asString()
          .contains("Policy gone matches no volume on any host")
          .contains("show-policy gone");
      station.runs.selected(RecurringHostJob.snapshot("typo"), "web1", 0);
      station.runs.selected(RecurringHostJob.snapshot("gone"), "db1", 1);
      station.polls(70);
      assertThat(station.notifications().toString())
          .contains("resolved")
          .contains("Policy typo matches no volume on any host")
          .doesNotContain("Policy one", "Policy off");
    }
  }

  /// Each of these would otherwise go unnoticed until it is too late.
  @Test
  void unmanagedObjectsAlert() throws IOException, InterruptedException {
    try (var station =
        station(
            TOLD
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
      station.hosts.add(host);
      station.polls(62);
      assertThat(station.notifications().toString())
          .contains("Growth rule typo matches nothing on any host")
          .contains("Removed policy no-more has left 1 snapshots on db1")
          .contains("Metadata of thin pool vg0/thin on db1 is sufficient for only 83")
          .doesNotContain("Growth rule later");
      station.hosts.clear();
      station.restart();
      station.polls(30);
      assertThat(station.notifications().toString())
          .as("nobody has looked since, so nothing is well")
          .doesNotContain("resolved");
    }
  }

  private static void ran(
      MonitoringHarness station, RecurringHostJob task, JobRunRecord.Result result) {
    station.runs.add(
        task, "db1", station.now, new JobRunRecord.End(station.now, result, "the group is full"));
  }

  @Test
  void aPolicySignalsItsLifeOnce() throws IOException, InterruptedException {
    try (var pings = RecordingPingServer.open();
        var station =
            station(
                "policies: [{id: p, volumes: [{name: a}], schedule: '@daily', ping: '%s'}]\n"
                    .formatted(pings.address()))) {
      station.poll();
      assertThat(pings.paths).isEmpty();
      var task = RecurringHostJob.snapshot("p");
      station.runs.handledUpTo(task, "db1", station.now);
      var begun = station.now;
      station.runs.begin(task, "db1", begun, begun, begun);
      station.poll();
      assertThat(pings.paths).containsExactly("/secret/start");
      station.restart();
      station.runs.end(
          station.runs.last(task, "db1").orElseThrow(),
          new JobRunRecord.End(station.now, JobRunRecord.Result.DONE, "one snapshot"));
      station.polls(3);
      assertThat(pings.paths).containsExactly("/secret/start", "/secret");
      ran(station, task, JobRunRecord.Result.FAILED);
      station.polls(2);
      assertThat(pings.paths)
          .containsExactly("/secret/start", "/secret", "/secret/start", "/secret/fail");
      assertThat(pings.bodies.getLast()).isEqualTo("db1: the group is full");
    }
  }

  @Test
  void theSuccessOfOneHostDoesNotHideThatAnotherFailed() throws IOException, InterruptedException {
    try (var pings = RecordingPingServer.open();
        var station =
            station(
                "policies: [{id: p, volumes: [{name: a}], schedule: '@daily', ping: '%s'}]\n"
                    .formatted(pings.address()))) {
      ran(station, RecurringHostJob.snapshot("p"), JobRunRecord.Result.FAILED);
      station.runs.add(
          RecurringHostJob.snapshot("p"),
          "web1",
          station.now,
          new JobRunRecord.End(station.now, JobRunRecord.Result.DONE, "one snapshot"));
      station.poll();
      assertThat(pings.paths).endsWith("/secret/fail").doesNotContain("/secret");
      assertThat(pings.bodies.getLast()).isEqualTo("db1: the group is full");
    }
  }

  @Test
  void undeliverableNotificationIsDroppedAndRecorded() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      station.programEnds = 3;
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 95 * HostFixture.GIB;
      station.hosts.add(host);
      while (failures(station).isEmpty()) {
        station.poll();
        station.now = station.now.plus(Duration.ofMinutes(20));
      }
      assertThat(failures(station).getFirst().entry().reason())
          .contains("was not delivered to team; giving up after attempt 12")
          .contains("/usr/bin/tell exited with status 3: the phone is dead");
      assertThat(station.test("team").result())
          .isEqualTo(NotificationDeliveryAttempt.Result.GIVEN_UP);

      station.programEnds = 0;
      assertThat(station.test("team").result())
          .isEqualTo(NotificationDeliveryAttempt.Result.DELIVERED);
      assertThat(station.notifications().getLast()).contains("This is a test of channel team");
    }
  }

  private static List<AuditRecord> failures(MonitoringHarness station) {
    return station.audit.find(AuditQuery.latest(10)).stream()
        .filter(record -> record.entry().verb().equals("message.deliver"))
        .toList();
  }

  @Test
  void silenceSuppressesNotification() throws IOException, InterruptedException {
    try (var station = station(TOLD)) {
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 85 * HostFixture.GIB;
      station.hosts.add(host);
      AlertStore.view(station.database)
          .add(
              new Silence(
                  "s",
                  List.of(LabelMatcher.parse("object=vg0/thin")),
                  station.now,
                  station.now.plusSeconds(3600),
                  "ann",
                  "known"));
      station.polls(5);
      assertThat(station.notifications()).isEmpty();
      assertThat(AlertStore.view(station.database).removeSilence("s")).isTrue();
      station.poll();
      assertThat(station.notifications()).hasSize(1);
    }
  }

  @Test
  void prometheusScrapesCollectedMetrics() throws IOException, InterruptedException {
    var port = freePort();
    try (var station = station("")) {
      station.configuration =
          ConfigurationFixtures.by(
              "hosts: [{name: db1, kind: lvm}]\nmetrics: {port: %d}\n".formatted(port));
      station.hosts.add(HostFixture.host("db1").with(HostFixture.thin("data")));
      station.audit.append(
          AuditEntry.of("policy:p", "schedule", "snapshot.create", AuditResult.DONE, "x")
              .withSystem("db1")
              .withCommands(
                  List.of(new ExecutedCommand(List.of("lvcreate"), 0, Duration.ofSeconds(2))),
                  Duration.ofSeconds(2),
                  Optional.empty()));
      station.poll();
      assertThat(get(port, "GET", "/metrics").body())
          .as("a counter that was never seen at 0 does not rise")
          .contains("lumeo_trim_reclaimed_bytes_total{host=\"db1\"} 0.0");
      station.audit.append(
          AuditEntry.of("trim:weekly", "schedule", "volume.trim", AuditResult.DONE, "as configured")
              .withSystem("db1")
              .withChanges(new TreeMap<>(), new TreeMap<>(Map.of("reclaimedBytes", "1048576"))));
      station.poll();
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
      station.configuration = ConfigurationFixtures.by("metrics: {port: 0}\n");
      station.perform();
      assertThatThrownBy(() -> get(port, "GET", "/health")).isInstanceOf(IOException.class);
      try (var taken = new ServerSocket(port, 1, java.net.InetAddress.getLoopbackAddress())) {
        station.configuration =
            ConfigurationFixtures.by("metrics: {port: %d}\n".formatted(taken.getLocalPort()));
        assertThatThrownBy(() -> station.duty("metrics").perform(station.now))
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
