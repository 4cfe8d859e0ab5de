package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.inventory.LvmStateReader;
import io.lumeo.lvm.plan.LvmPlanBuilder;
import io.lumeo.lvm.plan.LvmPlanContext;
import io.lumeo.lvm.plan.LvmPlanInputs;
import io.lumeo.lvm.plan.LvmPlanStep;
import io.lumeo.lvm.transfer.MappingDeviceTracker;
import io.lumeo.lvm.transfer.MetadataSnapshotManager;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanExecutor;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanJournal;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.util.ArrayList;
import java.util.List;

/// Finds, resumes and rolls back the interrupted plans of a host's LVM. A search also releases the
/// metadata snapshots, mapping devices and mounts of killed processes. Thread-safe.
final class LvmPlanRecovery implements PlanRecovery {
  private final String name;
  private final LvmHostTracker tracker;
  private final LvmDriverConfig rules;
  private final LvmChangeExecutor changes;
  private final LvmSnapshotInspector inspector;
  private final MetadataSnapshotManager metadataSnapshots;
  private final MappingDeviceTracker mappingDevices;
  private final LvmStateReader reader;
  private final PlanJournal<LvmPlanStep> journal;

  LvmPlanRecovery(
      String name,
      LvmHostTracker tracker,
      LvmDriverConfig rules,
      LvmChangeExecutor changes,
      LvmSnapshotInspector inspector,
      MetadataSnapshotManager metadataSnapshots,
      MappingDeviceTracker mappingDevices) {
    this.name = name;
    this.tracker = tracker;
    this.rules = rules;
    this.changes = changes;
    this.inspector = inspector;
    this.metadataSnapshots = metadataSnapshots;
    this.mappingDevices = mappingDevices;
    this.reader = tracker.reader();
    this.journal = changes.journal();
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
    var all = new ArrayList<>(journal.unfinished());
    var state = reader.readOutline();
    metadataSnapshots.releaseLeftovers(state);
    mappingDevices.releaseLeftovers();
    inspector.cleanUpInspections();
    for (var draft : orphanClonePlans(state)) {
      var id = new PlanId(draft.plan().id());
      all.add(new UnfinishedPlan(draft.plan(), id.timestamp(), 0));
    }
    return all;
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageException {
    boolean mayHaveLeftovers =
        seen.volumes().stream().anyMatch(volume -> volume.tags().contains(VolumeTags.VERIFY))
            || seen.pools().stream().anyMatch(pool -> metadataSnapshots.isMarked(pool.uuid()))
            || mappingDevices.hasMarkers()
            || !inspector.inspections().isEmpty();
    return mayHaveLeftovers || !journal.unfinished().isEmpty() ? unfinishedPlans() : List.of();
  }

  /// Purge plans for the clones of interrupted inspections. Each has the id of the plan that
  /// created the clone, so it is stable between calls.
  ///
  /// A clone may still be mounted by a killed process. It is listed anyway: removal unmounts it
  /// first, and finds any obstacle then.
  private List<ExecutablePlan<LvmPlanStep>> orphanClonePlans(LvmHostState state)
      throws StorageException {
    var drafts = new ArrayList<ExecutablePlan<LvmPlanStep>>();
    for (var group : state.report().groups()) {
      for (var volume : group.volumes()) {
        var run = VolumeTags.planIdIn(volume.tags()).filter(PlanId::isValid);
        boolean left =
            volume.tags().contains(VolumeTags.VERIFY)
                && run.isPresent()
                && journal.unfinished(run.get()).isEmpty()
                && inspector.isAbandoned(run.get());
        if (left) {
          var context =
              new LvmPlanContext(state, LvmPlanInputs.NONE, rules, new PlanId(run.get()), group);
          var builder = new LvmPlanBuilder(name, context, new Change.Purge(volume.uuid()));
          drafts.add(builder.addRemoval(volume).build());
        }
      }
    }
    return drafts;
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageException {
    var plan = unfinished.plan();
    plan.checkBelongsTo(name);
    tracker.commands().checkNotStuck();
    try (var _ = changes.lock(plan)) {
      var entry = journal.loadForResume(plan.id());
      if (entry.isPresent()) {
        return changes.runJournaled(
            entry.get(), reader.readOutline(), progress, PlanExecutor::resume);
      }
      if (plan.change() instanceof Change.Purge(var clone)) {
        return removeOrphanClone(clone, progress);
      }
      return PlanOutcome.alreadyFinished(plan.id());
    }
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageException {
    var plan = unfinished.plan();
    plan.checkBelongsTo(name);
    tracker.commands().checkNotStuck();
    try (var _ = changes.lock(plan)) {
      var entry = journal.loadForResume(plan.id());
      if (entry.isEmpty()) {
        throw new Refused(
            "plan %s has nothing to roll back; finish it instead".formatted(plan.id()));
      }
      return changes.runJournaled(entry.get(), reader.readOutline(), progress, PlanExecutor::undo);
    }
  }

  private PlanOutcome removeOrphanClone(String clone, ProgressMonitor progress)
      throws StorageException {
    var state = reader.readOutline();
    for (var draft : orphanClonePlans(state)) {
      if (draft.plan().change().equals(new Change.Purge(clone))) {
        inspector.inspection(draft.plan().id()).removeLeftover();
        var context = changes.context(state, clone, changes.newId());
        var left = context.volume(clone);
        if (left.open().isYes()) {
          LoopDeviceManager.detachAll(tracker.host(), context.device(left.name()));
        }
        return changes.execute(new Change.Purge(clone), progress);
      }
    }
    throw LvmPlanContext.volumeNotFound(clone);
  }
}
