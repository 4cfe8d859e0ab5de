package io.lumeo.rest.operations;

import io.lumeo.rest.ResourceGroup;
import io.lumeo.rest.Route;
import java.util.List;
import java.util.stream.Stream;

/// All REST routes of operations.
public final class OperationsResources implements ResourceGroup {
  private final List<Route> routes;

  /// @param version of this program
  public OperationsResources(ManagedSystems managed, ServedSystems systems, String version) {
    var configuration = new ConfigurationResources(managed);
    var policies = new PolicyResources(managed);
    this.routes =
        Stream.of(
                new SnapshotResources(managed, systems),
                new ForecastResources(managed, version),
                policies,
                new PolicyChangeResources(managed, policies, configuration),
                new AlertResources(managed, systems),
                new RecordResources(managed),
                configuration)
            .flatMap(group -> group.routes().stream())
            .toList();
  }

  @Override
  public List<Route> routes() {
    return routes;
  }
}
