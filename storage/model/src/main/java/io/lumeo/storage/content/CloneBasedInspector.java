package io.lumeo.storage.content;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/// Inspects snapshots through temporary clones that are served over NBD, and finds leftover clones.
/// It uses only plans, so it also works on a remote pool.
///
/// An inspection has the id of the plan that created its clone, and holds a lock of that name. A
/// clone without a lock is therefore abandoned.
public final class CloneBasedInspector {
  private static final String LOCK_DESCRIPTION = "a snapshot";
  private static final String PREFIX = "lumeo-verify-";

  private final StorageSystem system;
  private final CloneViewer viewer;
  private final LeftoverCleaner cleanup;
  private final PoolLockManager locks;
  private final Supplier<PlanId> ids;

  /// Attaches the clone of an inspection to the host.
  @FunctionalInterface
  public interface CloneViewer {
    /// Runs the requested checks on the clone.
    SnapshotInspectionReport inspectClone(
        String inspection,
        Volume clone,
        SnapshotInspectionRequest request,
        ProgressMonitor progress)
        throws StorageException;
  }

  /// Cleans up the host after an interrupted inspection.
  @FunctionalInterface
  public interface LeftoverCleaner {
    /// Removes the host resources of the inspection.
    void removeLeftover(String inspection) throws StorageException;
  }

  /// Creates an inspector for any system that can clone and purge.
  public CloneBasedInspector(
      StorageSystem system,
      CloneViewer viewer,
      LeftoverCleaner cleanup,
      PoolLockManager locks,
      Supplier<PlanId> ids) {
    this.system = system;
    this.viewer = viewer;
    this.cleanup = cleanup;
    this.locks = locks;
    this.ids = ids;
  }

  /// Whether the clone belongs to an inspection; no other clone may have its tag.
  public static boolean isInspectionClone(Change.CreateClone clone) {
    return clone.name().startsWith(PREFIX) && clone.tags().equals(Set.of(VolumeTags.VERIFY));
  }

  /// Clones the snapshot, inspects the clone and removes it.
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    var name = PREFIX + ids.get().shortId();
    var plan =
        system.plan(
            new Change.CreateClone(
                request.snapshot(), name, true, new TreeSet<>(Set.of(VolumeTags.VERIFY))));
    try (var _ = locks.acquire(plan.id(), LOCK_DESCRIPTION)) {
      try {
        system.apply(plan, progress);
        return inspectClone(plan.id(), request, progress);
      } finally {
        locks.delete(plan.id());
      }
    }
  }

  private SnapshotInspectionReport inspectClone(
      String inspection, SnapshotInspectionRequest request, ProgressMonitor progress)
      throws StorageException {
    var inventory = system.basicInventory();
    var sized =
        inventory
            .volume(request.snapshot())
            .map(snapshot -> request.withSectorSizeIn(snapshot.tags()))
            .orElse(request);
    var clone =
        inventory.volumes().stream()
            .filter(volume -> inspectionOf(volume).equals(Optional.of(inspection)))
            .findFirst()
            .orElseThrow(() ->
                new StorageException.NotFound(
                    "the temporary clone for snapshot inspection %s no longer exists"
                        .formatted(inspection)));
    try {
      return viewer.inspectClone(inspection, clone, sized, progress);
    } finally {
      remove(new Change.Purge(clone.uuid()));
    }
  }

  private PlanOutcome remove(Change purge) throws StorageException {
    boolean interrupted = Thread.interrupted();
    try {
      return system.apply(system.plan(purge), ProgressMonitor.none());
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static Optional<String> inspectionOf(Volume volume) {
    return VolumeTags.planIdIn(volume.tags())
        .filter(run -> PlanId.isValid(run) && volume.tags().contains(VolumeTags.VERIFY));
  }

  // --- leftovers

  /// Lists the clones of interrupted inspections, each as a plan with the id of its inspection.
  public List<UnfinishedPlan> leftovers() throws StorageException {
    var inventory = system.basicInventory();
    var leftover = new ArrayList<UnfinishedPlan>();
    for (var volume : inventory.volumes()) {
      var id = inspectionOf(volume);
      if (id.isPresent() && isAbandoned(id.get())) {
        var step =
            new Plan.Step("permanently delete '%s'".formatted(volume.name()), List.of(), List.of());
        var plan =
            new Plan(
                id.get(),
                system.name(),
                new Change.Purge(volume.uuid()),
                volume.pool(),
                inventory.pool(volume.pool()).orElseThrow().sequence(),
                List.of(),
                List.of(step),
                List.of("'%s' is deleted".formatted(volume.name())),
                List.of());
        leftover.add(new UnfinishedPlan(plan, new PlanId(id.get()).timestamp(), 0));
      }
    }
    return leftover;
  }

  /// Whether a plan is one of [#leftovers]: any other purge is one step, and never unfinished.
  public static boolean isLeftover(UnfinishedPlan unfinished) {
    return unfinished.plan().change() instanceof Change.Purge;
  }

  /// Removes the clone and the mounts that a killed process left behind.
  public PlanOutcome removeLeftover(UnfinishedPlan unfinished) throws StorageException {
    for (var leftover : leftovers()) {
      if (leftover.plan().id().equals(unfinished.plan().id())) {
        cleanup.removeLeftover(leftover.plan().id());
        return remove(leftover.plan().change());
      }
    }
    return PlanOutcome.alreadyFinished(unfinished.plan().id());
  }

  private boolean isAbandoned(String inspection) throws StorageException {
    try (var held = locks.tryAcquire(inspection, LOCK_DESCRIPTION).orElse(null)) {
      if (held != null) {
        locks.delete(inspection);
      }
      return held != null;
    }
  }
}
