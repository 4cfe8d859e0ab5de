package io.lumeo.lvm.execution;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.PartiallyApplied;
import io.lumeo.block.StorageException.TimedOut;
import io.lumeo.block.StorageException.Unavailable;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.inventory.LvmStateReader;
import io.lumeo.lvm.plan.LvmPlanStep;
import io.lumeo.lvm.plan.PlanStepCondition;
import io.lumeo.lvm.plan.RollbackPlanner;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.VolumeGroupRow;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanStepRunner;
import io.lumeo.storage.plan.SizeDiff;
import io.lumeo.storage.plan.StepFailedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// Runs the steps of one plan as commands on a host. Each step is verified against the host's
/// state, which takes precedence over the exit status. After a timeout the result is unknown. Not
/// thread-safe.
public final class LvmStepRunner implements PlanStepRunner<LvmPlanStep> {
  /// How long to wait for a volume to be closed: probes by an agent or `blkid` open each volume
  /// briefly.
  public static final Duration CLOSE_WAIT = Duration.ofSeconds(3);

  public static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final CommandRunner commands;
  private final LvmStateReader reader;
  private final ExecutablePlan<LvmPlanStep> draft;
  private final LvmHostState before;
  private final List<String> output = new ArrayList<>();
  private LvmHostState now;

  /// Whether LVM's report is unchanged by this plan since the last read.
  private boolean fresh = true;

  /// Whether no step has run since the last read.
  private boolean newest = true;

  /// Whether a command reported an error although its postcondition holds.
  private boolean sawError;

  /// @param before the initial host state, read while holding the volume group's lock
  public LvmStepRunner(
      CommandRunner commands,
      LvmStateReader reader,
      ExecutablePlan<LvmPlanStep> draft,
      LvmHostState before) {
    this.commands = commands;
    this.reader = reader;
    this.draft = draft;
    this.before = before;
    this.now = before;
  }

  /// Rereads only the state that this plan's conditions need.
  @Override
  public void refresh() throws StorageException {
    look(draft.steps().stream().map(LvmPlanStep::postcondition).toList());
  }

  /// Reads what these conditions need: LVM's report and the contents of some volumes.
  private void look(List<PlanStepCondition> conditions) throws StorageException {
    var volumes = volumesToProbe(conditions);
    boolean contentsOnly = fresh && !volumes.isEmpty() && volumes.size() == conditions.size();
    now = contentsOnly ? reader.withContents(now, volumes) : reader.refresh(before, volumes);
    var since = volumesToProbe(conditions);
    if (!volumes.containsAll(since)) {
      now = reader.withContents(now, since); // just created by this plan
    }
    fresh = true;
    newest = true;
  }

  private Set<String> volumesToProbe(List<PlanStepCondition> conditions) {
    var volumes = new HashSet<String>();
    conditions.forEach(condition -> condition.volumeToProbe(now.report()).ifPresent(volumes::add));
    return volumes;
  }

  /// The state after the plan; empty if a step has run since the last read.
  public Optional<LvmHostState> finalState() {
    return fresh ? Optional.of(now) : Optional.empty();
  }

  @Override
  public boolean isRerunOnResume(LvmPlanStep step) {
    return step.isAlwaysRerun();
  }

  @Override
  public boolean isReversible(LvmPlanStep step) {
    return !step.undo().isEmpty();
  }

  @Override
  public boolean needsNoUndo(LvmPlanStep step) {
    return step.harmless();
  }

  /// A started file system growth must be finished, even as the plan's only step.
  @Override
  public boolean mustComplete(LvmPlanStep step) {
    return step.growsContent();
  }

  @Override
  public Optional<String> backup(LvmPlanStep step) {
    return step.backup();
  }

  @Override
  public boolean isDone(LvmPlanStep step) {
    return !step.isAlwaysRerun() && step.postcondition().holds(now);
  }

  @Override
  public boolean hasVisibleEffect(LvmPlanStep step) {
    return step.postcondition() instanceof PlanStepCondition.Created made
        ? made.find(now).isPresent()
        : isDone(step);
  }

