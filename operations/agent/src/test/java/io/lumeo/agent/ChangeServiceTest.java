package io.lumeo.agent;

import static io.lumeo.agent.AgentFixture.GIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.changes.ChangeRequest;
import io.lumeo.changes.ChangeService;
import io.lumeo.changes.InstrumentedCommandRunner;
import io.lumeo.changes.InterruptedPlanRecovery;
import io.lumeo.changes.JobActionResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.process.ProcessIdentity;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.ForwardingPlanRecovery;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.InMemoryStorageSystem.InjectedFault;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChangeServiceTest {
  private static final ChangeAuthor ANNA = ChangeAuthor.manual("uid:0", "anna", "local");

  @TempDir Path directory;
  private AgentFixture fixture;
  private InMemoryStorageSystem system;
  private String home;

  @BeforeEach
  void open() throws IOException {
    fixture = new AgentFixture(directory);
    system = new InMemoryStorageSystem("host", fixture.time).group("vg0", 100 * GIB);
    system.thinPool("vg0", "thin", 50 * GIB, GIB);
    home = system.thinVolume("thin", "home", 10 * GIB);
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  private AuditIntent intent() {
    return AuditIntent.scheduled("policy:daily", "snapshot.create", "host", home);
  }

  private Change snapshot(String name) {
    return new Change.CreateSnapshot(home, name, null, false, true, new TreeSet<>());
  }

  private JobActionResult attempt(Change change) throws IOException {
    return attempt(system, change);
  }

  private JobActionResult attempt(StorageSystem on, Change change) throws IOException {
    return fixture.changes().attempt(on, intent(), change, "as scheduled", ProgressMonitor.none());
  }

  private List<String> lines() {
    return fixture.records().stream().map(ChangeServiceTest::line).toList();
  }

  private static String line(AuditRecord one) {
    return one.entry().verb() + " " + one.entry().result().label();
  }

  @Test
  void aChangeHasALineBeforeItAndOneAfterItWithTheSameHash() throws IOException {
    assertThat(attempt(snapshot("one")).isSuccess()).isTrue();

    assertThat(lines()).containsExactly("begin.snapshot.create done", "snapshot.create done");
    var hashes = fixture.records().stream().map(one -> one.entry().decision()).distinct().toList();
    assertThat(hashes).hasSize(1).first().asString().hasSize(64);
    assertThat(fixture.records())
        .allMatch(one -> one.entry().actor().equals("policy:daily"))
        .allMatch(one -> one.entry().targets().equals(List.of(home)))
        .allMatch(one -> one.entry().message().startsWith("host: as scheduled"));
    assertThat(fixture.recorder().open("host")).isEmpty();
  }

  @Test
  void ruleRejectionIsAuditedWithoutCallingSystem() throws IOException {
    var refused = fixture.changes().refuse(intent(), "the pool is too full for it");

    assertThat(refused).isEqualTo(new JobActionResult.Refused("the pool is too full for it"));
    assertThat(lines()).containsExactly("snapshot.create refused");
    assertThat(system.applied()).isEmpty();
  }

  @Test
  void aGuardOfTheSystemIsARefusalAndNotAFailure() throws IOException {
    attempt(snapshot("one"));

    assertThat(attempt(snapshot("one"))).isInstanceOf(JobActionResult.Refused.class);
    assertThat(lines()).last().isEqualTo("snapshot.create refused");
  }

  @Test
  void alreadyAppliedChangeSucceedsAsNoOp() throws IOException {

    assertThat(attempt(new Change.GrowFileSystem(home)))
        .isInstanceOfSatisfying(
            JobActionResult.Done.class,
            done -> assertThat(done.outcome().result()).isEqualTo(PlanOutcome.Result.UNCHANGED));
    assertThat(lines()).containsExactly("snapshot.create done");
    assertThat(system.applied()).isEmpty();
  }

  @Test
  void dryRunReturnsPlanAndChangesNothing() throws IOException {
    var dry = fixture.changes().dryRun(true);

    var would =
        dry.attempt(system, intent(), snapshot("one"), "as scheduled", ProgressMonitor.none());
    var refused = dry.refuse(intent(), "no");
    var impossible =
        dry.attempt(
            system, intent(), new Change.Trash(home, Duration.ZERO), "try", ProgressMonitor.none());

    assertThat(dry.isDry()).isTrue();
    assertThat(would.message()).isEqualTo("would take the thin snapshot one");
    assertThat(would.isSuccess()).isTrue();
    assertThat(refused.isSuccess()).isFalse();
    assertThat(impossible.message()).isEqualTo("home was not made by Lumeo");
    assertThat(lines()).containsOnly("snapshot.create dry-run").hasSize(3);
    assertThat(system.applied()).isEmpty();
  }

  @Test
  void aPersonsChangeIsRecordedUnderItsOwnVerbWithTheVolumesItTouched() throws Exception {
    var made = fixture.changes().change(system, ANNA, snapshot("one")).volumes().getFirst();
    fixture.changes().change(new ChangeRequest(system, ANNA, _ -> new Change.Rename(made, "two")));

    assertThat(lines())
        .containsExactly(
            "begin.snapshot.create done",
            "snapshot.create done",
            "begin.snapshot.rename done",
            "snapshot.rename done");
    var entry = fixture.records("snapshot.create").getFirst().entry();
    assertThat(entry.targets()).containsExactly(home, made);
    assertThat(entry.objectName()).contains("home@one");
    assertThat(entry.system()).isEqualTo("host");
    assertThat(entry.reason()).startsWith("requested by anna: take the thin snapshot one");
  }

  @Test
  void concurrentVolumeExtensionsBothApply() throws Exception {
    var others =
        new ArrayList<>(
            List.of(new Change.ExtendVolume(home, 11 * GIB, Change.FileSystemResize.LEAVE)));
    ChangeRequest.ChangeFactory oneMore =
        seen -> {
          if (!others.isEmpty()) {
            fixture.changes().change(system, ANNA, others.removeFirst());
          }
          long bytes = seen.volume(home).orElseThrow().sizeBytes() + GIB;
          return new Change.ExtendVolume(home, bytes, Change.FileSystemResize.LEAVE);
        };

    fixture.changes().change(new ChangeRequest(system, ANNA, oneMore));

    assertThat(system.inventory().volume(home).orElseThrow().sizeBytes()).isEqualTo(12 * GIB);
  }

  @Test
  void deletingAndExtendingMayUseTheReserveOfAFullDisk() {
    Predicate<Change> mayUseReserve =
        change ->
            AuditLog.mayUseReserve(AuditIntent.of(ANNA, "host", change, Optional.empty()).verb());

    assertThat(
            List.<Change>of(
                new Change.Trash(home, Duration.ZERO),
                new Change.Purge(home),
                new Change.Trim(home),
                new Change.ExtendVolume(home, GIB, Change.FileSystemResize.GROW),
                new Change.GrowFileSystem(home),
                new Change.ExtendSnapshotStore(home, GIB),
                new Change.ExtendPoolData("pool", GIB),
                new Change.ExtendPoolMetadata("pool", GIB),
                new Change.AddDevices("pool", List.of("/dev/spare"))))
        .allMatch(mayUseReserve);
    assertThat(List.of(snapshot("one"), new Change.RestoreFromTrash(home)))
        .noneMatch(mayUseReserve);
  }

  @Test
  void everyAppliedPlanIsAnnouncedAlsoWithoutARecord() throws Exception {
    var changes = new ChangeService(fixture.time);
    var heard = new ArrayList<Change>();
    changes.subscribe((plan, _) -> heard.add(plan.change()));

    changes.change(system, ANNA, snapshot("one"));
    changes
        .recordedIn(fixture.recorder())
        .attempt(system, intent(), snapshot("two"), "as scheduled", ProgressMonitor.none());
    changes.change(system, ANNA, new Change.GrowFileSystem(home));
    changes.dryRun(true).change(new ChangeRequest(system, ANNA, snapshot("three")));

    assertThat(heard).containsExactly(snapshot("one"), snapshot("two"));
    assertThat(lines()).hasSize(2);
  }

  @Test
  void dryRunAndRejectedChangeDoNotOpenAuditLog() throws Exception {
    ChangeService.RecorderSource never =
        () -> {
          throw new AssertionError("the record was opened");
        };
    var changes = new ChangeService(fixture.time).recordedIn(never);

    var would = changes.dryRun(true).change(new ChangeRequest(system, ANNA, snapshot("one")));

    assertThat(would.outcome()).isEmpty();
    assertThat(would.view().steps()).hasSize(1);
    assertThatThrownBy(() -> changes.change(system, ANNA, new Change.Trash(home, Duration.ZERO)))
        .isInstanceOf(StorageException.Refused.class);
  }

  @Test
  void confirmedPlanIsNotReplaced() throws Exception {
    var sequence = system.plan(snapshot("one")).sequence();
    for (var request :
        List.of(
            new ChangeRequest(moving(1), ANNA, snapshot("one")).atSequence(sequence),
            new ChangeRequest(system, ANNA, snapshot("one")).atSequence(sequence),
            new ChangeRequest(moving(1), ANNA, snapshot("one")).confirmedBy(_ -> true))) {
      assertThatThrownBy(() -> fixture.changes().change(request))
          .isInstanceOf(StorageException.StalePlan.class);
    }
    assertThat(system.applied()).isEmpty();
  }

  @Test
  void aPoolThatMovesInBetweenIsPlannedForAgain() throws IOException {
    assertThat(attempt(moving(1), snapshot("one")).isSuccess()).isTrue();

    assertThat(lines())
        .containsExactly(
            "begin.snapshot.create done",
            "snapshot.create failed",
            "begin.snapshot.create done",
            "snapshot.create done");
  }

  @Test
  void aPoolThatAlwaysMovesIsGivenUp() throws IOException {
    assertThat(attempt(moving(100), snapshot("one")))
        .isInstanceOfSatisfying(
            JobActionResult.Failed.class, failed -> assertThat(failed.uncertain()).isFalse());
    assertThat(fixture.results("snapshot.create")).containsOnly(AuditResult.FAILED).hasSize(3);
  }

  /// Returns a system whose volume group changes just before each of the first `times` plans is
  /// applied.
  private StorageSystem moving(int times) {
    var left = new int[] {times};
    return (StorageSystem)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {StorageSystem.class},
            (_, method, arguments) -> {
              if (method.getName().equals("apply") && left[0]-- > 0) {
                system.touch("vg0");
              }
              try {
                return method.invoke(system, arguments);
              } catch (java.lang.reflect.InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  @Test
  void whateverADriverThrowsIsRecorded() throws IOException {
    for (var mishap :
        EnumSet.complementOf(EnumSet.of(InjectedFault.CRASHES, InjectedFault.CRASHES_AFTERWARDS))) {
      system.unreliable(new Random(1), 1, EnumSet.of(mishap));
      assertThat(attempt(snapshot("s-" + mishap)).isSuccess()).isFalse();
      system.reliable();
    }
    assertThat(lines()).noneMatch(line -> line.startsWith("begin"));
    assertThat(fixture.results("snapshot.create")).containsOnly(AuditResult.FAILED);
  }

  @Test
  void aChangeThatFailsAfterItWasBegunHasBothLinesAndIsInDoubt() throws IOException {
    for (var mishap :
        List.of(
            InjectedFault.HANGS,
            InjectedFault.HANGS_AFTERWARDS,
            InjectedFault.ANSWERS_GARBAGE,
            InjectedFault.IS_UNDONE)) {
      var doubts = new ArrayList<Boolean>();
      fixture.changes().subscribe((_, isInDoubt) -> doubts.add(isInDoubt));
      var result = attempt(failingToApply(mishap), snapshot("s-" + mishap));
      assertThat(result.isSuccess()).isFalse();
      assertThat(doubts).as(mishap.name()).containsExactly(mishap != InjectedFault.IS_UNDONE);
    }
    assertThat(lines()).filteredOn(line -> line.startsWith("begin")).hasSize(4);
    assertThat(fixture.results("snapshot.create"))
        .containsExactly(
            AuditResult.PARTIAL, AuditResult.PARTIAL, AuditResult.PARTIAL, AuditResult.FAILED);
    assertThat(fixture.recorder().open("host")).isEmpty();
  }

  /// Returns a system that injects a fault whenever it applies a plan.
  private StorageSystem failingToApply(InjectedFault mishap) {
    return (StorageSystem)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {StorageSystem.class},
            (_, method, arguments) -> {
              if (method.getName().equals("apply")) {
                system.unreliable(new Random(1), 1, EnumSet.of(mishap));
              }
              try {
                return method.invoke(system, arguments);
              } catch (java.lang.reflect.InvocationTargetException e) {
                throw e.getCause();
              } finally {
                system.reliable();
              }
            });
  }

  @Test
  void nothingIsDoneThatCannotBeRecorded() throws IOException {
    fixture.close();

    assertThatThrownBy(() -> attempt(snapshot("one"))).isInstanceOf(IOException.class);
    assertThat(system.applied()).isEmpty();
    fixture = new AgentFixture(directory);
    assertThat(fixture.recorder().open("host")).isEmpty();
  }

  @Test
  void aCrashInBetweenLeavesALineThatIsClosedAtTheNextStart() throws Exception {
    var crashing = failingToApply(InjectedFault.CRASHES_AFTERWARDS);
    assertThatThrownBy(() -> attempt(crashing, snapshot("one")))
        .isInstanceOf(InMemoryStorageSystem.Crash.class);
    assertThat(lines()).containsExactly("begin.snapshot.create done");

    fixture.restart();
    assertThat(settle()).isTrue();

    assertThat(lines()).containsExactly("begin.snapshot.create done", "snapshot.create partial");
    assertThat(fixture.records().getLast().entry().reason()).contains("outcome unknown");
    assertThat(fixture.recorder().open("host")).isEmpty();
  }

  @Test
  void abandonedInspectionIsClosedAtNextStart() throws Exception {
    var intent = AuditIntent.scheduled("uid:0", "snapshot.verify", "host", "uuid");
    fixture.recorder().beginRead(intent, "uuid", "looking into it");
    assertThat(settle()).isTrue();
    assertThat(lines()).containsExactly("begin.snapshot.verify done");

    fixture.restart();
    assertThat(settle()).isTrue();

    assertThat(lines()).containsExactly("begin.snapshot.verify done", "snapshot.verify failed");
    assertThat(fixture.recorder().open("host")).isEmpty();
  }

  @Test
  void aCrashBeforeAnythingWasDoneIsClosedAsThat() throws Exception {
    var crashing = failingToApply(InjectedFault.CRASHES);
    assertThatThrownBy(() -> attempt(crashing, snapshot("one")))
        .isInstanceOf(InMemoryStorageSystem.Crash.class);

    fixture.restart();
    assertThat(settle()).isTrue();

    assertThat(lines()).containsExactly("begin.snapshot.create done", "snapshot.create failed");
    assertThat(system.recovery().unfinishedPlans()).isEmpty();
    assertThat(system.applied()).isEmpty();
  }

  @Test
  void aHalfDonePlanOfAnotherProgramIsFinishedAndRecorded() throws Exception {
    system.thickVolume("vg0", "data", 10 * GIB);
    var data = system.inventory().volume("vg0/data").orElseThrow().uuid();
    var plan = system.plan(new Change.ExtendVolume(data, 20 * GIB, Change.FileSystemResize.GROW));
    system.unreliable(new Random(1), 1, EnumSet.of(InjectedFault.HALF));
    assertThatThrownBy(() -> system.apply(plan, ProgressMonitor.none()))
        .isInstanceOf(StorageException.PartiallyApplied.class);
    system.reliable();

    assertThat(settle()).isTrue();

    assertThat(lines()).containsExactly("begin.plan.finish done", "plan.finish done");
    var grown = system.inventory().volume(data).orElseThrow();
    assertThat(grown.fileSystem().usage().sizeBytes()).isEqualTo(grown.sizeBytes());
    assertThat(settle()).isTrue();
    assertThat(fixture.problems().of("host")).isEmpty();
  }

  @Test
  void unfinishedPlanIsAProblemUntilRecovered() throws Exception {
    var crashing = failingToApply(InjectedFault.HANGS);
    attempt(crashing, snapshot("one"));

    var unwilling =
        new ForwardingStorageSystem(system) {
          @Override
          public PlanRecovery recovery() {
            return new ForwardingPlanRecovery(system) {
              @Override
              public PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress)
                  throws StorageException {
                throw new StorageException.Busy("somebody else is at it");
              }
            };
          }
        };
    assertThat(recovery(unwilling).recover()).isFalse();
    assertThat(fixture.problems().of("host"))
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.code()).isEqualTo(ProblemCode.PLAN_UNFINISHED);
          assertThat(problem.detail()).contains("take the thin snapshot one");
        });

    assertThat(settle()).isTrue();
    assertThat(fixture.problems().of("host")).isEmpty();
    assertThat(fixture.isIntact()).isTrue();
  }

  /// The agent leaves a manual change alone while the process that started it is alive.
  @Test
  void pendingChangeOfAnotherProcessIsSkippedUntilItExits() throws Exception {
    var plan = system.plan(snapshot("one"));
    fixture.recorder().begin(intent(), plan, "by hand");
    holds(ProcessIdentity.of(ProcessHandle.current().parent().orElseThrow().pid()));
    assertThat(recovery(system).isNeeded()).isFalse();
    assertThat(settle()).isTrue();
    assertThat(fixture.recorder().open("host")).hasSize(1);

    // A later process reuses the PID.
    holds(new ProcessIdentity(ProcessHandle.current().parent().orElseThrow().pid(), 1));
    assertThat(recovery(system).isNeeded()).isTrue();
    assertThat(settle()).isTrue();
    assertThat(recovery(system).isNeeded()).isFalse();
    assertThat(fixture.recorder().elsewhere()).isEmpty();
    assertThat(lines()).containsExactly("begin.snapshot.create done", "snapshot.create failed");
  }

  /// A process identity must not change when the clock is set.
  @Test
  void aProcessIsKnownByTheKernelsTicksAndNotByTheTimeOfDay() throws Exception {
    var stat = Files.readString(Path.of("/proc/self/stat"));
    var ticks = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[19];
    assertThat(ProcessIdentity.self().startTicks()).isPositive().isEqualTo(Long.parseLong(ticks));
    assertThat(ProcessIdentity.self().isOtherLiveProcess()).isFalse();
    assertThat(ProcessIdentity.of(Long.MAX_VALUE).startTicks()).isZero();
  }

  /// The scan reports the plan as unfinished, but the plan completes before the scan returns.
  @Test
  void planFinishingDuringHostScanIsNotAbandoned() throws Exception {

    var begun = new ArrayBlockingQueue<Plan>(1);
    var seen = new CountDownLatch(1);
    var slow =
        new ForwardingStorageSystem(system) {
          @Override
          public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
            begun.add(plan);
            await().until(() -> seen.getCount() == 0);
            return super.apply(plan, progress);
          }
        };
    var working =
        Thread.ofVirtual()
            .start(() -> {
              try {
                attempt(slow, snapshot("one"));
              } catch (IOException e) {
                throw new AssertionError(e);
              }
            });
    var plan = begun.take();
    var looking =
        new ForwardingStorageSystem(system) {
          @Override
          public PlanRecovery recovery() {
            return new ForwardingPlanRecovery(system) {
              @Override
              public List<UnfinishedPlan> unfinishedPlans() {
                seen.countDown();
                await().until(() -> !working.isAlive());
                return List.of(new UnfinishedPlan(plan, fixture.time.instant(), 0));
              }

              @Override
              public List<UnfinishedPlan> unfinishedPlans(Inventory inventory) {
                return unfinishedPlans();
              }
            };
          }
        };
    var recovery = fixture.state().planRecovery(AgentFixture.host(looking));

    assertThat(recovery.recover()).isTrue();
    assertThat(lines()).containsExactly("begin.snapshot.create done", "snapshot.create done");
  }

  private void holds(ProcessIdentity holder) {
    fixture
        .state()
        .database()
        .write(handle ->
            handle.execute(
                "UPDATE ledger_holder SET process = ?, started = ?",
                holder.id(),
                holder.startTicks()));
  }

  private boolean settle() throws Exception {
    return recovery(system).recover();
  }

  private InterruptedPlanRecovery recovery(StorageSystem with) {
    return fixture.state().planRecovery(AgentFixture.host(with));
  }

  @Test
  void theRecordHoldsTheCommandsThatWereReallyRun() throws Exception {
    var commands =
        new InstrumentedCommandRunner(
            ScriptedCommandRunner.answering(command ->
                command.program().equals("memory")
                    ? ScriptedCommandRunner.failure(5, "no")
                    : ScriptedCommandRunner.success("")),
            fixture.time);
    var running =
        (StorageSystem)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {StorageSystem.class},
                (_, method, arguments) -> {
                  if (method.getName().equals("apply")) {
                    commands.run(HostCommand.of("lvm", "fullreport"));
                    commands.run(
                        HostCommand.of(((Plan) arguments[0]).steps().getFirst().arguments()));
                  }
                  return method.invoke(system, arguments);
                });
    commands.run(HostCommand.of("memory", "nobody listens"));
    attempt(running, snapshot("one"));

    assertThat(fixture.records("snapshot.create").getFirst().entry().executed())
        .singleElement()
        .satisfies(executed -> {
          assertThat(executed.argv()).containsExactly("memory", "take the thin snapshot one");
          assertThat(executed.exit()).isEqualTo(5);
        });
    assertThat(commands.host()).isEqualTo("scripted");
  }
}
