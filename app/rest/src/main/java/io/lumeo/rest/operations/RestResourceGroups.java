package io.lumeo.rest.operations;

import io.lumeo.pools.PoolHandle;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.service.server.ManagedSystems;
import io.lumeo.service.server.MonitoringService;
import io.lumeo.service.server.ServedPoolService;
import io.lumeo.service.server.SystemRegistry;
import java.util.Optional;
import java.util.stream.Stream;

/// The groups of REST routes that a server mounts.
public final class RestResourceGroups {
  private RestResourceGroups() {}

  /// The tree `/api/v1/systems`. It needs no agent and no state, so every server has it.
  ///
  /// @param pool that the server serves
  public static ResourceGroup ofStorage(
      SystemRegistry systems, Optional<? extends PoolHandle> pool) {
    var all =
        join(
            new SystemResources(systems),
            new StorageChangeResources(systems),
            new ClusterResources(systems),
            new ObjectStorageResources(systems));
    return pool.isEmpty()
        ? all
        : join(
            all,
            new ServedPoolResources(new ServedPoolService(systems, pool.get())),
            new RemoteDriverResources(systems));
  }

  /// The routes that require an agent.
  ///
  /// @param version the Lumeo version
  public static ResourceGroup ofAgent(
      ManagedSystems managed, SystemRegistry systems, String version) {
    var policies = new PolicyResources(managed, systems);
    var monitoring = new MonitoringService(managed);
    return join(
        new SnapshotResources(systems),
        new ForecastResources(managed, systems, monitoring, version),
        policies,
        new PolicyChangeResources(systems, policies),
        new MigrationResources(managed, systems),
        new AlertResources(monitoring, systems),
        new AuditAndReportResources(monitoring),
        new ConfigurationResources(systems));
  }

  private static ResourceGroup join(ResourceGroup... groups) {
    return () -> Stream.of(groups).flatMap(group -> group.routes().stream()).toList();
  }
}
