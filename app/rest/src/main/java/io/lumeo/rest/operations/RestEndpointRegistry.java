package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.RequestContext;
import io.lumeo.pools.PoolHandle;
import io.lumeo.rest.CommandEndpoints;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.server.AgentFacade;
import io.lumeo.service.server.CommandSuggestionService;
import io.lumeo.service.server.MonitoringService;
import io.lumeo.service.server.ServedPoolService;
import io.lumeo.service.server.StorageSystemRegistry;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// The groups of REST routes that a server mounts.
public final class RestEndpointRegistry {
  private RestEndpointRegistry() {}

  /// The tree `/api/v1/systems`. It needs no agent and no state, so every server has it.
  ///
  /// @param pool that the server serves
  public static EndpointGroup ofStorage(
      StorageSystemRegistry systems, Optional<? extends PoolHandle> pool) {
    var all =
        withTargetedRemedies(
            systems,
            new StorageSystemEndpoints(systems),
            new StorageChangeEndpoints(systems),
            new GrantEndpoints(systems),
            new ShareEndpoints(systems),
            new ClusterEndpoints(systems),
            new ObjectStorageEndpoints(systems),
            new CommandEndpoints(new CommandSuggestionService(systems)));
    return pool.isEmpty()
        ? all
        : join(
            all,
            new ServedPoolEndpoints(new ServedPoolService(systems, pool.get())),
            new RemoteDriverEndpoints(systems));
  }

  /// The routes that require an agent.
  ///
  /// @param version the Lumeo version
  public static EndpointGroup ofAgent(
      AgentFacade managed, StorageSystemRegistry systems, String version) {
    var policies = new PolicyEndpoints(managed, systems);
    var transfers = ConcurrentHashMap.<String>newKeySet();
    var monitoring = new MonitoringService(managed);
    return withTargetedRemedies(
        systems,
        new SnapshotEndpoints(systems, transfers),
        new ReplicaEndpoints(systems, transfers),
        new ScrubEndpoints(systems),
        new BackupEndpoints(systems),
        new FileBrowserEndpoints(systems),
        new ForecastEndpoints(managed, systems, monitoring, version),
        policies,
        new PolicyChangeEndpoints(systems, policies),
        new MigrationEndpoints(managed, systems),
        new AlertEndpoints(monitoring, systems),
        new ChannelEndpoints(systems),
        new GrowthRuleEndpoints(systems),
        new AuditAndReportEndpoints(monitoring),
        new ConfigurationEndpoints(systems));
  }

  /// Joins groups, and points the remedies of their errors at the storage of the request.
  private static EndpointGroup withTargetedRemedies(
      StorageSystemRegistry systems, EndpointGroup... groups) {
    return () ->
        join(groups).routes().stream()
            .map(route ->
                route.wrap(handler ->
                    call -> {
                      try {
                        return handler.handle(call);
                      } catch (StorageException failure) {
                        throw failure.mapRemedies(
                            remedy -> remedy.withDefaultOptions(options(systems, route, call)));
                      }
                    }))
            .toList();
  }

  /// The error of a copy or a failback may concern either system.
  private static List<String> options(
      StorageSystemRegistry systems, ApiRoute route, RequestContext call) {
    return route.template().startsWith(StorageSystemEndpoints.SYSTEM)
            && !route.template().matches(".*/(copy|failback)")
        ? systems.commandOptions(call.pathParam("system"))
        : systems.commandOptions();
  }

  private static EndpointGroup join(EndpointGroup... groups) {
    return () -> Stream.of(groups).flatMap(group -> group.routes().stream()).toList();
  }
}
