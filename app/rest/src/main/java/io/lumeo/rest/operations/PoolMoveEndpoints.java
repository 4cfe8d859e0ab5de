package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.problem.RemedyAction;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.move.PoolDirectoryMove;
import io.lumeo.service.move.ServedPoolMover;
import io.lumeo.service.server.ServedPoolService;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// The server's part of `lumeo pool move`. It writes to any directory, and leaves the host's mounts
/// and services to that command, so only the pool's owner may call it.
public record PoolMoveEndpoints(ServedPoolService pools, ServedPoolMover mover)
    implements EndpointGroup {
  /// A copy with a low rate limit can take weeks.
  private static final Duration DEADLINE = Duration.ofDays(90);

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "POST",
                StorageSystemEndpoints.SYSTEM + "/pools/{pool}/move",
                "copies the served pool to a directory, and then restarts the API there",
                this::move)
            .requireRole(UserRole.ADMINISTRATOR)
            .consumes(HttpBodyType.one(PoolDirectoryMove.PoolMoveRequest.class))
            .produces(HttpBodyType.one(PoolDirectoryMove.CopiedPool.class))
            .storageChange()
            .withDeadline(DEADLINE));
  }

  private ApiResponse move(RequestContext call) throws IOException {
    pools.pool(call.pathParam("system"), call.pathParam("pool"));
    var request = call.body(PoolDirectoryMove.PoolMoveRequest.class);
    if (call.caller().via() != CallerIdentity.AuthMethod.OWNER) {
      throw new StorageException.Denied(
          "a pool cannot be moved through the API, because the host's mounts and services must follow",
          RemedyAction.MOVE_POOL.of("DIRECTORY").withInstruction("run '{command}' on the server"));
    }
    if (!request.directory().startsWith("/") || request.directory().indexOf(0) >= 0) {
      throw new StorageException.InvalidArgument("'directory' must be an absolute path");
    }
    return ApiResponse.ok(mover.move(request, new HttpProgressAdapter(call)));
  }
}
