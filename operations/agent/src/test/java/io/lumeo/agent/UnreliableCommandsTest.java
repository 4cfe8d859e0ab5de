package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.problem.ProblemCode;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Seeded fault injection on a simulated host, with the real driver, journal, audit log and run
/// history: commands fail, hang, are killed or return garbage, or the agent is killed.
///
/// Afterwards every change was audited first, no lock or inspection clone remains, no hook is
/// outstanding, every partly grown volume is reported, and every run has ended.
@Execution(ExecutionMode.CONCURRENT)
@Slow
class UnreliableCommandsTest {
  /// The number of faults injected per host.
  private static final int RUNS = 50;

  private static final String RULES =
      """
      policies:
        - id: hourly
          volumes:
            - name: home
            - name: mail
          together: true
          schedule: 0 * * * *
          before:
            - command: [/bin/touch, /run/frozen]
          after:
            - command: [/bin/rm, -f, /run/frozen]
          verification:
            schedule: 20 * * * *
          retention:
            last: 2
            daily: 0
            weekly: 0
            monthly: 0
        - id: classic
          volumes:
            - name: archive
          schedule: 0 * * * *
          snapshot:
            kind: classic
            store: 20%
            perOrigin: 4
          retention:
            last: 2
            daily: 0
            weekly: 0
            monthly: 0
      trim:
        - name: often
          volumes:
            - name: home
          schedule: 40 * * * *
      growth:
        - name: pools
          pool: vg/*
          threshold: 80%
          step: 20%
          maximum: 3GiB
          reserve: 80%
          spareDevices: [/dev/spare]
        - name: data
          volume: vg/data
          fileSystem: grow
          threshold: 50%
          step: 40MiB
          maximum: 3GiB
          coolDown: 30m
      """;

  /// One host and the successive agents that manage it.
  private static final class Simulation implements AutoCloseable {
    private final Path directory;
    private final AgentFixture fixture;
    private final SimulatedHost host = new SimulatedHost();
    private final List<List<String>> unrecorded = new ArrayList<>();
    private final Random random;
    private HostWorkerHarness agent;
    private int kills;

    Simulation(Random random) throws IOException {
      this.random = random;
      directory = TmpfsTempDirFactory.create();
      fixture = new AgentFixture(directory);
      fixture.configure(RULES);
      host.thick("data", 50).with("ext4", "/srv");
      host.thick("archive", 50).with("xfs", "/archive");
      host.withBlankDevice("/dev/spare");
      host.pool("pool", 200);
      host.thin("home", "pool", 100).with("ext4", "/home");
      host.thin("mail", "pool", 100).with("xfs", "");
      host.beforeEachChange(arguments -> {
        // An inspection clone is covered by the audit records of its inspection.
        var isInspection = arguments.toString().contains("lumeo-verify-");
        if (!isInspection && fixture.recorder().open("host").isEmpty()) {
          unrecorded.add(arguments);
        }
      });
      agent = agent();
    }

    private HostWorkerHarness agent() {
      return new HostWorkerHarness(fixture, host, directory, random);
    }

    /// Runs a round, restarting the agent if it is killed.
    void round() throws IOException, InterruptedException {
      try {
        assertThat(agent.round())
            .allSatisfy(failed -> assertThat(failed).hasMessageNotContaining("null"));
      } catch (SimulatedHost.SimulatedCrash killed) {
        kills++;
        fixture.restart();
        agent = agent();
      }
    }

    @Override
    public void close() throws IOException {
      fixture.close();
      try (var files = Files.walk(directory)) {
        for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }

  /// Uses one host per seed and injects fifty command faults on each.
  @SeededTest(seeds = 1, nightly = 20)
  void whateverBefallsACommandNothingIsForgotten(Random random) throws Exception {
    try (var story = new Simulation(random)) {
      story.round();
      var problems = List.of(SimulatedHost.InjectedFault.values());
      for (var run = 0; run < RUNS; run++) {
        story.fixture.time.pass(Duration.ofMinutes(30 + random.nextInt(40)));
        story.host.fill("pool", random.nextBoolean() ? "85.00" : "40.00");
        story.host.inject(problems.get(random.nextInt(problems.size())), random.nextInt(40));
        story.round();
        checkHalfGrown(story);
      }
      story.host.heal();
      story.host.fill("pool", "40.00");
      for (var round = 0; round < 3; round++) {
        story.fixture.time.pass(Duration.ofHours(1));
        story.round();
      }
      assertThat(story.unrecorded).as("changed without a record").isEmpty();
      checkRecord(story);
      checkRuns(story, "hourly");
      checkRuns(story, "classic");
      assertThat(story.host.hasFile("/run/frozen")).as("somebody still waits").isFalse();
      assertThat(story.host.shape()).contains("/dev/spare").doesNotContain("lumeo-verify-");
      assertThat(story.fixture.results("snapshot.verify")).contains(AuditResult.DONE);
      assertThat(story.fixture.results("volume.trim")).contains(AuditResult.DONE);
      assertThat(story.host.isHalfGrown()).isFalse();
      assertThat(story.fixture.results("grow.file-system")).contains(AuditResult.DONE);
      assertThat(story.fixture.results("snapshot.create")).contains(AuditResult.DONE);
    }
  }

  /// A partial extension must be reported or still open in the audit log, which the next agent
  /// checks first.
  private static void checkHalfGrown(Simulation story) {
    if (story.host.isHalfGrown()) {
      assertThat(
              !story.fixture.recorder().open("host").isEmpty()
                  || !story.fixture.problems().of("host").isEmpty())
          .isTrue();
    }
  }

  private static void checkRecord(Simulation story) throws IOException {
    var records = story.fixture.records();
    var unended = new HashSet<>(hashes(records, true));
    unended.removeAll(hashes(records, false));
    // A hook's audit record is closed when its process exits, and a simulated kill ends no process.
    assertThat(unended)
        .allMatch(hash -> hash.startsWith("process-"))
        .hasSizeLessThanOrEqualTo(story.kills);
    assertThat(story.fixture.recorder().open("host")).isEmpty();
    assertThat(story.fixture.problems().of("host"))
        .noneMatch(problem -> problem.code() == ProblemCode.PLAN_UNFINISHED);
    assertThat(story.fixture.isIntact()).isTrue();
  }

  private static Set<String> hashes(List<AuditRecord> records, boolean begun) {
    return records.stream()
        .filter(one -> one.entry().isIntent() == begun)
        .map(one -> one.entry().decision())
        .filter(hash -> !hash.isEmpty())
        .collect(Collectors.toSet());
  }

  /// Each hour has a run or a counted skip. The last runs created their snapshots, which shows that
  /// no lock leaked.
  private static void checkRuns(Simulation story, String policy) {
    var hourly = RecurringHostJob.snapshot(policy);
    var runs = story.fixture.runs();
    var first = runs.firstSeen(hourly, "host").orElseThrow();
    var hours =
        ChronoUnit.HOURS.between(
            first.truncatedTo(ChronoUnit.HOURS),
            story.fixture.time.instant().truncatedTo(ChronoUnit.HOURS));
    assertThat(runs.latest(hourly, "host", 100).size() + runs.skipped(hourly, "host"))
        .isEqualTo(hours);
    assertThat(runs.inProgress("host")).isEmpty();
    assertThat(runs.last(hourly, "host").orElseThrow())
        .satisfies(run -> assertThat(run.succeeded()).as(run.toString()).isTrue());
  }
}
