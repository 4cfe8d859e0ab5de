package io.lumeo.pools;

import static io.lumeo.pools.FaultInjectingPool.MIB;
import static io.lumeo.pools.FaultInjectingPool.tags;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.PartiallyApplied;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.Unavailable;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.pools.FaultInjectingPool.Fault;
import io.lumeo.pools.FaultInjectingPool.SimulatedCrash;
import io.lumeo.storage.Pool.AutoExtendRule;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanOutcome.Result;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.testing.RecordSamples;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Injects every fault (crash, rejection, lost response, unreachable server) at every change of
/// every plan. The pool must end in either its old or its planned state, and no plan may be lost. A
/// single-step plan leaves nothing to resume.
class PoolPlanFaultInjectionTest {
  @TempDir Path directory;

  private int pools;

  @FunctionalInterface
  interface ChangeFactory {
    Change in(FaultInjectingPool pool) throws StorageException;
  }

  /// A change of a pool with the volume `v`, its snapshot `s` and, in the trash, the volume `old`.
  record Scenario(String name, ChangeFactory wanted) {
    @Override
    public String toString() {
      return name;
    }
  }

  static List<Scenario> scenarios() {
    return List.of(
        new Scenario("create", pool -> new Change.CreateVolume(pool.pool(), "new", MIB, tags("t"))),
        new Scenario(
            "snapshot",
            pool -> new Change.CreateSnapshot(pool.uuid("v"), "new", null, true, true, tags("t"))),
        new Scenario("clone", pool -> new Change.CreateClone(pool.uuid("s"), "new", true, tags())),
        new Scenario(
            "extend",
            pool -> new Change.ExtendVolume(pool.uuid("v"), 4 * MIB, FileSystemResize.LEAVE)),
        new Scenario("extend data", pool -> new Change.ExtendPoolData(pool.pool(), 32 * MIB)),
        new Scenario(
            "extend metadata", pool -> new Change.ExtendPoolMetadata(pool.pool(), 4 * MIB)),
        new Scenario(
            "roll back",
            pool -> new Change.RollBack(pool.uuid("v"), pool.uuid("s"), true, "before")),
        new Scenario(
            "roll back and use up",
            pool -> new Change.RollBack(pool.uuid("v"), pool.uuid("s"), false, "before")),
        new Scenario(
            "when full",
            pool -> Change.SetProperties.of(pool.pool(), PropertyTable.ERROR_IF_NO_SPACE, false)),
        new Scenario(
            "discards",
            pool ->
                Change.SetProperties.of(
                    pool.pool(), PropertyTable.DISCARD, DiscardPolicy.NOPASSDOWN)),
        new Scenario(
            "extends itself",
            pool ->
                Change.SetProperties.of(
                    pool.pool(),
                    PropertyTable.AUTO_EXTEND,
                    AutoExtend.of(new AutoExtendRule(75, 25, true, 64 * MIB)))),
        new Scenario(
            "quota and limit",
            pool ->
                Change.SetProperties.ofVolume(
                    pool.uuid("v"),
                    PropertyValues.of(PropertyTable.QUOTA, 4 * MIB)
                        .with(PropertyTable.MAX_IOPS, 500L))),
        new Scenario("rename", pool -> new Change.Rename(pool.uuid("v"), "new")),
        new Scenario("tags", pool -> new Change.SetTags(pool.uuid("v"), tags("a", "b"), tags())),
        new Scenario("trash", pool -> new Change.Trash(pool.uuid("s"), Duration.ofDays(1))),
        new Scenario("restore", pool -> new Change.RestoreFromTrash(old(pool))),
        new Scenario("purge", pool -> new Change.Purge(old(pool))),
        new Scenario("delete", pool -> new Change.Delete(pool.uuid("s"))),
        new Scenario("shrink", pool -> new Change.ShrinkVolume(pool.uuid("v"), MIB / 2)),
        new Scenario("begin a copy", pool -> copy(pool, "new", null)),
        new Scenario(
            "begin a copy on another", pool -> copy(pool, "new", arrived(pool, "earlier"))),
        new Scenario(
            "complete a copy",
            pool -> {
              pool.apply(copy(pool, "new", null));
              return new Change.CompleteCopy(pool.uuid("new"));
            }));
  }

