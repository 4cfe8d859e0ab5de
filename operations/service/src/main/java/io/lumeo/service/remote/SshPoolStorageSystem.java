package io.lumeo.service.remote;

import static io.lumeo.service.remote.PoolSession.LONG_TIMEOUT;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.service.client.InventoryPage;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryBasedMonitoring;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ChangeAuditContext;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/// The [StorageSystem] for a pool on another machine. That machine plans, applies and audits each
/// change, freezes its own mounts, scrubs the pool and recovers its interrupted plans.
///
/// @param name the caller's name for the system
public record SshPoolStorageSystem(String name, RemotePoolConnector connector)
    implements StorageSystem {
  @Override
  public SystemMonitoring monitoring() {
    return new InventoryBasedMonitoring(this);
  }

  @Override
  public SpaceAccounting space() {
    return new SshPoolSpaceAccounting(connector);
  }

  @Override
  public VolumeDataAccess data() {
    return new SshPoolDataAccess(name, connector);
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
  public Plan plan(Change change) throws StorageException {
    return query(new PoolRequest.PlanChange(change), Plan.class).withSystem(name);
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    var reason = ChangeAuditContext.current().map(ChangeAuditContext::reason).orElse("");
    return connector.call(
        new PoolRequest.ApplyPlan(plan.id(), reason), PlanOutcome.class, LONG_TIMEOUT);
  }

  private <T> T query(PoolRequest request, Class<T> resultType) throws StorageException {
    return connector.call(request, resultType, connector.deadline());
  }
}
