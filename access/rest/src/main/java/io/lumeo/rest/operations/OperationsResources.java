package io.lumeo.rest.operations;

import io.lumeo.rest.ResourceGroup;
import io.lumeo.rest.Route;
import java.util.List;
import java.util.stream.Stream;

/// All resources of operations.
public final class OperationsResources implements ResourceGroup {
  private final List<Route> routes;

  /// @param version of this program
  public OperationsResources(ManagedSystems estate, ServedSystems systems, String version) {
    var configuration = new ConfigurationResources(estate);
    var policies = new PolicyResources(estate);
    this.routes =
        Stream.of(
                new SnapshotResources(estate, systems),
                new ForecastResources(estate, version),
                policies,
                new PolicyChangeResources(estate, policies, configuration),
                new AlertResources(estate, systems),
                new RecordResources(estate),
                configuration)
            .flatMap(group -> group.routes().stream())
            .toList();
  }

  @Override
  public List<Route> routes() {
    return routes;
  }
}