  static List<Scenario> scenariosOfSeveralSteps() {
    return scenarios().stream()
        .filter(one -> one.name().matches("roll back.*|complete.*"))
        .toList();
  }

  private static Change copy(FaultInjectingPool pool, String name, @Nullable String base) {
    return new Change.BeginCopy(
        pool.pool(), name, MIB, base, "snapshot", "volume", FaultInjectingPool.NOW, tags("t"));
  }

  /// A complete replicated snapshot.
  private static String arrived(FaultInjectingPool pool, String name) throws StorageException {
    pool.apply(copy(pool, name, null));
    pool.apply(new Change.CompleteCopy(pool.uuid(name)));
    return pool.uuid(name);
  }

  private static String old(FaultInjectingPool pool) throws StorageException {
    return pool.system.inventory().volumes().stream()
        .filter(volume -> VolumeTags.trashedNameIn(volume.tags()).isPresent())
        .findFirst()
        .orElseThrow()
        .uuid();
  }

  private FaultInjectingPool pool() throws IOException {
    var pool = new FaultInjectingPool(directory.resolve("pool" + pools++));
    pool.createManaged("v");
    pool.write("v", 1);
    pool.snapshot("v", "s");
    pool.write("v", 2);
    pool.apply(new Change.Trash(pool.createManaged("old"), Duration.ZERO));
    return pool;
  }

  /// All that a plan could change, without what tells one run from another.
  private static List<String> captureState(FaultInjectingPool pool, Plan plan) throws IOException {
    var seen = new ArrayList<String>();
    for (var volume : pool.volumes.list()) {
      var tags = new TreeSet<String>();
      volume.tags().stream()
          .filter(tag -> !tag.startsWith("lumeo.run="))
          .map(tag -> tag.replaceFirst("(?<=lumeo.origin=).*", "UUID"))
          .forEach(tags::add);
      seen.add(
          "%s %s %d of %s %s holds %d"
              .formatted(
                  volume.name().replace(new PlanId(plan.id()).shortId(), "PLAN"),
                  volume.kind(),
                  volume.sizeBytes(),
                  volume.origin(),
                  tags,
                  pool.read(volume.name())));
    }
    seen.sort(null);
    var status = pool.volumes.status();
    seen.add(
        "%d %d %s"
            .formatted(
                status.dataTotalBytes(),
                status.metadataTotalBytes(),
                pool.volumes.storedOptions()));
    return seen;
  }

  /// Returns the pool state after a run without faults.
  private List<String> afterwards(Scenario scenario) throws Exception {
    try (var pool = pool()) {
      var plan = pool.system.plan(scenario.wanted().in(pool));
      var before = captureState(pool, plan);
      assertThat(pool.apply(plan).result()).isEqualTo(Result.DONE);
      assertThat(pool.system.recovery().unfinishedPlans()).isEmpty();
      assertThat(captureState(pool, plan)).isNotEqualTo(before);
      return captureState(pool, plan);
    }
  }

  @FunctionalInterface
  private interface Trial {
    void run(FaultInjectingPool pool, Plan plan, List<String> before, List<String> after)
        throws Exception;
  }

