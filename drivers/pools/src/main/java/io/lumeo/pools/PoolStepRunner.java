package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.PartiallyApplied;
import io.lumeo.block.StorageException.Unavailable;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanExecutor;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanJournal;
import io.lumeo.storage.plan.PlanJournalEntry;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PlanStepRunner;
import io.lumeo.storage.plan.SizeDiff;
import io.lumeo.storage.plan.StepFailedException;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// Runs the steps of one plan on a pool. If the pool does not respond, a step's outcome is unknown.
final class PoolStepRunner implements PlanStepRunner<PoolPlanStep> {
  private final PoolHandle pool;
  private final InstantSource clock;
  private final PlanId plan;
  private final Change change;
  private final List<String> messages = new ArrayList<>();
  private final PoolState before;
  private PoolState now;

  /// @param before the pool state before the plan
  PoolStepRunner(
      PoolHandle pool, InstantSource clock, PlanId plan, Change change, PoolState before) {
    this.change = change;
    this.pool = pool;
    this.clock = clock;
    this.plan = plan;
    this.before = before;
    this.now = before;
  }

  /// Returns the executor of a plan with several steps.
  ///
  /// @param state the current pool state
  static PlanExecutor<PoolPlanStep> executor(
      PoolHandle pool,
      PoolState state,
      InstantSource clock,
      PlanJournal<PoolPlanStep> journal,
      PlanJournalEntry<PoolPlanStep> entry,
      ProgressMonitor progress) {
    var steps =
        new PoolStepRunner(
            pool, clock, new PlanId(entry.id()), entry.draft().plan().change(), state);
    return new PlanExecutor<>(steps, journal, progress, entry);
  }

  /// Runs a single-step plan. The step is one atomic commit, so no journal is needed and the
  /// engine's result is trusted.
  PlanOutcome runSingle(ExecutablePlan<PoolPlanStep> prepared, ProgressMonitor progress)
      throws StorageException {
    var step = prepared.steps().getFirst();
    progress.report(step.title(), 0, 1);
    if (progress.isCancelled()) {
      throw new Cancelled("plan %s was stopped before it could %s".formatted(plan, step.title()));
    }
    try {
      perform(step, progress, "check the pool when it is reachable again");
    } catch (StepFailedException failed) {
      throw failed.failure();
    }
    refresh("read the pool state after applying the change");
    progress.report("done", 1, 1);
    var volumes = new TreeSet<>(prepared.volumes());
    volumes.addAll(createdVolumes());
    var effects = new ArrayList<>(prepared.plan().expected());
    effects.addAll(effects());
    return new PlanOutcome(
        plan.text(),
        PlanOutcome.Result.DONE,
        List.copyOf(volumes),
        effects,
        List.of(),
        null,
        difference());
  }

  @Override
  public void refresh() throws StorageException {
    refresh("read the pool state");
  }

  private void refresh(String action) throws StorageException {
    try {
      now = PoolState.read(pool, change, clock.instant());
    } catch (IOException e) {
      throw StorageException.withContext(action, e);
    }
  }

  @Override
  public boolean isRerunOnResume(PoolPlanStep step) {
    return step.action() instanceof PoolAction.Trim;
  }

  @Override
  public boolean isReversible(PoolPlanStep step) {
    return step.undo() != null;
  }

  @Override
  public boolean isDone(PoolPlanStep step) {
    return !isRerunOnResume(step) && PoolActionChecker.isDone(step.action(), now);
  }

  @Override
  public Optional<String> blockingReason(PoolPlanStep step) throws StorageException {
    refresh();
    return PoolActionChecker.blockingReason(step.action(), now);
  }

  @Override
  public void run(PoolPlanStep step, ProgressMonitor progress)
      throws StepFailedException, StorageException {
    perform(step, progress, "the plan is unfinished");
    refresh();
    if (!isRerunOnResume(step) && !isDone(step)) {
      throw new StepFailedException(
          new CommandFailed(
              ("the pool reported success, but the request to %s had no visible effect;"
                      + " check the pool")
                  .formatted(step.title())));
    }
  }

  /// @param advice appended to the error if the outcome is unknown
  private void perform(PoolPlanStep step, ProgressMonitor progress, String advice)
      throws StepFailedException, StorageException {
    try {
      long freed = pool.run(step.action(), now, engineProgress(step, progress));
      if (step.action() instanceof PoolAction.Trim trim) {
        messages.add("%s reclaimed from '%s'".formatted(HumanFormat.bytes(freed), trim.name()));
      }
    } catch (IOException e) {
      handleFailure(step, StorageException.withContext(step.title(), e), advice);
    }
  }

  private static io.lumeo.thin.PoolProgressMonitor engineProgress(
      PoolPlanStep step, ProgressMonitor progress) {
    return (done, total) -> {
      progress.report(step.title(), done, total);
      return !progress.isCancelled();
    };
  }

  /// A step that failed may still have been done, as when a reply was lost.
  private void handleFailure(PoolPlanStep step, StorageException failure, String advice)
      throws StepFailedException, StorageException {
    try {
      refresh();
    } catch (StorageException readFailure) {
      throw new Unavailable(
          "it is not known whether plan %s could %s: %s; %s"
              .formatted(plan, step.title(), failure.getMessage(), advice),
          failure);
    }
    // Busy means that nothing was done; any visible effect came from another client.
    if (failure instanceof StorageException.Busy || !isDone(step)) {
      throw new StepFailedException(failure);
    }
  }

  @Override
  public void rollBack(PoolPlanStep step) throws StorageException {
    var undo = step.undo();
    if (undo == null) {
      throw new AssertionError(
          "step '%s' of plan %s cannot be undone".formatted(step.title(), plan));
    }
    try {
      pool.run(undo, now, io.lumeo.thin.PoolProgressMonitor.NONE);
    } catch (IOException e) {
      throw new PartiallyApplied(
          "plan %s is partially applied: cannot undo the step to %s: %s; the plan can be resumed"
              .formatted(plan, step.title(), e.getMessage()),
          e);
    }
    refresh();
  }

  @Override
  public Collection<String> createdVolumes() {
    return now.selected().stream()
        .filter(one -> one.volume().tags().contains(VolumeTags.planTag(plan)))
        .map(IndexedVolume::uuid)
        .distinct()
        .toList();
  }

  /// The pool's actual, not planned, change in space, and the messages.
  @Override
  public List<String> effects() {
    var effects = new ArrayList<String>();
    long freed = now.pool().status().dataFreeBytes() - before.pool().status().dataFreeBytes();
    if (freed != 0) {
      effects.add(
          "the pool has %s %s than before"
              .formatted(
                  HumanFormat.bytes(Math.abs(freed)),
                  freed < 0 ? "less free space" : "more free space"));
    }
    effects.addAll(messages);
    return effects;
  }

  @Override
  public SizeDiff difference() {
    return SizeDiff.between(sizes(before), sizes(now));
  }

  private static SortedMap<String, Long> sizes(PoolState state) {
    var sizes = new TreeMap<String, Long>();
    var pool = state.pool();
    sizes.put(SizeDiff.SEQUENCE, pool.sequence());
    sizes.put(pool.uuid(), pool.status().dataTotalBytes());
    sizes.put(pool.uuid() + " metadata", pool.status().metadataTotalBytes());
    state.selected().forEach(one -> sizes.put(one.uuid(), one.volume().sizeBytes()));
    return sizes;
  }
}
