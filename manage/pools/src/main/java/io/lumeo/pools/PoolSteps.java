package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.storage.Difference;
import io.lumeo.storage.Draft;
import io.lumeo.storage.Outcome;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.PlanId;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StepFailed;
import io.lumeo.storage.StepRunner;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Cancelled;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageFailure.Partial;
import io.lumeo.storage.StorageFailure.Unreachable;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// Runs the steps of one plan in a pool. If the pool does not answer, a step's outcome is unknown.
final class PoolSteps implements StepRunner<PoolStep> {
  /// More volumes than this are cheaper to list than to ask for one by one.
  private static final int MOST_ASKED_SINGLY = 16;

  private final VolumeService pool;
  private final InstantSource clock;
  private final PlanId plan;
  private final List<String> said = new ArrayList<>();
  private PoolState before;
  private PoolState now;

  /// @param before the pool as it was found
  PoolSteps(VolumeService pool, InstantSource clock, PlanId plan, PoolState before) {
    this.pool = pool;
    this.clock = clock;
    this.plan = plan;
    this.before = before;
    this.now = before;
  }

  /// Runs a plan of one step. The step is one commit of the engine: after a crash it is done or
  /// not, so there is nothing to finish and no journal is written. The engine's answer is believed.
  Outcome runSingle(Draft<PoolStep> draft, Progress progress) throws StorageFailure {
    var step = draft.steps().getFirst();
    progress.report(step.title(), 0, 1);
    if (progress.isCancelled()) {
      throw new Cancelled("plan %s was stopped before it could %s".formatted(plan, step.title()));
    }
    try {
      if (perform(step, progress, "look at the pool when it answers again")) {
        lookAt(step.action().affected());
      }
    } catch (StepFailed failed) {
      throw failed.failure();
    }
    progress.report("done", 1, 1);
    var volumes = new TreeSet<>(draft.volumes());
    volumes.addAll(made());
    var effects = new ArrayList<>(draft.plan().expected());
    effects.addAll(effects());
    return new Outcome(
        plan.text(),
        Outcome.Result.DONE,
        List.copyOf(volumes),
        effects,
        List.of(),
        null,
        difference());
  }

  /// Looks at the pool and at these volumes only, and forgets the others.
  private void lookAt(List<String> names) throws StorageFailure {
    if (names.size() > MOST_ASKED_SINGLY) {
      look();
      return;
    }
    var were = new ArrayList<VolumeView>();
    var are = new ArrayList<VolumeView>();
    try {
      for (var name : names) {
        before.named(name).ifPresent(were::add);
        find(name).ifPresent(are::add);
      }
      now = new PoolState(pool.pool(), are, List.of(), clock.instant());
    } catch (IOException e) {
      throw PoolFailures.of("look at the pool after the change was made", e);
    }
    before = new PoolState(before.pool(), were, List.of(), before.takenAt());
  }

  private Optional<VolumeView> find(String name) throws IOException {
    try {
      return Optional.of(pool.get(name));
    } catch (StorageException.NotFound _) {
      return Optional.empty();
    }
  }

  @Override
  public void look() throws StorageFailure {
    try {
      now = PoolState.read(pool, clock.instant());
    } catch (IOException e) {
      throw PoolFailures.of("look at the pool", e);
    }
  }

  @Override
  public boolean isRepeated(PoolStep step) {
    return step.action() instanceof PoolAction.Trim;
  }

  @Override
  public boolean canBeTakenBack(PoolStep step) {
    return step.undo() != null;
  }

  @Override
  public boolean isDone(PoolStep step) {
    return !isRepeated(step) && step.action().isDone(now);
  }

  @Override
  public Optional<String> hindrance(PoolStep step) throws StorageFailure {
    look();
    return step.action().hindrance(now);
  }

  @Override
  public void run(PoolStep step, Progress progress) throws StepFailed, StorageFailure {
    if (!perform(step, progress, "it is unfinished")) {
      return;
    }
    look();
    if (!isRepeated(step) && !isDone(step)) {
      throw new StepFailed(
          new CommandFailed(
              "the pool says it succeeded, and one does not see that it could %s; look at the pool"
                  .formatted(step.title())));
    }
  }

  /// Returns false if the pool reported an error but the step proved to be done.
  ///
  /// @param advice what to say when nobody knows whether it was done
  private boolean perform(PoolStep step, Progress progress, String advice)
      throws StepFailed, StorageFailure {
    try {
      var words = step.action().run(pool, watched(step, progress));
      if (!words.isEmpty()) {
        said.add(words);
      }
      return true;
    } catch (IOException e) {
      afterComplaint(step, PoolFailures.of(step.title(), e), advice);
      return false;
    }
  }

  private static io.lumeo.thin.Progress watched(PoolStep step, Progress progress) {
    return (done, total) -> {
      progress.report(step.title(), done, total);
      return !progress.isCancelled();
    };
  }

  /// A step that failed may still have been done, as when a reply was lost.
  private void afterComplaint(PoolStep step, StorageFailure complaint, String advice)
      throws StepFailed, StorageFailure {
    try {
      look();
    } catch (StorageFailure unseen) {
      throw new Unreachable(
          "it is not known whether plan %s could %s: %s; %s"
              .formatted(plan, step.title(), complaint.getMessage(), advice),
          complaint);
    }
    if (!isDone(step)) {
      throw new StepFailed(complaint);
    }
  }

  @Override
  public void takeBack(PoolStep step) throws StorageFailure {
    var undo = step.undo();
    if (undo == null) {
      throw new AssertionError("nothing undoes '%s' of plan %s".formatted(step.title(), plan));
    }
    try {
      undo.run(pool, io.lumeo.thin.Progress.NONE);
    } catch (IOException e) {
      throw new Partial(
          "plan %s is half done, and one step could not be taken back, to %s: %s; the plan can be finished"
              .formatted(plan, step.title(), e.getMessage()),
          e);
    }
    look();
  }

  @Override
  public Collection<String> made() {
    return now.volumes().stream()
        .filter(volume -> volume.tags().contains(OwnTags.run(plan)))
        .map(VolumeView::uuid)
        .toList();
  }

  /// The pool's actual, not planned, change in space, and the messages.
  @Override
  public List<String> effects() {
    var effects = new ArrayList<String>();
    long freed = now.pool().dataFreeBytes() - before.pool().dataFreeBytes();
    if (freed != 0) {
      effects.add(
          "the pool has %s %s than before"
              .formatted(Words.bytes(Math.abs(freed)), freed < 0 ? "less free" : "more free"));
    }
    effects.addAll(said);
    return effects;
  }

  @Override
  public Difference difference() {
    return Difference.between(sizes(before), sizes(now));
  }

  private static SortedMap<String, Long> sizes(PoolState look) {
    var sizes = new TreeMap<String, Long>();
    var pool = look.pool();
    sizes.put(Difference.SEQUENCE, pool.sequence());
    sizes.put(pool.uuid(), pool.dataSizeBytes());
    sizes.put(pool.uuid() + " metadata", pool.metadataSizeBytes());
    look.volumes().forEach(volume -> sizes.put(volume.uuid(), volume.sizeBytes()));
    return sizes;
  }
}
