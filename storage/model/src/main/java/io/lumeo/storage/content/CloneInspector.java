package io.lumeo.storage.content;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ChangeLocks;
import io.lumeo.storage.plan.Outcome;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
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
public final class CloneInspector {
  private static final String WHAT = "a snapshot";
  private static final String PREFIX = "lumeo-verify-";

  private final StorageSystem system;
  private final Viewer viewer;
  private final Cleanup cleanup;
  private final ChangeLocks locks;
  private final Supplier<PlanId> ids;

  /// Attaches the clone of an inspection to the host.
  @FunctionalInterface
  public interface Viewer {
    /// Runs the requested checks on the clone.
    ///
    /// @throws StorageFailure if the clone cannot be attached or inspected
    Inspection lookInto(
        String inspection, Volume clone, InspectionRequest request, ProgressMonitor progress)
        throws StorageFailure;
  }

  /// Cleans up the host after an interrupted inspection.
  @FunctionalInterface
  public interface Cleanup {
    /// Removes the host resources of the inspection.
    ///
    /// @throws StorageFailure if they cannot be removed
    void removeLeftover(String inspection) throws StorageFailure;
  }

  /// Creates an inspector for any system that can clone and purge.
  public CloneInspector(
      StorageSystem system,
      Viewer viewer,
      Cleanup cleanup,
      ChangeLocks locks,
      Supplier<PlanId> ids) {
    this.system = system;
    this.viewer = viewer;
    this.cleanup = cleanup;
    this.locks = locks;
    this.ids = ids;
  }

  /// Whether the clone belongs to an inspection; no other clone may have its tag.
  public static boolean isOfInspection(Change.CreateClone clone) {
    return clone.name().startsWith(PREFIX) && clone.tags().equals(Set.of(OwnTags.VERIFY));
  }

  /// Clones the snapshot, inspects the clone and removes it.
  ///
  /// @throws StorageFailure if the clone cannot be created, inspected or removed
  public Inspection inspect(InspectionRequest request, ProgressMonitor progress) throws StorageFailure {
    var name = PREFIX + ids.get().brief();
    var plan =
        system.plan(
            new Change.CreateClone(
                request.snapshot(), name, true, new TreeSet<>(Set.of(OwnTags.VERIFY))));
    try (var _ = locks.take(plan.id(), WHAT)) {
      try {
        system.apply(plan, progress);
        return lookInto(plan.id(), request, progress);
      } finally {
        locks.forget(plan.id());
      }
    }
  }

  private Inspection lookInto(String inspection, InspectionRequest request, ProgressMonitor progress)
      throws StorageFailure {
    var seen = system.outline();
    var sized =
        seen.volume(request.snapshot())
            .map(snapshot -> request.withSectorSizeIn(snapshot.tags()))
            .orElse(request);
    var clone =
        seen.volumes().stream()
            .filter(volume -> inspectionOf(volume).equals(Optional.of(inspection)))
            .findFirst()
            .orElseThrow(() ->
                new StorageFailure.NotFound(
                    "the clone of inspection %s no longer exists".formatted(inspection)));
    try {
      return viewer.lookInto(inspection, clone, sized, progress);
    } finally {
      remove(new Change.Purge(clone.uuid()));
    }
  }

  private Outcome remove(Change purge) throws StorageFailure {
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
    return OwnTags.runIn(volume.tags())
        .filter(run -> PlanId.isOne(run) && volume.tags().contains(OwnTags.VERIFY));
  }

  // --- leftovers

  /// Lists the clones of interrupted inspections, each as a plan with the id of its inspection.
  ///
  /// @throws StorageFailure if the system or the locks cannot be read
  public List<UnfinishedPlan> leftovers() throws StorageFailure {
    var seen = system.outline();
    var left = new ArrayList<UnfinishedPlan>();
    for (var volume : seen.volumes()) {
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
                seen.pool(volume.pool()).orElseThrow().sequence(),
                List.of(),
                List.of(step),
                List.of("'%s' is deleted".formatted(volume.name())),
                List.of());
        left.add(new UnfinishedPlan(plan, new PlanId(id.get()).moment(), 0));
      }
    }
    return left;
  }

  /// Whether a plan is one of [#leftovers]: any other purge is one step, and never unfinished.
  public static boolean isLeftover(UnfinishedPlan half) {
    return half.plan().change() instanceof Change.Purge;
  }

  /// Removes the clone and the mounts that a killed process left behind.
  ///
  /// @throws StorageFailure if they cannot be removed
  public Outcome removeLeftover(UnfinishedPlan half) throws StorageFailure {
    for (var left : leftovers()) {
      if (left.plan().id().equals(half.plan().id())) {
        cleanup.removeLeftover(left.plan().id());
        return remove(left.plan().change());
      }
    }
    return Outcome.ended(half.plan().id());
  }

  private boolean isAbandoned(String inspection) throws StorageFailure {
    try (var held = locks.takeIfFree(inspection, WHAT).orElse(null)) {
      if (held != null) {
        locks.forget(inspection);
      }
      return held != null;
    }
  }
}
