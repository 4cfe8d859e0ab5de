package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import java.util.List;
import java.util.function.Function;

/// The monitoring of a system that has no health checks or counters of its own. It samples only the
/// usage of pools.
public record InventoryBasedMonitoring(StorageSystem system) implements SystemMonitoring {
  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    return new HealthCheckResult(system.inventory(), List.of());
  }

  @Override
  public List<UsageSample> usage() throws StorageException {
    return system.inventory(InventoryScope.POOLS).pools().stream().map(UsageSample::of).toList();
  }
}
