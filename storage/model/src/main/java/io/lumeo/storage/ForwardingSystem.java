package io.lumeo.storage;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.content.Delta;
import io.lumeo.storage.content.Extent;
import io.lumeo.storage.content.Inspection;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.content.VolumeParts;
import io.lumeo.storage.health.Advisor;
import io.lumeo.storage.health.CheckResult;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Outcome;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Base class for decorators: delegates every call to another [StorageSystem].
public abstract class ForwardingSystem implements StorageSystem {
  /// The delegate.
  protected final StorageSystem system;

  protected ForwardingSystem(StorageSystem system) {
    this.system = system;
  }

  /// A call that is forwarded.
  @FunctionalInterface
  public interface Operation<T> {
    /// Performs the call on `system`.
    ///
    /// @throws StorageFailure if the call fails
    T on(StorageSystem system) throws StorageFailure;
  }

  /// Passes a call on to the delegate. A subclass may choose another system for each call.
  ///
  /// @throws StorageFailure if the call fails
  protected <T> T forward(Operation<T> operation) throws StorageFailure {
    return operation.on(system);
  }

  @Override
  public String name() {
    return system.name();
  }

  @Override
  public Inventory inventory() throws StorageFailure {
    return forward(to -> to.inventory());
  }

  @Override
  public boolean isInventoryCheap() {
    return system.isInventoryCheap();
  }

  @Override
  public Inventory outline() throws StorageFailure {
    return forward(to -> to.outline());
  }

  @Override
  public CheckResult diagnose(Function<Inventory, Advisor> advisors) throws StorageFailure {
    return forward(to -> to.diagnose(advisors));
  }

  @Override
  public Closeable keepOpen() throws IOException {
    return system.keepOpen();
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageFailure {
    return forward(to -> to.details(uuid));
  }

  @Override
  public boolean isInUse(String volume) throws StorageFailure {
    return forward(to -> to.isInUse(volume));
  }

  @Override
  public List<UsageSample> usage() throws StorageFailure {
    return forward(to -> to.usage());
  }

  @Override
  public List<SnapshotSpace> snapshotSpace(String pool) throws StorageFailure {
    return forward(to -> to.snapshotSpace(pool));
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageFailure {
    return forward(to -> to.exclusiveBytes(volumes, progress));
  }

  @Override
  public SpaceExplanation explain(String volume) throws StorageFailure {
    return forward(to -> to.explain(volume));
  }

  @Override
  public <T> Optional<T> extension(Class<T> type) {
    return system.extension(type);
  }

  @Override
  public Delta delta(String snapshot, @Nullable String base) throws StorageFailure {
    return forward(to -> to.delta(snapshot, base));
  }

  @Override
  public Delta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageFailure {
    return forward(to -> to.delta(snapshot, base, begin, limit));
  }

  @Override
  public int sectorBytes(String pool) throws StorageFailure {
    return forward(to -> to.sectorBytes(pool));
  }

  @Override
  public List<Extent> unmodifiedExtents(String snapshot) throws StorageFailure {
    return forward(to -> to.unmodifiedExtents(snapshot));
  }

  @Override
  public VolumeParts open(String volume, List<Extent> parts, boolean writable)
      throws StorageFailure {
    return forward(to -> to.open(volume, parts, writable));
  }

  @Override
  public Plan plan(Change change) throws StorageFailure {
    return forward(to -> to.plan(change));
  }

  @Override
  public Plan planFromLastLook(Change change) throws StorageFailure {
    return forward(to -> to.planFromLastLook(change));
  }

  @Override
  public Plan preview(Change change) throws StorageFailure {
    return forward(to -> to.preview(change));
  }

  @Override
  public boolean recordsChanges() {
    return system.recordsChanges();
  }

  @Override
  public Outcome apply(Plan plan, ProgressMonitor progress) throws StorageFailure {
    return forward(to -> to.apply(plan, progress));
  }

  @Override
  public List<UnfinishedPlan> unfinished() throws StorageFailure {
    return forward(to -> to.unfinished());
  }

  @Override
  public List<UnfinishedPlan> unfinished(Inventory seen) throws StorageFailure {
    return forward(to -> to.unfinished(seen));
  }

  @Override
  public Outcome finish(UnfinishedPlan plan, ProgressMonitor progress) throws StorageFailure {
    return forward(to -> to.finish(plan, progress));
  }

  @Override
  public Outcome undo(UnfinishedPlan plan, ProgressMonitor progress) throws StorageFailure {
    return forward(to -> to.undo(plan, progress));
  }

  @Override
  public Inspection inspect(InspectionRequest request, ProgressMonitor progress) throws StorageFailure {
    return forward(to -> to.inspect(request, progress));
  }
}
