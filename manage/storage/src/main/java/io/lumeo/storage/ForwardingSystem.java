package io.lumeo.storage;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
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

  @Override
  public String name() {
    return system.name();
  }

  @Override
  public Inventory inventory() throws StorageFailure {
    return system.inventory();
  }

  @Override
  public boolean isInventoryCheap() {
    return system.isInventoryCheap();
  }

  @Override
  public Inventory outline() throws StorageFailure {
    return system.outline();
  }

  @Override
  public CheckResult diagnose(Function<Inventory, Advisor> advisors) throws StorageFailure {
    return system.diagnose(advisors);
  }

  @Override
  public Closeable keepOpen() throws IOException {
    return system.keepOpen();
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageFailure {
    return system.details(uuid);
  }

  @Override
  public List<UsageSample> usage() throws StorageFailure {
    return system.usage();
  }

  @Override
  public List<SnapshotSpace> snapshotSpace(String pool) throws StorageFailure {
    return system.snapshotSpace(pool);
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, Progress progress)
      throws StorageFailure {
    return system.exclusiveBytes(volumes, progress);
  }

  @Override
  public Delta delta(String snapshot, @Nullable String base) throws StorageFailure {
    return system.delta(snapshot, base);
  }

  @Override
  public Delta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageFailure {
    return system.delta(snapshot, base, begin, limit);
  }

  @Override
  public VolumeParts open(String volume, List<Extent> parts, boolean writable)
      throws StorageFailure {
    return system.open(volume, parts, writable);
  }

  @Override
  public Plan plan(Change change) throws StorageFailure {
    return system.plan(change);
  }

  @Override
  public Plan planFromLastLook(Change change) throws StorageFailure {
    return system.planFromLastLook(change);
  }

  @Override
  public Plan preview(Change change) throws StorageFailure {
    return system.preview(change);
  }

  @Override
  public boolean recordsChanges() {
    return system.recordsChanges();
  }

  @Override
  public Outcome apply(Plan plan, Progress progress) throws StorageFailure {
    return system.apply(plan, progress);
  }

  @Override
  public List<UnfinishedPlan> unfinished() throws StorageFailure {
    return system.unfinished();
  }

  @Override
  public List<UnfinishedPlan> unfinished(Inventory seen) throws StorageFailure {
    return system.unfinished(seen);
  }

  @Override
  public Outcome finish(UnfinishedPlan plan, Progress progress) throws StorageFailure {
    return system.finish(plan, progress);
  }

  @Override
  public Outcome undo(UnfinishedPlan plan, Progress progress) throws StorageFailure {
    return system.undo(plan, progress);
  }

  @Override
  public Inspection inspect(InspectionRequest request, Progress progress) throws StorageFailure {
    return system.inspect(request, progress);
  }
}
