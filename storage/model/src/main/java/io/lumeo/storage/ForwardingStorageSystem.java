package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VerifiedStep;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Base class for decorators: delegates every call to another [StorageSystem], including those of
/// its capability interfaces.
public abstract class ForwardingStorageSystem
    implements StorageSystem,
        SystemMonitoring,
        SpaceAccounting,
        VolumeDataAccess,
        ScrubAccess,
        PlanRecovery {
  /// The delegate.
  protected final StorageSystem system;

  protected ForwardingStorageSystem(StorageSystem system) {
    this.system = system;
  }

  /// A call that is forwarded.
  @FunctionalInterface
  public interface Operation<T> {
    /// Performs the call on `system`.
    T apply(StorageSystem system) throws StorageException;
  }

  /// Passes a call on to the delegate. A subclass may choose another system for each call.
  protected <T> T forward(Operation<T> operation) throws StorageException {
    return operation.apply(system);
  }

  @Override
  public String name() {
    return system.name();
  }

  @Override
  public SystemMonitoring monitoring() {
    return this;
  }

  @Override
  public SpaceAccounting space() {
    return this;
  }

  @Override
  public VolumeDataAccess data() {
    return this;
  }

  @Override
  public ScrubAccess scrub() {
    return this;
  }

  @Override
  public PlanRecovery recovery() {
    return this;
  }

  @Override
  public Inventory inventory() throws StorageException {
    return forward(target -> target.inventory());
  }

  @Override
  public Inventory inventory(InventoryScope scope) throws StorageException {
    return forward(target -> target.inventory(scope));
  }

  @Override
  public boolean isInventoryCheap() {
    return system.isInventoryCheap();
  }

  @Override
  public Inventory basicInventory() throws StorageException {
    return forward(target -> target.basicInventory());
  }

  @Override
  public Inventory lastInventory() throws StorageException {
    return forward(target -> target.lastInventory());
  }

  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    return forward(target -> target.monitoring().diagnose(advisors));
  }

  @Override
  public Closeable keepOpen() throws IOException {
    return system.keepOpen();
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageException {
    return forward(target -> target.monitoring().details(uuid));
  }

  @Override
  public boolean isInUse(String volume) throws StorageException {
    return forward(target -> target.isInUse(volume));
  }

  @Override
  public boolean isExpiryPaused() throws StorageException {
    return forward(StorageSystem::isExpiryPaused);
  }

  @Override
  public List<UsageSample> usage() throws StorageException {
    return forward(target -> target.monitoring().usage());
  }

  @Override
  public IoSample ioCounters(Inventory seen) throws StorageException {
    return forward(target -> target.monitoring().ioCounters(seen));
  }

  @Override
  public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    return forward(target -> target.space().snapshotSpace(pool));
  }

  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    return forward(target -> target.space().freedBytes(sets, progress));
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    return forward(target -> target.space().exclusiveBytes(volumes, progress));
  }

  @Override
  public SpaceUsageExplanation explain(String volume) throws StorageException {
    return forward(target -> target.space().explain(volume));
  }

  @Override
  public <T> Optional<T> extension(Class<T> type) {
    return system.extension(type);
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    return forward(target -> target.data().delta(snapshot, base));
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    return forward(target -> target.data().delta(snapshot, base, begin, limit));
  }

  @Override
  public int sectorBytes(String pool) throws StorageException {
    return forward(target -> target.data().sectorBytes(pool));
  }

  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    return forward(target -> target.data().unmodifiedExtents(snapshot));
  }

  @Override
  public boolean wasWritten(String snapshot) throws StorageException {
    return forward(target -> target.data().wasWritten(snapshot));
  }

  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    return forward(target -> target.data().open(volume, parts, writable));
  }

  @Override
  public void mappings(String volume, VolumeRange range, Consumer<MappedRange> visitor)
      throws StorageException {
    forward(target -> {
      target.scrub().mappings(volume, range, visitor);
      return true;
    });
  }

  @Override
  public List<String> checksums(String volume, List<VolumeRange> ranges, int unitBytes)
      throws StorageException {
    return forward(target -> target.scrub().checksums(volume, ranges, unitBytes));
  }

  @Override
  public List<String> checksums(
      String volume, List<VolumeRange> ranges, int unitBytes, LongConsumer onRead)
      throws StorageException {
    return forward(target -> target.scrub().checksums(volume, ranges, unitBytes, onRead));
  }

  @Override
  public VerifiedStep verify(String pool, long offset, long maxBytes) throws StorageException {
    return forward(target -> target.scrub().verify(pool, offset, maxBytes));
  }

  @Override
  public void confirmChecksums(String pool) throws StorageException {
    var _ =
        forward(target -> {
          target.scrub().confirmChecksums(pool);
          return true;
        });
  }

  @Override
  public boolean repair(String volume, DataRepair repair) throws StorageException {
    return forward(target -> target.scrub().repair(volume, repair));
  }

  @Override
  public Plan plan(Change change) throws StorageException {
    return forward(target -> target.plan(change));
  }

  @Override
  public Plan planFromCachedState(Change change) throws StorageException {
    return forward(target -> target.planFromCachedState(change));
  }

  @Override
  public Plan preview(Change change) throws StorageException {
    return forward(target -> target.preview(change));
  }

  @Override
  public boolean recordsChanges() {
    return system.recordsChanges();
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    return forward(target -> target.apply(plan, progress));
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
    return forward(target -> target.recovery().unfinishedPlans());
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageException {
    return forward(target -> target.recovery().unfinishedPlans(seen));
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException {
    return forward(target -> target.recovery().resume(plan, progress));
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException {
    return forward(target -> target.recovery().undo(plan, progress));
  }

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    return forward(target -> target.data().inspect(request, progress));
  }
}
