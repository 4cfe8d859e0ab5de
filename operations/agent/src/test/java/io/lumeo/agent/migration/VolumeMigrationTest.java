package io.lumeo.agent.migration;

import static io.lumeo.agent.AgentFixture.GIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.SequentialReplicator;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.changes.ChangeService;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.CommandHook;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.copies.VerificationDepth;
import io.lumeo.storage.ForwardingDataAccess;
import io.lumeo.storage.ForwardingPlanRecovery;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Verifies that a migration preserves all writes despite failures at any step.
class VolumeMigrationTest {
  private static final long MIB = 1L << 20;
  private static final String POLICY =
      """
        - {name: far, kind: lvm, ssh: far}
      policies:
        - id: move-home-abc123
          volumes: [{host: host, pool: vg0, name: home}]
          schedule: "@hourly"
          retention: {last: 2, daily: 0, weekly: 0, monthly: 0}
          copies: [{to: far, retention: {last: 2, daily: 0, weekly: 0, monthly: 0}}]
          migration: {volume: '%s', name: home}
      """;

  @TempDir Path directory;

  private AgentFixture fixture;
  private Configuration configuration;
  private InMemoryStorageSystem near;
  private InMemoryStorageSystem far;
  private String home;
  private int stopExit;
  private int stops;
  private boolean isLastLookTaken;

  /// An event injected before a change to either system, after a given number of changes.
  private Event event = () -> {};

  private int untilEvent = -1;

  private final Map<String, Integer> asked = new TreeMap<>();

  private interface Event {
    void happen() throws StorageException;
  }

  private static final class Killed extends Error {
    private static final long serialVersionUID = 1;
  }

  @BeforeEach
  void begin() throws IOException {
    fixture = new AgentFixture(directory);
    newSystems();
  }

  @AfterEach
  void end() throws IOException {
    fixture.close();
  }

  private void newSystems() {
    near = system("host", "vg0");
    far = system("far", "vg1");
    home = near.thinVolume("thin", "home", GIB);
    near.setMounted(home, false);
    near.overwrite(home, new VolumeRange(0, 1 << 16));
    configuration = fixture.configure(POLICY.formatted(home));
  }

  private InMemoryStorageSystem system(String name, String group) {
    return new InMemoryStorageSystem(name, fixture.time)
        .group(group, 100 * GIB)
        .thinPool(group, "thin", 50 * GIB, GIB);
  }

