package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Removes the clones that killed inspections have left in a cluster. Its plans are atomic, and
/// need no recovery. Thread-safe.
final class ClusterPlanRecovery implements PlanRecovery {
  private final StorageSystem system;
  private final Supplier<CloneBasedInspector> inspections;

  ClusterPlanRecovery(StorageSystem system, Supplier<CloneBasedInspector> inspections) {
    this.system = system;
    this.inspections = inspections;
  }

  /// Returns only the clones left by killed inspections. The locks are local; a clone that another
  /// machine is inspecting is protected by its lease.
  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
    return unfinishedPlans(system.inventory());
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageException {
    var idle =
        seen.volumes().stream()
            .filter(volume -> volume.tags().contains(VolumeTags.VERIFY) && !volume.open())
            .map(volume -> new Change.Purge(volume.uuid()))
            .collect(Collectors.<Change>toSet());
    return idle.isEmpty() || seen.isStale()
        ? List.of()
        : inspections.get().leftovers().stream()
            .filter(left -> idle.contains(left.plan().change()))
            .toList();
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException {
    return inspections.get().removeLeftover(plan);
  }
}
