package io.lumeo.rest.operations;

import io.lumeo.pools.OpenPool;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.rest.Route;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The tree `/api/v1/systems`. It needs no agent and no state, so every server has it.
public final class StorageResources implements ResourceGroup {
  private final List<Route> routes = new ArrayList<>();

  /// @param pool that the server serves
  public StorageResources(ServedSystems systems, Optional<? extends OpenPool> pool) {
    routes.addAll(new SystemResources(systems).routes());
    routes.addAll(new ChangeResources(systems).routes());
    if (pool.isPresent()) {
      routes.addAll(new ServedPoolResources(systems, pool.get()).routes());
      routes.addAll(new DriverResources(systems).routes());
    }
  }

  @Override
  public List<Route> routes() {
    return routes;
  }
}
