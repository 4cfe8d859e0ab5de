package io.lumeo.rest.operations;

import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.ScrubReport;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.backup.ScrubService;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The route that scrubs a pool. It uses only repositories that the server already knows.
record ScrubEndpoints(StorageSystemRegistry systems) implements EndpointGroup {
  /// A request to scrub a pool.
  ///
  /// @param mode null to check; `repair-copies` and `accept` need an administrator
  /// @param readBytesPerSecond null for the configured limit
  public record PoolScrubRequest(@Nullable ScrubMode mode, @Nullable Long readBytesPerSecond) {}

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "POST",
                StorageSystemEndpoints.SYSTEM + "/pools/{pool}/scrub",
                "verifies the data of a pool, and repairs it",
                this::scrub)
            .consumes(HttpBodyType.one(PoolScrubRequest.class))
            .produces(HttpBodyType.one(ScrubReport.class))
            .storageChange());
  }

  private ApiResponse scrub(RequestContext call) throws IOException {
    var wanted = call.body(PoolScrubRequest.class);
    var mode = Objects.requireNonNullElse(wanted.mode(), ScrubMode.CHECK);

    return ApiResponse.ok(
        new ScrubService(HttpUserInteraction.context(systems, call))
            .scrub(
                new StorageAddress(call.pathParam("system"), call.pathParam("pool")),
                new ScrubService.ScrubSpec(
                    mode, wanted.readBytesPerSecond(), List.of(), null, null)));
  }
}