  private StorageSystem eventful(InMemoryStorageSystem memory) {
    return new ForwardingStorageSystem(memory) {
      @Override
      public Inventory inventory() throws StorageException {
        asked.merge(name() + " inventory", 1, Integer::sum);
        return super.inventory();
      }

      @Override
      public Inventory basicInventory() throws StorageException {
        asked.merge(name() + " outline", 1, Integer::sum);
        return super.basicInventory();
      }

      @Override
      public VolumeDataAccess data() {
        return new ForwardingDataAccess(system) {
          @Override
          public Optional<String> recordedDigest(String volume, List<VolumeRange> ranges) {
            throw new AssertionError("a migration must read its copy back");
          }
        };
      }

      @Override
      public PlanRecovery recovery() {
        return new ForwardingPlanRecovery(system) {
          @Override
          public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
            return memory.recovery().unfinishedPlans(basicInventory()); // as on Ceph
          }

          @Override
          public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageException {
            return memory.recovery().unfinishedPlans(seen);
          }
        };
      }

      @Override
      public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
        asked.merge(name() + " change", 1, Integer::sum);
        fixture.time.pass(Duration.ofSeconds(1));
        if (untilEvent-- == 0) {
          event.happen();
        }
        return super.apply(plan, progress);
      }
    };
  }

  private VolumeMigration migration() {
    return VolumeMigration.allOf(configuration).getFirst();
  }

  private MigrationRun run() {
    var commands =
        ScriptedCommandRunner.answering(_ -> {
          stops++;
          near.overwrite(home, new VolumeRange(8 * MIB, MIB));
          near.setOpen(home, stopExit != 0);
          return stopExit == 0
              ? ScriptedCommandRunner.success("")
              : ScriptedCommandRunner.failure(stopExit, "no");
        });
    return new MigrationRun(
        migration(),
        fixture.on(AgentFixture.host(eventful(near), commands)),
        AgentFixture.host(eventful(far)),
        new ChangeService(fixture.time), // its audit records would dominate the test's run time
        ChangeAuthor.manual("uid:0", "anna", "local"));
  }

  private MigrationCutover.Result finish() throws Exception {
    return new MigrationCutover(run(), ProgressMonitor.none(), _ -> {})
        .finish(Optional.empty(), Duration.ZERO);
  }

  private static List<String> names(InMemoryStorageSystem system) {
    return system.contents().volumes().stream().map(Volume::name).toList();
  }

  private void assertMoved(MigrationCutover.Result finished) {
    assertThat(near.hasSameContent(home, far, finished.volume().uuid())).isTrue();
    assertThat(finished.volume()).matches(one -> one.active() && !one.readOnly());
    assertThat(names(far)).containsExactlyInAnyOrder("home", "home-first-abc123");
    assertThat(names(near)).containsExactlyInAnyOrder("home-moved-abc123", "home-last-abc123");
    assertThat(near.contents().volume(home).orElseThrow().active()).isFalse();
  }

  /// Finishes a new migration, injecting an event before the given change.
  ///
  /// @return empty if there are fewer changes
  private Optional<Optional<Throwable>> finishWith(int change, Event happening) {
    newSystems();
    event = happening;
    untilEvent = change;
    var thrown = catchThrowable(this::finish);
    var hasHappened = untilEvent < 0;
    untilEvent = -1;
    return hasHappened ? Optional.of(Optional.ofNullable(thrown)) : Optional.empty();
  }

  private boolean isKilledAt(int change) {
    return finishWith(
            change,
            () -> {
              throw new Killed();
            })
        .isPresent();
  }

  @Test
  void theHookStopsTheWriterAfterTheCopyHasCaughtUp() throws Exception {
    near.setOpen(home, true);
    var stop = Optional.of(new CommandHook(List.of("/bin/stop"), Duration.ofMinutes(1)));

    assertThatThrownBy(this::finish).hasMessageContaining("vg0/home is in use");
    assertThat(names(far)).isEmpty();
    stopExit = 3;
    assertThatThrownBy(() ->
            new MigrationCutover(run(), ProgressMonitor.none(), _ -> {})
                .finish(stop, Duration.ZERO))
        .hasMessageContaining("exited with status 3");
    stopExit = 0;
    near.overwrite(home, new VolumeRange(2 * MIB, 4 * MIB));
    var finished =
        new MigrationCutover(run(), ProgressMonitor.none(), _ -> {}).finish(stop, Duration.ZERO);

    assertMoved(finished);
    assertThat(finished.transferredBytes()).isEqualTo(MIB);
    assertThat(fixture.results("migration.finish"))
        .endsWith(AuditResult.DONE)
        .contains(AuditResult.FAILED);
  }

  /// The writer is paused for all of these calls, and on Ceph each starts several processes.
  @Test
  void finishSendsFewRequestsToEitherSystem() throws Exception {
    var _ = run().catchUp(ProgressMonitor.none());
    asked.clear();

    assertMoved(finish());

    assertThat(asked)
        .isEqualTo(
            Map.of("host outline", 10, "host change", 12, "far outline", 9, "far change", 9));
  }

  @Test
  void aFinishThatIsKilledAnywhereCanBeRunAgain() throws Exception {
    int change = 0;
    for (; isKilledAt(change); change++) {
      assertMoved(finish());
    }
    assertThat(change).isGreaterThan(12);
  }

  @Test
  void nothingIsTransferredAfterCommit() throws Exception {
    int tried = 0;
    for (int change = 0; isKilledAt(change); change++) {
      var arrived = far.contents().volume("vg1/home").map(Volume::uuid);
      if (arrived.isEmpty()) {
        continue;
      }
      var movedOn = new TreeSet<>(List.of("lumeo.departed=move-home-def456"));
      var fates =
          List.of(
              new Change.SetTags(arrived.get(), movedOn, new TreeSet<>()),
              new Change.Trash(arrived.get(), Duration.ZERO),
              new Change.Purge(arrived.get()));
      for (var fate : fates) {
        far.apply(far.plan(fate), ProgressMonitor.none());
        var before = List.of(near.applied(), far.applied());

        assertThatThrownBy(this::finish).hasMessageContaining("is not transferred again");

        assertThat(List.of(near.applied(), far.applied())).isEqualTo(before);
      }
      assertThat(run().cancel()).first().asString().endsWith("has since been moved or deleted");
      assertThat(names(near)).containsExactlyInAnyOrder("home-moved-abc123", "home-last-abc123");
      tried++;
    }
    assertThat(tried).isGreaterThan(3);
  }

  @Test
  void aFinishThatIsKilledTwiceDoesNotTakeItsDeletedDraftForACommit() throws Exception {
    int commit = 0;
    while (isKilledAt(commit + 1) && !names(far).contains("home")) {
      commit++;
    }
    for (int again = 0; again < 6; again++) {
      assertThat(isKilledAt(commit)).isTrue();
      assertThat(migration().isDeparting(near.contents())).isTrue();
      untilEvent = again;
      assertThatThrownBy(this::finish).isInstanceOf(Killed.class);

      assertMoved(finish());
    }
  }

  @Test
  void aFinishThatIsRunAgainDoesNotStopTheWriterAgain() throws Exception {
    assertThat(isKilledAt(2)).isTrue();
    var stop = Optional.of(new CommandHook(List.of("/bin/stop"), Duration.ofMinutes(1)));

    assertMoved(
        new MigrationCutover(run(), ProgressMonitor.none(), _ -> {}).finish(stop, Duration.ZERO));
    assertThat(stops).isZero();
  }

  @Test
  void anOldVolumeThatIsOnlyOpenAfterTheCommitIsNoReasonToDeleteTheNew() throws Exception {
    for (int change = 0; !names(far).contains("home"); change++) {
      assertThat(isKilledAt(change)).isTrue();
    }
    near.setOpen(home, true);
    assertThatThrownBy(this::finish)
        .hasMessage("vg0/home-moved-abc123 is in use; stop using it, then retry");

    near.setOpen(home, false);
    assertMoved(finish());
  }

  @Test
  void aFinishThatIsKilledAnywhereCanBeCancelled() throws Exception {
    for (int change = 0; isKilledAt(change); change++) {
      var hasMoved = names(far).contains("home");

      var left = run().cancel();

      if (hasMoved) {
        assertThat(left)
            .containsExactly(
                "it has moved to vg1/home on far", "vg0/home-moved-abc123 stays on host");
        assertThat(far.contents().volume("vg1/home").orElseThrow().active()).isTrue();
      } else {
        assertThat(left).isEmpty();
        assertThat(names(far)).isEmpty();
        assertThat(near.contents().volumes())
            .singleElement()
            .matches(one -> one.name().equals("home") && one.active());
      }
    }
  }

  /// The system does not report this writer.
  @Test
  void aWriteAtAnyMomentArrivesOrIsReported() throws Exception {
    int arrived = 0;
    int beforeCommit = 0;
    int afterCommit = 0;
    for (int change = 0; !isLastLookTaken; change++) {
      var thrown =
          finishWith(
                  change,
                  () -> {
                    isLastLookTaken = hasTakenLastLook();
                    near.overwrite(home, new VolumeRange(MIB, 1 << 16));
                  })
              .orElseThrow();
      var moved = far.contents().volume("vg1/home");
      if (isLastLookTaken) {
        assertThat(thrown).isEmpty();
      } else if (thrown.isEmpty()) {
        assertThat(near.hasSameContent(home, far, moved.orElseThrow().uuid())).isTrue();
        arrived++;
      } else if (moved.isEmpty()) {
        assertThat(thrown.get()).hasMessageContaining("was written to during");
        assertThat(names(near)).contains("home");
        assertMoved(finish());
        beforeCommit++;
      } else {
        assertThat(thrown.get())
            .hasMessageContaining("delete the new volume and migrate the old one again");
        far.overwrite(moved.get().uuid(), new VolumeRange(0, 1 << 16));
        assertThatThrownBy(this::finish)
            .hasMessageContaining("compare them before deleting either");
        afterCommit++;
      }
    }
    assertThat(List.of(arrived, beforeCommit, afterCommit)).doesNotContain(0);
  }

  /// Returns whether the cutover has taken its three snapshots, so that only cleanup remains.
  private boolean hasTakenLastLook() {
    return near.applied().stream()
            .filter(plan -> plan.change() instanceof Change.CreateSnapshot)
            .count()
        == 3;
  }

  @Test
  void failureUpToCommitReleasesSourceVolume() {
    Event cut =
        () -> {
          throw new StorageException.Unavailable("the line is down");
        };
    for (int change = 0; ; change++) {
      assertThat(finishWith(change, cut).orElseThrow().orElseThrow())
          .hasMessage("the line is down");
      if (names(far).contains("home")) {
        return;
      }
      assertThat(near.contents().volume("vg0/home").orElseThrow().active()).isTrue();
    }
  }

  @Test
  void unknownCommitOutcomeKeepsFenceAndIsReported() {
    int commit = 0;
    while (isKilledAt(commit + 1) && !names(far).contains("home")) {
      commit++;
    }
    Event cut =
        () -> {
          far.unreliable(
              new Random(1), 1, Set.of(InMemoryStorageSystem.InjectedFault.IS_NOT_REACHED));
          throw new StorageException.Unavailable("the line is down");
        };

    assertThat(finishWith(commit, cut).orElseThrow().orElseThrow())
        .hasMessageContaining("stays fenced");
    assertThat(names(near)).contains("home-moved-abc123");
  }

  @Test
  void aRenamedVolumeIsStillCopiedAndNotFinished() throws StorageException {
    near.apply(near.plan(new Change.Rename(home, "other")), ProgressMonitor.none());
    near.thinVolume("thin", "home", GIB);

    assertThat(ResolvedPolicy.of(migration().policy()).volumes("host", near.contents()))
        .extracting(Volume::uuid)
        .containsExactly(home);
    assertThatThrownBy(this::finish).hasMessageContaining("rename it back to home");
  }

  @Test
  void aClientThatSlipsInBeforeTheFenceIsSeen() {
    var thrown = finishWith(0, () -> near.setOpen(home, true));

    assertThat(thrown.orElseThrow().orElseThrow()).hasMessageContaining("is in use");
    assertThat(names(near)).containsExactly("home");
  }

  @Test
  void theAgentWaitsForAPersonAndResumesACopyThatHasOutlastedItsRetention() throws Exception {
    event =
        () -> {
          throw new Killed();
        };
    untilEvent = 3; // after the snapshot, the start of the copy and the hold
    assertThatThrownBy(() -> run().catchUp(ProgressMonitor.none())).isInstanceOf(Killed.class);
    var half = far.contents().volumes().getFirst().uuid();
    for (int hour = 0; hour < 3; hour++) {
      fixture.time.pass(Duration.ofHours(1));
      run().snapshot();
    }
    var agent =
        new SequentialReplicator(
            fixture.on(AgentFixture.host(near)), _ -> Optional.of(AgentFixture.host(far)));

    try (var locks = new MigrationLocks(configuration)) {
      assertThat(locks.add(MigrationLocks.ofCopying(migration()))).isTrue();
      agent.round();
      assertThat(lag()).isEqualTo(new MigrationLag(false, null, 1L << 16));
    }
    agent.round();

    assertThat(far.contents().volume(half))
        .get()
        .matches(one -> !VolumeTags.isIncompleteCopy(one.tags()));
    assertThat(lag().copiedUpTo()).isNotNull();
    assertThat(lag().pendingBytes()).isZero();
  }

  @Test
  void withoutTheTargetOnlyAVolumeThatIsNotFencedIsGivenUp() throws Exception {
    assertThat(isKilledAt(3)).isTrue();
    far.unreliable(new Random(1), 1, Set.of(InMemoryStorageSystem.InjectedFault.IS_NOT_REACHED));
    assertThatThrownBy(() -> run().cancel()).hasMessageContaining("may be in use on the target");

    near.apply(near.plan(new Change.Rename(home, "home")), ProgressMonitor.none());

    assertThat(run().cancel()).singleElement().asString().contains("prune-snapshots far:move-");
    assertThat(names(near)).containsExactly("home");
  }

  @Test
  void migratingBackIsIncrementalAndResumable() throws Exception {
    var moved = finish().volume();
    far.overwrite(moved.uuid(), new VolumeRange(MIB, MIB));
    var snapshot =
        run().snapshot(AgentFixture.host(far), far.contents(), moved, "later", new TreeSet<>());
    var pool = near.contents().pool("thin").orElseThrow().uuid();
    var request =
        new SnapshotCopyRequest(
            snapshot.uuid(), pool, "back", new TreeSet<>(), "back", VerificationDepth.DISKS);
    var copier =
        new SnapshotCopier(
            eventful(far), near, (on, change) -> on.apply(on.plan(change), ProgressMonitor.none()));
    event =
        () -> {
          throw new Killed();
        };
    untilEvent = 0;
    assertThatThrownBy(() -> copier.copy(request, ProgressMonitor.none()))
        .isInstanceOf(Killed.class);
    var half = near.contents().volume("vg0/back").orElseThrow().uuid();

    var copied = copier.copy(request, ProgressMonitor.none());

    assertThat(copied.volume()).isEqualTo(half);
    assertThat(copied.transferredBytes()).isEqualTo(MIB);
    assertThat(near.hasSameContent(half, far, moved.uuid())).isTrue();
  }

  private MigrationLag lag() throws StorageException {
    return MigrationLag.of(migration(), AgentFixture.host(near), AgentFixture.host(far));
  }
}
