package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.pools.AllocationView;
import io.lumeo.pools.ExportView;
import io.lumeo.pools.StatusView;
import io.lumeo.rest.Page;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.service.server.ServedPoolService;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/// The resources that only the served pool has: its driver's details, and its NBD exports.
record ServedPoolResources(ServedPoolService served) implements ResourceGroup {
  private static final String POOL = SystemResources.SYSTEM + "/pools/{pool}";
  private static final String EXPORTS = SystemResources.SYSTEM + "/exports";

  /// The default resolution of the allocation map.
  private static final String USUAL_PARTS = "512";

  @Override
  public List<Route> routes() {
    return List.of(
        Route.of(
                "GET",
                POOL + "/details",
                "returns a pool's files, mode and counters",
                call -> Answer.ok(served.pool(call.segment("system"), call.segment("pool"))))
            .giving(Shape.one(io.lumeo.pools.PoolView.class)),
        Route.of("GET", POOL + "/status", "returns a pool's dm-thin status line", this::status)
            .giving(Shape.one(StatusView.class)),
        Route.of("GET", POOL + "/allocation", "returns a pool's allocation map", this::allocation)
            .asking("parts", "integer")
            .giving(Shape.one(AllocationView.class)),
        Route.of(
                "GET",
                EXPORTS,
                "lists the NBD exports",
                call ->
                    Page.of(
                        call,
                        served.exports(call.segment("system")),
                        ExportView::name,
                        Comparator.naturalOrder()))
            .paged()
            .giving(Shape.many(ExportView.class)),
        Route.of("GET", EXPORTS + "/{export}", "returns an export and its clients", this::export)
            .giving(Shape.one(ExportView.class)));
  }

  private Answer status(Call call) throws IOException {
    return Answer.ok(served.status(call.segment("system"), call.segment("pool")));
  }

  private Answer allocation(Call call) throws IOException {
    var parts = call.query("parts").orElse(USUAL_PARTS);
    try {
      return Answer.ok(
          served.allocation(call.segment("system"), call.segment("pool"), Integer.parseInt(parts)));
    } catch (NumberFormatException e) {
      throw new StorageException.InvalidArgument(
          "invalid parts '%s': expected a number".formatted(parts));
    }
  }

  private Answer export(Call call) throws IOException {
    var name = call.segment("export");
    var exports = served.exports(call.segment("system"));
    for (var export : exports) {
      if (export.name().equals(name)) {
        return Answer.ok(export);
      }
    }
    var some = exports.stream().map(ExportView::name).limit(10).collect(Collectors.joining(", "));
    throw new StorageException.NotFound(
        "export '%s' does not exist; available exports: %s".formatted(name, some));
  }
}
