package io.lumeo.service.remote;

import static io.lumeo.service.remote.PoolSession.LONG_TIMEOUT;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.service.client.InventoryPage;
import io.lumeo.service.client.RemoteDriverMessages.UnmodifiedExtents;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.ChangedExtent;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ChangeAuditContext;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The [StorageSystem] for a pool on another machine. That machine plans, applies and audits each
/// change, freezes its own mounts, scrubs the pool and recovers its interrupted plans.
///
/// @param name the caller's name for the system
public record SshPoolStorageSystem(String name, RemotePoolConnector connector)
    implements StorageSystem, SystemMonitoring, SpaceAccounting, VolumeDataAccess {
  private static final int DELTA_PAGE_EXTENTS = 100_000;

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
  public <T> Optional<T> extension(Class<T> type) {
    return Optional.of(connector).filter(type::isInstance).map(type::cast);
  }

  @Override
  public Inventory inventory() throws StorageException {
    return inventory(InventoryScope.ALL);
  }

  @Override
  public Inventory inventory(InventoryScope scope) throws StorageException {
    var page = query(new PoolRequest.ReadInventory(scope), InventoryPage.class);
    return page.system()
        .with()
        .system(name)
        .pools(page.system().pools().stream().map(SshPoolStorageSystem::withoutScrub).toList())
        .volumes(page.volumes().stream().map(SshPoolStorageSystem::withoutAddress).toList())
        .build();
  }

  private static Pool withoutScrub(Pool pool) {
    var capabilities = new HashSet<>(pool.capabilities());
    capabilities.removeAll(Set.of(StorageCapability.SCRUB, StorageCapability.REPAIR_DATA));
    return pool.withCapabilities(capabilities);
  }

  /// The path of a Unix socket would name another pool's socket here.
  private static Volume withoutAddress(Volume volume) {
    return volume.withAttributes(volume.attributes().withAddress(null));
  }

  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    return new HealthCheckResult(inventory(), List.of());
  }

  @Override
  public List<UsageSample> usage() throws StorageException {
    return inventory(InventoryScope.POOLS).pools().stream().map(UsageSample::of).toList();
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    return freedBytes(volumes.stream().collect(Collectors.toMap(uuid -> uuid, Set::of)), progress);
  }

  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    return work(new PoolRequest.MeasureSets(sets), PoolRequest.SetSizes.class).freedBytes();
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    return delta(snapshot, base, 0, Integer.MAX_VALUE);
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    var all = new ArrayList<ChangedExtent>();
    for (long after = begin; ; after = all.getLast().end()) {
      int wanted = Math.min(DELTA_PAGE_EXTENTS, limit - all.size());
      var page =
          ChangedExtent.of(
              work(new PoolRequest.ReadDelta(snapshot, base, after, wanted), SnapshotDelta.class));
      all.addAll(page);
      if (page.size() < wanted || all.size() >= limit) {
        return ChangedExtent.delta(all);
      }
    }
  }

  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    return work(new PoolRequest.ReadUnmodified(snapshot), UnmodifiedExtents.class).extents();
  }

  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> extents, boolean writable)
      throws StorageException {
    return RemoteRangeChannel.open(connector, volume, extents, writable);
  }

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    if (request.downloadTo() != null) {
      throw new StorageException.Unsupported(
          "cannot download a file from %s, which is on another machine; restore it there"
              .formatted(name));
    }
    return work(new PoolRequest.Inspect(request), SnapshotInspectionReport.class);
  }

  @Override
  public Plan plan(Change change) throws StorageException {
    return query(new PoolRequest.PlanChange(change), Plan.class).withSystem(name);
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    var reason = ChangeAuditContext.current().map(ChangeAuditContext::reason).orElse("");
    return work(new PoolRequest.ApplyPlan(plan.id(), reason), PlanOutcome.class);
  }

  private <T> T query(PoolRequest request, Class<T> resultType) throws StorageException {
    return connector.call(request, resultType, connector.deadline());
  }

  private <T> T work(PoolRequest request, Class<T> resultType) throws StorageException {
    return connector.call(request, resultType, LONG_TIMEOUT);
  }
}
