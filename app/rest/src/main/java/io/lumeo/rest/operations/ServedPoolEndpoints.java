package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.pools.NbdExportView;
import io.lumeo.pools.PoolAllocationView;
import io.lumeo.pools.PoolStatusLineView;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.rest.Paginator;
import io.lumeo.service.server.ServedPoolService;
import io.lumeo.storage.iostat.IoSample;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/// The resources that only the served pool has: its driver's details, and its NBD exports.
record ServedPoolEndpoints(ServedPoolService served) implements EndpointGroup {
  private static final String POOL = StorageSystemEndpoints.SYSTEM + "/pools/{pool}";
  private static final String EXPORTS = StorageSystemEndpoints.SYSTEM + "/exports";

  /// The default resolution of the allocation map.
  private static final String DEFAULT_PARTS = "512";

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                POOL + "/details",
                "returns a pool's files, mode and counters",
                call ->
                    ApiResponse.ok(served.pool(call.pathParam("system"), call.pathParam("pool"))))
            .produces(HttpBodyType.one(io.lumeo.pools.ThinPoolView.class)),
        ApiRoute.of("GET", POOL + "/status", "returns a pool's dm-thin status line", this::status)
            .produces(HttpBodyType.one(PoolStatusLineView.class)),
        ApiRoute.of(
                "GET", POOL + "/allocation", "returns a pool's allocation map", this::allocation)
            .queryParam("parts", "integer")
            .produces(HttpBodyType.one(PoolAllocationView.class)),
        ApiRoute.of(
                "GET",
                EXPORTS,
                "lists the NBD exports",
                call ->
                    Paginator.of(
                        call,
                        served.exports(call.pathParam("system")),
                        NbdExportView::name,
                        Comparator.naturalOrder()))
            .paged()
            .produces(HttpBodyType.many(NbdExportView.class)),
        ApiRoute.of(
                "GET",
                StorageSystemEndpoints.SYSTEM + "/io-counters",
                "returns the cumulative I/O counters and latency histograms",
                call -> ApiResponse.ok(served.ioCounters(call.pathParam("system"))))
            .produces(HttpBodyType.one(IoSample.class)),
        ApiRoute.of("GET", EXPORTS + "/{export}", "returns an export and its clients", this::export)
            .produces(HttpBodyType.one(NbdExportView.class)));
  }

  private ApiResponse status(RequestContext call) throws IOException {
    return ApiResponse.ok(served.status(call.pathParam("system"), call.pathParam("pool")));
  }

  private ApiResponse allocation(RequestContext call) throws IOException {
    var parts = call.query("parts").orElse(DEFAULT_PARTS);
    try {
      return ApiResponse.ok(
          served.allocation(
              call.pathParam("system"), call.pathParam("pool"), Integer.parseInt(parts)));
    } catch (NumberFormatException e) {
      throw new StorageException.InvalidArgument(
          "invalid 'parts' value '%s': expected a number".formatted(parts));
    }
  }

  private ApiResponse export(RequestContext call) throws IOException {
    var name = call.pathParam("export");
    var export = served.export(call.pathParam("system"), name);
    if (export.isPresent()) {
      return ApiResponse.ok(export.get());
    }
    var exports = served.exports(call.pathParam("system"));
    var some =
        exports.stream().map(NbdExportView::name).limit(10).collect(Collectors.joining(", "));
    throw new StorageException.NotFound(
        "export '%s' does not exist; available exports: %s".formatted(name, some));
  }
}
