package io.lumeo.agent;

import static io.lumeo.agent.AgentFixture.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.runs.AutoExtendRun;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.SnapshotScheduler;
import io.lumeo.audit.AuditRecord;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeRecorder;
import io.lumeo.changes.InterruptedPlanRecovery;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.InMemoryStorageSystem.InjectedFault;
import io.lumeo.testing.ScriptedCommandRunner;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Seeded fault injection: host operations fail, hang, stop halfway or return garbage, and the
/// agent crashes. Afterwards every change is audited and closed, every partly grown volume is
/// reported, and no policy has stopped.
@Execution(ExecutionMode.CONCURRENT)
class UnreliableHostTest {
  private static final String RULES =
      """
      policies:
        - id: hourly
          volumes:
            - name: home
            - name: mail
          together: true
          schedule: 0 * * * *
          retention:
            last: 2
            daily: 0
            weekly: 0
            monthly: 0
      growth:
        - name: pools
          pool: vg0/*
          threshold: 80%
          step: 20%
          maximum: 40GiB
        - name: raw
          volume: vg0/raw
          fileSystem: grow
          threshold: 80%
          step: 20%
          maximum: 40GiB
      """;

  /// One host and the successive agents that manage it.
  private static final class Simulation implements AutoCloseable {
    private final Path directory;
    private final AgentFixture fixture;
    private final InMemoryStorageSystem system;
    private final List<String> written;
    private final List<ResolvedPolicy> policies;
    private boolean isInDoubt;
    private InterruptedPlanRecovery recovery;
    private SnapshotScheduler protection;
    private AutoExtendRun growth;

    Simulation() throws IOException {
      directory = TmpfsTempDirFactory.create();
      fixture = new AgentFixture(directory);
      policies = fixture.configure(RULES).policies().stream().map(ResolvedPolicy::of).toList();
      system = new InMemoryStorageSystem("host", fixture.time).group("vg0", 100 * GIB);
      system.thinPool("vg0", "thin", 20 * GIB, GIB);
      written =
          List.of(
              system.thinVolume("thin", "home", 20 * GIB),
              system.thinVolume("thin", "mail", 20 * GIB),
              system.thickVolume("vg0", "raw", 10 * GIB));
      start();
    }

    private void start() {
      var host =
          AgentFixture.host(
              system, ScriptedCommandRunner.answering(_ -> ScriptedCommandRunner.success("")));
      var changes = fixture.changes();
      isInDoubt = true;
      changes.subscribe((_, doubt) -> isInDoubt |= doubt);
      recovery = fixture.state().planRecovery(host);
      protection = new SnapshotScheduler(fixture.on(host));
      growth = new AutoExtendRun(fixture.on(host));
    }