  @Override
  public boolean isObsolete() {
    return !draft.volumes().isEmpty()
        && draft.volumes().stream().allMatch(v -> now.report().volume(v).isEmpty())
        && createdVolumes().isEmpty();
  }

  /// A destructive step is checked against fresh state, even if only a backup has run since the
  /// last read.
  @Override
  public Optional<String> blockingReason(LvmPlanStep step) throws StorageException {
    boolean upToDate =
        (step.isDestructive() ? newest : fresh)
            && now.contents().keySet().containsAll(volumesToProbe(step.preconditions()));
    if (!step.preconditions().isEmpty() && !upToDate) {
      look(step.preconditions());
    }
    var failing = firstUnmetPrecondition(step);
    var waiting = new RetryWindow(CLOSE_WAIT, POLL_INTERVAL);
    while (failing.orElse(null) instanceof PlanStepCondition.NotInUse
        && waiting.awaitNextAttempt()) {
      look(step.preconditions());
      failing = firstUnmetPrecondition(step);
    }
    return failing.map(condition -> "precondition no longer holds: " + condition.description());
  }

  private Optional<PlanStepCondition> firstUnmetPrecondition(LvmPlanStep step) {
    return step.preconditions().stream().filter(condition -> !condition.holds(now)).findFirst();
  }

