package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.StalePlan;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.execution.HungCommandDetector;
import io.lumeo.lvm.execution.LvmMetadataBackupPruner;
import io.lumeo.lvm.execution.LvmStepRunner;
import io.lumeo.lvm.inventory.DeviceNameResolver;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.inventory.LvmHostStateCache;
import io.lumeo.lvm.inventory.LvmStateReader;
import io.lumeo.lvm.plan.LvmNameValidator;
import io.lumeo.lvm.plan.LvmPlanContext;
import io.lumeo.lvm.plan.LvmPlanInputs;
import io.lumeo.lvm.plan.LvmPlanStep;
import io.lumeo.lvm.plan.LvmPlanner;
import io.lumeo.lvm.report.VolumeGroupRow;
import io.lumeo.lvm.transfer.MappingDeviceTracker;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanExecutor;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanJournal;
import io.lumeo.storage.plan.PlanJournalEntry;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.property.PropertyTable;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.random.RandomGenerator;

/// Plans and applies the changes of a host's LVM.
///
/// [LvmPlanner] decides, as a pure function of the host's state; [PlanExecutor] applies, step by
/// step, with a [PlanJournal] in the state directory. Thread-safe; changes to one group are
/// serialized, also across processes.
final class LvmChangeExecutor {
  private final String name;
  private final HungCommandDetector commands;
  private final HostCommandRunner host;
  private final LvmStateReader reader;
  private final LvmHostStateCache stateCache;
  private final LvmPlanInputReader inputs;
  private final LvmPlanner planner;
  private final PlanJournal<LvmPlanStep> journal;
  private final PoolLockManager locks;
  private final LvmMetadataBackupPruner backupPruner;
  private final InstantSource clock;
  private final RandomGenerator random;

  LvmChangeExecutor(
      String name,
      LvmHostTracker tracker,
      LvmDriverConfig rules,
      Path stateDirectory,
      PoolLockManager locks,
      InstantSource clock,
      RandomGenerator random) {
    this.name = name;
    this.commands = tracker.commands();
    this.host = tracker.host();
    this.reader = tracker.reader();
    this.stateCache = tracker.stateCache();
    this.inputs = new LvmPlanInputReader(tracker, rules);
    this.planner = new LvmPlanner(name, rules);
    this.journal =
        new PlanJournal<>(stateDirectory.resolve("plans").resolve(name), LvmPlanStep.class);
    this.locks = locks;
    this.backupPruner =
        new LvmMetadataBackupPruner(
            host, rules, stateDirectory.resolve("old-backups").resolve(name), clock);
    this.clock = clock;
    this.random = random;
  }

  PlanJournal<LvmPlanStep> journal() {
    return journal;
  }

  /// Plans a change against a given state, without contacting the host.
  Plan preview(LvmHostState state, Change change) throws StorageException {
    return planner.plan(state, LvmPlanInputs.NONE, change, newId()).plan();
  }

  Plan plan(Change change) throws StorageException {
    var named = withLvmDeviceNames(change);
    if (LvmPlanner.dependsOnSettings(change)) {
      reader.invalidateSettings();
    }
    return draft(named, newId(), readState(named)).plan();
  }

  /// Plans a change from recently cached state, if there is any. Cached state is safe: applying
  /// rereads it, and LVM itself refuses a volume in a pool above its threshold. A refusal or an
  /// empty plan is confirmed against fresh state.
  Plan planFromCachedState(Change change) throws StorageException {
    var state = stateCache.recent();
    if (state.isEmpty() || change.properties().has(PropertyTable.AUTO_EXTEND)) {
      return plan(change);
    }
    try {
      var wanted = LvmPlanner.volumesToProbe(change);
      var probed = wanted.isEmpty() ? state.get() : reader.withContents(state.get(), wanted);
      var plan = draft(withLvmDeviceNames(change), newId(), probed).plan();
      return plan.isEmpty() ? plan(change) : plan;
    } catch (StorageException.NotFound | Refused | StorageException.Busy possiblyStale) {
      return plan(change);
    }
  }

  /// The change with its new devices under LVM's names. Users give links such as `/dev/disk/by-id`,
  /// but the postcondition looks for the name that LVM reports.
  private Change withLvmDeviceNames(Change change) throws StorageException {
    if (!(change instanceof Change.AddDevices add)) {
      return change;
    }
    for (var device : add.devices()) {
      LvmNameValidator.checkDevice(device);
    }
    return new Change.AddDevices(add.pool(), DeviceNameResolver.read(host).resolve(add.devices()));
  }

