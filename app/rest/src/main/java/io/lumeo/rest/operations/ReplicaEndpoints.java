package io.lumeo.rest.operations;

import static io.lumeo.rest.operations.StorageSystemEndpoints.SYSTEM;
import static io.lumeo.rest.operations.StorageSystemEndpoints.address;

import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.backup.SnapshotCopyDestination;
import io.lumeo.service.replica.FailbackService;
import io.lumeo.service.replica.ReplicaService;
import io.lumeo.service.replica.ReplicaService.ReplicaRow;
import io.lumeo.service.server.StorageSystemRegistry;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The REST routes that list and promote replicas, and fail back.
///
/// A promotion is a clone, which an operator may create. A failback sends a volume's content
/// elsewhere, so it needs an administrator, as a copy does, and takes only configured systems.
///
/// @param running the transfers that the server's requests are running; thread-safe
record ReplicaEndpoints(StorageSystemRegistry systems, Set<String> running)
    implements EndpointGroup {
  private static final String REPLICAS = SYSTEM + "/replicas";

  /// A request to promote a replica.
  ///
  /// @param name of the new volume; null for that of the original
  public record PromotionRequest(@Nullable String name) {}

  /// Where the original of a promoted volume is.
  ///
  /// @param system a configured one
  /// @param pool a thin pool of it; null for the only one
  public record FailbackRequest(String system, @Nullable String pool) {}

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of("GET", REPLICAS, "lists the replicas of other systems' volumes", this::list)
            .produces(HttpBodyType.many(ReplicaRow.class)),
        ApiRoute.of(
                "POST",
                REPLICAS + "/{replica}/promote",
                "promotes a replica to a writable volume",
                this::promote)
            .queryParam(ApiRoute.DRY_RUN, "boolean")
            .consumes(HttpBodyType.one(PromotionRequest.class))
            .produces(HttpBodyType.one(OperationResultView.class))
            .storageChange(),
        ApiRoute.of(
                "POST",
                SYSTEM + "/volumes/{volume}/failback",
                "returns the content of a promoted volume to its original",
                this::failBack)
            .requireRole(UserRole.ADMINISTRATOR)
            .queryParam(ApiRoute.DRY_RUN, "boolean")
            .consumes(HttpBodyType.one(FailbackRequest.class))
            .produces(HttpBodyType.many(OperationResultView.class))
            .storageChange());
  }

  private ApiResponse list(RequestContext call) throws IOException {
    return ApiResponse.ok(new ReplicaService(context(call)).list(call.pathParam("system")));
  }

  private ApiResponse promote(RequestContext call) throws IOException {
    var name = call.body(PromotionRequest.class).name();
    var result =
        new ReplicaService(context(call)).promote(address(call, call.pathParam("replica")), name);
    return ApiResponse.ok(OperationResultView.of("replica.promote", result));
  }

  private ApiResponse failBack(RequestContext call) throws IOException {
    var wanted = call.body(FailbackRequest.class);
    var destination =
        new SnapshotCopyDestination(
            systems.member(wanted.system()).name(), Optional.ofNullable(wanted.pool()));
    var results =
        new FailbackService(context(call), running)
            .failBack(address(call, call.pathParam("volume")), destination);
    return ApiResponse.ok(
        results.stream().map(result -> OperationResultView.of("volume.failback", result)).toList());
  }

  private ServiceContext context(RequestContext call) throws IOException {
    return HttpUserInteraction.context(systems, call);
  }
}
