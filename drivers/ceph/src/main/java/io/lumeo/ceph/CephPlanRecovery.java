package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanExecutor;
import io.lumeo.storage.plan.PlanJournal;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Finds, resumes and rolls back this host's interrupted plans for a Ceph cluster, and removes the
/// clones of killed inspections. Thread-safe.
final class CephPlanRecovery implements PlanRecovery {
  /// How long another host's inspection clone is left alone.
  private static final Duration REMOTE_INSPECTION_GRACE = Duration.ofDays(1);

  private final StorageSystem system;
  private final CephClient client;
  private final CephStateReader reader;
  private final RbdImageLocationCache locations;
  private final CephScanner scanner;
  private final PlanJournal<CephPlanStep> journal;
  private final RbdNamespaceLockManager locks;
  private final Supplier<CloneBasedInspector> inspections;
  private final InstantSource clock;

  CephPlanRecovery(
      StorageSystem system,
      CephClient client,
      CephStateReader reader,
      RbdImageLocationCache locations,
      CephScanner scanner,
      PlanJournal<CephPlanStep> journal,
      RbdNamespaceLockManager locks,
      Supplier<CloneBasedInspector> inspections,
      InstantSource clock) {
    this.system = system;
    this.client = client;
    this.reader = reader;
    this.locations = locations;
    this.scanner = scanner;
    this.journal = journal;
    this.locks = locks;
    this.inspections = inspections;
    this.clock = clock;
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
    return unfinishedPlans(system.basicInventory());
  }

  /// Returns journaled plans that no process is running, and the clones of killed inspections.
  @Override
  public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageException {
    var all = new ArrayList<UnfinishedPlan>();
    for (var interrupted : journal.unfinished()) {
      try (var idle =
          locks.local().tryAcquire(interrupted.plan().pool(), system.name()).orElse(null)) {
        if (idle != null) {
          journal.unfinished(interrupted.plan().id()).ifPresent(all::add);
        }
      }
    }
    var purges =
        seen.volumes().stream()
            .filter(this::mayBeLeftOver)
            .map(it -> new Change.Purge(it.uuid()))
            .toList();
    if (!purges.isEmpty()) {
      inspections.get().leftovers().stream()
          .filter(left -> purges.contains(left.plan().change()))
          .filter(left -> all.stream().noneMatch(it -> it.plan().id().equals(left.plan().id())))
          .forEach(all::add);
    }
    return all;
  }

  private boolean mayBeLeftOver(Volume clone) {
    var createdAt = clone.createdAt();
    return clone.tags().contains(VolumeTags.VERIFY)
        && (clone.tags().contains(locks.inspectorTag())
            || (createdAt != null
                && createdAt.plus(REMOTE_INSPECTION_GRACE).isBefore(clock.instant())));
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException {
    if (CloneBasedInspector.isLeftover(plan) && journal.unfinished(plan.plan().id()).isEmpty()) {
      return inspections.get().removeLeftover(plan);
    }
    return resume(plan, progress, PlanExecutor::resume);
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException {
    return resume(plan, progress, PlanExecutor::undo);
  }

  private interface ResumeAction {
    PlanOutcome run(PlanExecutor<CephPlanStep> execution) throws StorageException;
  }

  private PlanOutcome resume(
      UnfinishedPlan interrupted, ProgressMonitor progress, ResumeAction action)
      throws StorageException {
    var plan = interrupted.plan();
    var begun = journal.loadForResume(plan.id());
    if (begun.isEmpty()) {
      return PlanOutcome.alreadyFinished(plan.id());
    }
    var map = scanner.refreshMap();
    var uuids =
        Stream.concat(
                Stream.of(plan.pool()),
                begun.get().draft().steps().stream()
                    .flatMap(step -> step.targets().stream())
                    .map(CephPlanStep.Target::namespace))
            .toList();
    return locks.withLocks(
        locations.namespaces(map, uuids),
        true,
        leases -> {
          var entry = journal.loadForResume(plan.id());
          if (entry.isEmpty()) {
            return PlanOutcome.alreadyFinished(plan.id());
          }
          var runner =
              new CephStepRunner(
                  client,
                  reader,
                  locations,
                  map,
                  locations.list(map, uuids),
                  entry.get().draft(),
                  leases,
                  true);
          return action.run(new PlanExecutor<>(runner, journal, progress, entry.get()));
        });
  }
}