  /// Runs a scenario once per change, injecting the fault at that change.
  private int atEveryChange(Scenario scenario, Fault fault, Trial trial) throws Exception {
    var after = afterwards(scenario);
    for (int change = 0; ; change++) {
      try (var pool = pool()) {
        var plan = pool.system.plan(scenario.wanted().in(pool));
        var before = captureState(pool, plan);
        pool.injectFaultAt(change, fault);
        if (change >= plan.steps().size()) {
          return change;
        }
        trial.run(pool, plan, before, after);
        assertThat(pool.faultWasInjected()).isTrue();
        assertThat(pool.another().recovery().unfinishedPlans()).isEmpty();
      }
    }
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  @Slow
  void aPlanWhoseProcessWasKilledIsFinishedOrUndone(Scenario scenario) throws Exception {
    for (var kill : List.of(Fault.DIES_BEFORE, Fault.DIES_AFTER)) {
      int tried =
          atEveryChange(
              scenario,
              kill,
              (pool, plan, before, after) -> {
                assertThatThrownBy(() -> pool.apply(plan)).isInstanceOf(SimulatedCrash.class);
                assertThat(captureState(pool, plan)).as("nobody cleans up").isNotNull();
                var restarted = pool.another();
                var left = restarted.recovery().unfinishedPlans();
                if (plan.steps().size() == 1) {
                  assertThat(captureState(pool, plan))
                      .isEqualTo(kill == Fault.DIES_AFTER ? after : before);
                  return;
                }
                assertThat(left).hasSize(1);
                assertThat(left.getFirst().plan()).isEqualTo(plan.withMessages(null));
                var outcome = restarted.recovery().resume(left.getFirst(), ProgressMonitor.none());
                assertThat(outcome.plan()).isEqualTo(plan.id());
                assertThat(captureState(pool, plan))
                    .isEqualTo(outcome.result() == Result.DONE ? after : before);
                assertThat(
                        restarted
                            .recovery()
                            .resume(left.getFirst(), ProgressMonitor.none())
                            .result())
                    .isEqualTo(Result.UNCHANGED);
              });
      assertThat(tried).isPositive();
    }
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  @Slow
  void rejectedPlanIsRolledBackOrResumable(Scenario scenario) throws Exception {
    atEveryChange(
        scenario,
        Fault.FAILS,
        (pool, plan, before, after) -> {
          assertThatThrownBy(() -> pool.apply(plan))
              .isInstanceOf(StorageException.class)
              .hasMessageContaining("not today");
          var left = pool.system.recovery().unfinishedPlans();
          if (left.isEmpty()) {
            assertThat(captureState(pool, plan)).isEqualTo(before);
          } else {
            pool.system.recovery().resume(left.getFirst(), ProgressMonitor.none());
            assertThat(captureState(pool, plan)).isEqualTo(after);
          }
        });
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  @Slow
  void changeWithLostResponseIsDetectedAsDone(Scenario scenario) throws Exception {
    atEveryChange(
        scenario,
        Fault.RESPONSE_LOST,
        (pool, plan, _, after) -> {
          assertThat(pool.apply(plan).result()).isEqualTo(Result.DONE);
          assertThat(captureState(pool, plan)).isEqualTo(after);
        });
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void aPlanWhoseServerWentAwayWaitsForIt(Scenario scenario) throws Exception {
    atEveryChange(
        scenario,
        Fault.SERVER_IS_GONE,
        (pool, plan, before, after) -> {
          assertThatThrownBy(() -> pool.apply(plan))
              .isInstanceOf(Unavailable.class)
              .hasMessageContaining("it is not known whether");
          if (plan.steps().size() == 1) {
            assertThat(captureState(pool, plan)).isEqualTo(before);
            pool.clearFault();
            return;
          }
          var left = pool.system.recovery().unfinishedPlans();
          assertThat(left).hasSize(1);
          assertThatThrownBy(
                  () -> pool.system.recovery().resume(left.getFirst(), ProgressMonitor.none()))
              .isInstanceOf(Unavailable.class);
          pool.clearFault();
          var outcome = pool.system.recovery().resume(left.getFirst(), ProgressMonitor.none());
          assertThat(captureState(pool, plan))
              .isEqualTo(outcome.result() == Result.DONE ? after : before);
        });
  }

  @ParameterizedTest
  @MethodSource("scenariosOfSeveralSteps")
  void interruptedPlanIsRolledBackIfReversible(Scenario scenario) throws Exception {
    atEveryChange(
        scenario,
        Fault.DIES_AFTER,
        (pool, plan, before, after) -> {
          assertThatThrownBy(() -> pool.apply(plan)).isInstanceOf(SimulatedCrash.class);
          var restarted = pool.another();
          var left = restarted.recovery().unfinishedPlans().getFirst();
          try {
            var outcome = restarted.recovery().undo(left, ProgressMonitor.none());
            assertThat(outcome.result()).isEqualTo(Result.UNDONE);
            assertThat(captureState(pool, plan)).isEqualTo(before);
          } catch (Refused nothingUndoesIt) {
            assertThat(nothingUndoesIt).hasMessageContaining("finish the plan");
            restarted.recovery().resume(left, ProgressMonitor.none());
            assertThat(captureState(pool, plan)).isEqualTo(after);
          }
        });
  }

  @Test
  void blockedPartialPlanIsRolledBack() throws Exception {
    try (var pool = pool()) {
      var plan =
          pool.system.plan(new Change.RollBack(pool.uuid("v"), pool.uuid("s"), true, "before"));
      pool.injectFaultAt(1, Fault.DIES_BEFORE);
      assertThatThrownBy(() -> pool.apply(plan)).isInstanceOf(SimulatedCrash.class);
      pool.volumes.delete("s", io.lumeo.thin.PoolProgressMonitor.NONE);
      var restarted = pool.another();
      var outcome =
          restarted
              .recovery()
              .resume(restarted.recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());
      assertThat(outcome.result()).isEqualTo(Result.UNDONE);
      assertThat(pool.has("before")).isFalse();
      assertThat(pool.read("v")).isEqualTo(2);
    }
  }

  @Test
  void renamedVolumeIsNotChanged() throws Exception {
    try (var pool = pool()) {
      var plan = pool.system.plan(new Change.RollBack(pool.uuid("v"), pool.uuid("s"), false, null));
      pool.injectFaultAt(1, Fault.DIES_BEFORE);
      assertThatThrownBy(() -> pool.apply(plan)).isInstanceOf(SimulatedCrash.class);
      pool.volumes.rename("s", "wanted");
      pool.createUnmanaged("s");
      var restarted = pool.another();
      assertThatThrownBy(() ->
              restarted
                  .recovery()
                  .resume(
                      restarted.recovery().unfinishedPlans().getFirst(), ProgressMonitor.none()))
          .hasMessageContaining("'s' was renamed to 'wanted'");
      assertThat(pool.has("s")).isTrue();
    }
  }

  @Test
  void rollbackIsNotAppliedTwice() throws Exception {
    try (var pool = pool()) {
      var plan = pool.system.plan(new Change.RollBack(pool.uuid("v"), pool.uuid("s"), false, null));
      pool.injectFaultAt(0, Fault.DIES_AFTER);
      assertThatThrownBy(() -> pool.apply(plan)).isInstanceOf(SimulatedCrash.class);
      pool.write("v", 9); // by a client, before anybody looks for unfinished plans
      var restarted = pool.another();
      var outcome =
          restarted
              .recovery()
              .resume(restarted.recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());
      assertThat(outcome.result()).isEqualTo(Result.DONE);
      assertThat(pool.read("v")).isEqualTo(9);
    }
  }

  @Test
  void irreversiblePlanIsReportedAsPartial() throws Exception {
    try (var pool = pool()) {
      var change = new Change.RollBack(pool.uuid("v"), pool.uuid("s"), false, null);
      var plan = pool.system.plan(change);
      pool.injectFaultAt(1, Fault.FAILS);
      assertThatThrownBy(() -> pool.apply(plan))
          .isInstanceOf(PartiallyApplied.class)
          .hasMessageContaining("is partially applied");
      assertThat(pool.system.recovery().unfinishedPlans().getFirst().stepsDone()).isEqualTo(1);
    }
  }

  @Test
  void aTrimThatWasCutIsNotRepeated() throws Exception {
    try (var pool = pool()) {
      var plan = pool.system.plan(new Change.Trim(pool.uuid("v")));
      pool.injectFaultAt(0, Fault.DIES_AFTER);
      assertThatThrownBy(() -> pool.apply(plan)).isInstanceOf(SimulatedCrash.class);
      assertThat(pool.another().recovery().unfinishedPlans()).isEmpty();
    }
  }

  @Test
  void everyActionIsReadAgainAsItWasWritten() throws Exception {
    RecordSamples.assertRoundTrip(PoolPlanStep.class);
  }
}