  private LvmHostState readState(Change change) throws StorageException {
    return reader.read(LvmPlanner.volumesToProbe(change));
  }

  private ExecutablePlan<LvmPlanStep> draft(Change change, PlanId id, LvmHostState state)
      throws StorageException {
    return planner.plan(state, inputs.read(change, state), change, id);
  }

  PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    plan.checkBelongsTo(name);
    if (plan.isEmpty()) {
      return new PlanOutcome(
          plan.id(), PlanOutcome.Result.UNCHANGED, List.of(), List.of(), List.of());
    }
    commands.checkNotStuck();
    try (var _ = locks.isHeldByCurrentThread(lockedUuid(plan)) ? null : lock(plan)) {
      var state = readState(plan.change());
      var outcome = run(replan(plan, state), state, progress);
      return backupPruner.pruneAfter(outcome, group(plan, state));
    } finally {
      if (plan.change().properties().has(PropertyTable.AUTO_EXTEND)) {
        reader.invalidateSettings();
      }
    }
  }

  PoolLockManager.HeldLock lock(Plan plan) throws StorageException {
    var uuid = lockedUuid(plan);
    return locks.acquire(uuid, (uuid.equals(plan.pool()) ? "volume group " : "volume ") + uuid);
  }

  /// A trim takes hours and must not block its group's growth, so it locks only its volume.
  private static String lockedUuid(Plan plan) {
    return plan.change() instanceof Change.Trim(var volume) ? volume : plan.pool();
  }

  @FunctionalInterface
  interface ExecutionAction {
    PlanOutcome run(PlanExecutor<LvmPlanStep> execution) throws StorageException;
  }

  PlanOutcome runJournaled(
      PlanJournalEntry<LvmPlanStep> entry,
      LvmHostState state,
      ProgressMonitor progress,
      ExecutionAction action)
      throws StorageException {
    var steps = new LvmStepRunner(commands, reader, entry.draft(), state);
    var begun = stateCache.beginChange();
    try {
      return action.run(new PlanExecutor<>(steps, journal, progress, entry));
    } finally {
      stateCache.endChange(begun, steps.finalState());
    }
  }

  /// Replans against the current state, so guards and preconditions are rechecked and only an
  /// identical plan runs.
  private ExecutablePlan<LvmPlanStep> replan(Plan plan, LvmHostState state)
      throws StorageException {
    var group = group(plan, state);
    if (group.sequence() != plan.sequence()) {
      throw new StalePlan(
          ("volume group %s has changed: its metadata is at sequence %d, but the plan was"
                  + " created at sequence %d; plan again")
              .formatted(group.name(), group.sequence(), plan.sequence()));
    }
    var draft = draft(plan.change(), new PlanId(plan.id()), state);
    if (!draft.hasSameSteps(plan)) {
      throw new StalePlan("the host has changed and the plan is out of date; plan again");
    }
    return draft;
  }

  private static VolumeGroupRow group(Plan plan, LvmHostState state) throws NotFound {
    return state
        .report()
        .group(plan.pool())
        .orElseThrow(() -> new NotFound("the plan's volume group no longer exists"))
        .group();
  }

  /// Activates or deactivates a volume. A volume that is in use stays active.
  void activate(MappingDeviceTracker.InactiveVolume volume, boolean active)
      throws StorageException {
    try (var _ = locks.acquire(volume.group(), "volume group " + volume.group())) {
      execute(new Change.Activate(volume.uuid(), active), ProgressMonitor.none());
    } catch (StorageException.Busy | NotFound inUseOrGone) {
      if (active) {
        throw inUseOrGone;
      }
    }
  }

  /// Plans and applies a change. The caller holds the lock of its group.
  PlanOutcome execute(Change change, ProgressMonitor progress) throws StorageException {
    var state = reader.readOutline();
    return run(draft(change, newId(), state), state, progress);
  }

  PlanOutcome run(ExecutablePlan<LvmPlanStep> draft, LvmHostState state, ProgressMonitor progress)
      throws StorageException {
    return runJournaled(
        PlanJournalEntry.begin(draft, clock.instant()), state, progress, PlanExecutor::run);
  }

  PlanId newId() {
    return PlanId.generate(clock.instant(), random);
  }

  /// Reads the current state of a volume and its group.
  LvmPlanContext context(String volume, PlanId id) throws StorageException {
    return context(reader.readOutline(), volume, id);
  }

  LvmPlanContext context(LvmHostState state, String volume, PlanId id) throws StorageException {
    return planner.context(state, LvmPlanInputs.NONE, volume, id);
  }
}