    /// Runs one round of each agent loop in sequence, restarting after a crash.
    void round() throws IOException, InterruptedException {
      try {
        if (isInDoubt) {
          isInDoubt = false;
          if (!recovery.recover()) {
            isInDoubt = true;
          }
        }
        var inventory = system.inventory();
        growth.run(inventory);
        protection.round(policies);
      } catch (StorageException | IllegalStateException failed) {
        // Continue with the next round, as the agent does. The outcome of recovery is unknown.
        isInDoubt = true;
      } catch (InMemoryStorageSystem.Crash crash) {
        fixture.restart();
        start();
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

  @SeededTest(seeds = 100, nightly = 1000)
  void nothingIsForgottenWhateverGoesWrong(Random random) throws Exception {
    try (var story = new Simulation()) {
      story.round();
      story.system.unreliable(random, 0.15, EnumSet.allOf(InjectedFault.class));
      for (var round = 0; round < 6; round++) {
        story.fixture.time.pass(Duration.ofMinutes(20 + random.nextInt(40)));
        story.system.write(story.written.get(random.nextInt(3)), random.nextInt(4) * GIB);
        story.round();
        checkHalfGrown(story);
      }
      story.system.reliable();
      for (var round = 0; round < 2; round++) {
        story.fixture.time.pass(Duration.ofHours(1));
        story.round();
      }
      checkRecord(story);
      checkNothingIsOpen(story);
      checkSnapshots(story);
    }
  }

  @Test
  void anIncompleteGroupIsDeletedAndCreatedAgainAfterACrash() throws Exception {
    try (var story = new Simulation()) {
      story.round();
      story.fixture.time.pass(Duration.ofHours(1));
      var afterFirstSnapshot =
          new Random(0) {
            @Override
            public double nextDouble() {
              return story.system.applied().isEmpty() ? 1 : 0;
            }
          };
      story.system.unreliable(afterFirstSnapshot, 1, EnumSet.of(InjectedFault.CRASHES));
      story.round();
      story.system.reliable();
      story.round();

      assertThat(story.system.applied()).anyMatch(plan -> plan.change() instanceof Change.Delete);
      checkRecord(story);
      checkNothingIsOpen(story);
      checkSnapshots(story);
    }
  }

  /// Every applied change has an intent record and, eventually, a result record.
  private static void checkRecord(Simulation story) throws IOException {
    var records = story.fixture.records();
    var begun = hashes(records, true);
    var ended = hashes(records, false);
    for (var plan : story.system.applied()) {
      assertThat(begun).contains(ChangeRecorder.hash(plan));
    }
    assertThat(ended).containsAll(begun);
    assertThat(story.fixture.isIntact()).isTrue();
  }

  private static Set<String> hashes(List<AuditRecord> records, boolean begun) {
    return records.stream()
        .filter(one -> one.entry().isIntent() == begun)
        .map(one -> one.entry().decision())
        .filter(hash -> !hash.isEmpty())
        .collect(Collectors.toSet());
  }

  private static void checkNothingIsOpen(Simulation story) throws StorageException {
    assertThat(story.fixture.recorder().open("host")).isEmpty();
    assertThat(story.system.recovery().unfinishedPlans()).isEmpty();
    assertThat(story.fixture.runs().inProgress("host")).isEmpty();
    assertThat(story.fixture.problems().of("host"))
        .noneMatch(problem -> problem.code() == ProblemCode.PLAN_UNFINISHED);
    var raw = find(story, "raw");
    assertThat(Objects.requireNonNull(raw.fileSystem()).usage().sizeBytes())
        .isEqualTo(raw.sizeBytes());
  }

  private static Volume find(Simulation story, String name) throws StorageException {
    return story.system.inventory().volume("vg0/" + name).orElseThrow();
  }

  /// A volume larger than its file system must be reported by the next round.
  private static void checkHalfGrown(Simulation story) {
    var raw =
        story.system.contents().volumes().stream()
            .filter(volume -> volume.name().equals("raw"))
            .findFirst()
            .orElseThrow();
    var isHalf =
        Objects.requireNonNull(Objects.requireNonNull(raw.fileSystem()).usage()).sizeBytes()
            < raw.sizeBytes();
    if (isHalf) {
      assertThat(story.isInDoubt || !story.fixture.problems().of("host").isEmpty()).isTrue();
    }
  }

  /// No run is duplicated, snapshot groups are complete, and the policy keeps running.
  private static void checkSnapshots(Simulation story) throws StorageException {
    var made = createdAndNotRolledBack(story.system.applied());
    var hourly = RecurringHostJob.snapshot("hourly");
    for (var run : story.fixture.runs().latest(hourly, "host", Integer.MAX_VALUE)) {
      if (run.succeeded()) {
        var key = new PolicyRunKey("hourly", run.scheduledAt());
        assertThat(made).contains(key.snapshotName("home"), key.snapshotName("mail"));
      }
    }
    assertThat(story.system.inventory().volumes())
        .anyMatch(volume -> volume.isSnapshot() && !isInTrash(volume));
    assertThat(story.fixture.runs().last(hourly, "host").orElseThrow().succeeded()).isTrue();
  }

  /// Returns the names of the created snapshots. A snapshot is recreated only after its incomplete
  /// group was rolled back. Rollback deletes immediately, whereas retention uses the trash.
  private static Set<String> createdAndNotRolledBack(List<Plan> applied) {
    var made = new HashSet<String>();
    for (var plan : applied) {
      switch (plan.change()) {
        case Change.CreateSnapshot snapshot ->
            assertThat(made.add(snapshot.name())).as(snapshot.name()).isTrue();
        case Change.Delete(_, var fromTrash) when !fromTrash -> {
          var title = plan.steps().getFirst().title();
          assertThat(made.removeIf(title::contains)).as(title).isTrue();
        }
        default -> {}
      }
    }
    return made;
  }

  private static boolean isInTrash(Volume volume) {
    return volume.tags().stream().anyMatch(tag -> tag.startsWith("lumeo.trash"));
  }
}