  @Override
  public void run(LvmPlanStep step, ProgressMonitor progress)
      throws StepFailedException, StorageException {
    if (step.isPreparation()) {
      return;
    }
    fresh = fresh && (step.harmless() || mustComplete(step));
    newest = false;
    Optional<CommandResult> result;
    try {
      var first = commands.run(command(step, progress));
      boolean again = step.harmless() && !isSuccess(step, first) && prepare(step);
      result = Optional.of(again ? commands.run(command(step, progress)) : first);
    } catch (HostCommandException.NotStarted e) {
      throw new StepFailedException(
          new CommandFailed("cannot %s: %s".formatted(step.title(), e.getMessage()), e));
    } catch (HostCommandException e) {
      result = resolveUnknownResult(step, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new Cancelled(
          "%s was interrupted while trying to %s; the plan is unfinished"
              .formatted(planLabel(), step.title()));
    }
    if (result.isPresent()) {
      check(step, result.get());
    }
  }

  private static boolean isSuccess(LvmPlanStep step, CommandResult result) {
    return step.successCodes().contains(result.exitCode());
  }

  /// Runs the skipped preparation that precedes a step.
  ///
  /// @return whether there was one
  private boolean prepare(LvmPlanStep failed)
      throws HostCommandException, InterruptedException, StepFailedException {
    int index = draft.steps().indexOf(failed);
    if (index == 0 || !draft.steps().get(index - 1).isPreparation()) {
      return false;
    }
    var step = draft.steps().get(index - 1);
    var result = commands.run(HostCommand.of(step.arguments()).withTimeout(step.deadline()));
    if (!isSuccess(step, result)) {
      throw new StepFailedException(failure(step, result));
    }
    return true;
  }

  /// Repeatable steps may be cut short.
  private static HostCommand command(LvmPlanStep step, ProgressMonitor progress) {
    var deadline =
        step.postcondition() instanceof PlanStepCondition.CommandSucceeded
            ? progress.timeLimit(step.deadline())
            : step.deadline();
    var command = HostCommand.of(step.arguments()).withTimeout(deadline);
    return step.input().isEmpty() ? command : command.withInput(step.input());
  }

  /// A command that timed out or was cut off may have succeeded.
  private Optional<CommandResult> resolveUnknownResult(
      LvmPlanStep step, HostCommandException failure) throws StorageException {
    var text =
        "%s tried to %s, but the result is unknown: %s; the plan is unfinished"
            .formatted(planLabel(), step.title(), failure.getMessage());
    if (failure instanceof HostCommandException.TimedOut && !step.isAlwaysRerun()) {
      refresh();
      if (isDone(step)) {
        return Optional.empty();
      }
    }
    throw failure instanceof HostCommandException.Unreachable
        ? new Unavailable(text, failure)
        : new TimedOut(text);
  }

  private void check(LvmPlanStep step, CommandResult result)
      throws StepFailedException, StorageException {
    boolean succeeded = isSuccess(step, result);
    if (step.postcondition() instanceof PlanStepCondition.CommandSucceeded) {
      if (!succeeded) {
        throw new StepFailedException(failure(step, result));
      }
      // Skips echoed input, and backups, whose file is reported.
      if (step.input().isEmpty() && backup(step).isEmpty()) {
        result
            .stdout()
            .lines()
            .map(HumanFormat::sanitize)
            .filter(l -> !l.isBlank())
            .forEach(output::add);
      }
      return;
    }
    look(List.of(step.postcondition()));
    boolean satisfied = step.postcondition().holds(now);
    if (!succeeded && (!satisfied || step.postcondition() instanceof PlanStepCondition.Created)) {
      throw new StepFailedException(failure(step, result));
    }
    sawError |= !succeeded;
    if (!satisfied) {
      throw new StepFailedException(
          new CommandFailed(
              "%s reported success, but the postcondition (%s) does not hold; %s"
                  .formatted(
                      step.arguments().getFirst().equals("lvm")
                          ? step.arguments().get(1)
                          : step.arguments().getFirst(),
                      step.postcondition().description(),
                      result.errorLine().isEmpty()
                          ? "check the host"
                          : "output: " + HumanFormat.sanitize(result.errorLine()))));
    }
  }

  private StorageException failure(LvmPlanStep step, CommandResult result) {
    long extentBytes =
        now.report()
            .group(draft.plan().pool())
            .map(group -> group.group().extentBytes())
            .orElse(0L);
    return LvmErrorClassifier.failure(
        result.stderr(), step.title(), result.errorLine(), extentBytes);
  }

  @Override
  public void rollBack(LvmPlanStep step) throws StorageException {
    fresh = false;
    var undo = HostCommand.of(step.undo()).withTimeout(step.deadline());
    var result = new HostCommandRunner(commands).run(undo);
    if (step.postcondition() instanceof PlanStepCondition.Created made
        && made.kind() == PlanStepCondition.CreatedVolumeKind.CLASSIC_SNAPSHOT) {
      removeLeftoverRealDevice();
    }
    refresh();
    if (hasVisibleEffect(step)) {
      throw new PartiallyApplied(
          ("%s is partially applied, and rolling back a step (%s) failed: %s; the plan can"
                  + " still be finished")
              .formatted(
                  planLabel(),
                  step.postcondition().description(),
                  HumanFormat.sanitize(result.errorLine())),
          new HostCommandRunner(commands).toFailure(undo, result));
    }
  }

  /// If a frozen file system kept the origin from being suspended, LVM leaves its `-real` device
  /// behind, which blocks deactivating the group. The kernel removes none that is in use.
  private void removeLeftoverRealDevice() throws StorageException {
    var origin = now.report().volume(draft.plan().change().subject());
    if (origin.isPresent()) {
      var device = origin.get().deviceMapperPath().replace("/dev/mapper/", "") + "-real";
      new HostCommandRunner(commands).run(HostCommand.of("dmsetup", "remove", device));
    }
  }

  @Override
  public Optional<String> checkForDamage() throws StorageException {
    if (draft.steps().stream().noneMatch(step -> step.isDestructive() && !step.harmless())) {
      return Optional.empty();
    }
    return rejectedTransaction().or(this::failedMerge);
  }

  private Optional<String> failedMerge() {
    for (var step : draft.steps()) {
      if (step.postcondition() instanceof PlanStepCondition.Merging merge && hasFailed(merge)) {
        return Optional.of(
            ("the merge of %s failed, and its origin may be unreadable; keep all its"
                    + " snapshots, check the kernel log and run: %s")
                .formatted(merge.name(), RemedyAction.DIAGNOSE.of().command()));
      }
    }
    return Optional.empty();
  }

  /// LVM hides the snapshot whether its merge waits or has failed.
  private boolean hasFailed(PlanStepCondition.Merging merge) {
    var uuid = draft.plan().change().subject();
    var origin = now.report().volume(uuid).orElse(null);
    boolean wasActive = before.report().volume(uuid).filter(LogicalVolumeRow::active).isPresent();
    if (origin == null || origin.mergeFailed() || (wasActive && !origin.active())) {
      return true;
    }
    return now.report()
        .volume(merge.group(), merge.name())
        .filter(snapshot ->
            snapshot.mergeFailed()
                || snapshot.snapshotInvalid()
                || (sawError && !origin.open().isYes()))
        .isPresent();
  }

  /// LVM's report shows a thin volume as removed even if its pool has rejected the deletion.
  private Optional<String> rejectedTransaction() throws StorageException {
    var pools =
        draft.volumes().stream()
            .flatMap(uuid -> before.report().volume(uuid).stream())
            .map(LogicalVolumeRow::poolUuid)
            .distinct()
            .toList();
    for (var pool : pools) {
      // The kernel status in `now` is from before the plan, so a mismatch there only means a
      // change.
      if (!before.hasTransactionMismatch(pool)
          && now.hasTransactionMismatch(pool)
          && reader.readOutline().hasTransactionMismatch(pool)) {
        return now.report()
            .volume(pool)
            .map(row ->
                ("thin pool %s has rejected a change that LVM has recorded, so the pool's"
                        + " and LVM's transaction ids differ; keep the pool's volumes active and"
                        + " run: %s")
                    .formatted(row.fullName(), RemedyAction.DIAGNOSE.of().command()));
      }
    }
    return Optional.empty();
  }

  @Override
  public Collection<String> createdVolumes() {
    var made = new ArrayList<String>();
    for (var step : draft.steps()) {
      if (step.postcondition() instanceof PlanStepCondition.Created condition) {
        condition.find(now).ifPresent(volume -> made.add(volume.uuid()));
      }
    }
    return made;
  }

  /// The observed change in the group's free space, and the commands' output.
  @Override
  public List<String> effects() {
    var effects = new ArrayList<String>();
    var then = before.report().group(draft.plan().pool());
    var since = now.report().group(draft.plan().pool());
    if (then.isPresent() && since.isPresent()) {
      difference(then.get().group(), since.get().group()).ifPresent(effects::add);
    }
    effects.addAll(output);
    return effects;
  }

  @Override
  public SizeDiff difference() {
    return SizeDiff.between(sizes(before), sizes(now));
  }

  private SortedMap<String, Long> sizes(LvmHostState state) {
    var sizes = new TreeMap<String, Long>();
    state
        .report()
        .group(draft.plan().pool())
        .ifPresent(group -> {
          sizes.put(SizeDiff.SEQUENCE, group.group().sequence());
          for (var volume : group.volumes()) {
            if (!volume.hidden()) {
              sizes.put(volume.uuid(), volume.sizeBytes());
            }
            if (volume.metadataBytes() > 0) {
              sizes.put(volume.uuid() + " metadata", volume.metadataBytes());
            }
          }
        });
    return sizes;
  }

  private static Optional<String> difference(VolumeGroupRow then, VolumeGroupRow since) {
    long free = since.freeExtents() - then.freeExtents();
    return free == 0
        ? Optional.empty()
        : Optional.of(
            "%s: %d extents (%s) %s than before"
                .formatted(
                    since.name(),
                    Math.abs(free),
                    HumanFormat.bytes(Math.abs(free) * since.extentBytes()),
                    free < 0 ? "less free" : "more free"));
  }

  @Override
  public List<String> pending() {
    var waiting = new ArrayList<String>();
    for (var step : draft.steps()) {
      if (step.postcondition() instanceof PlanStepCondition.Merging(var group, var name)) {
        // LVM hides a snapshot whose merge waits for the origin.
        now.report()
            .volume(group, name)
            .filter(LogicalVolumeRow::hidden)
            .map(snapshot ->
                RollbackPlanner.pendingMergeMessage(snapshot.group() + "/" + snapshot.origin())
                    .text())
            .ifPresent(waiting::add);
      }
    }
    return waiting;
  }

  private String planLabel() {
    return "plan " + draft.plan().id();
  }
}
