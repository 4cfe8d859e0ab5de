package io.lumeo.cluster.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.network.SerialEventLoop;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.RpcTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ErasureCodingRoutesTest {
  private static final int QUERIES = ErasureCodingRoutes.MAX_QUERIES_PER_PAGE + 10;

  @Test
  void reportOfALargeHealthyClusterIsPaged() throws IOException {
    try (var loop = new SerialEventLoop("test", Throwable::printStackTrace)) {
      var routes =
          new ErasureCodingRoutes(new BlockingClusterClient(loop, new HealthyLeader(), "m:9000"));

      long next = routes.recoverable(0).next();

      assertThat(next).isEqualTo(ErasureCodingRoutes.MAX_QUERIES_PER_PAGE);
      assertThat(routes.recoverable(next).next()).isZero();
    }
  }

  /// Scans one file per query.
  private static final class HealthyLeader implements RpcTransport {
    @Override
    @SuppressWarnings("unchecked") // the cast of the request determines R
    public <R extends Record> CompletableFuture<R> call(
        String address, ClusterRequest<R> request, Duration timeout) {
      long next = (((ClusterFileRequest.ListUnhealthyFiles) request).afterId() + 1) % QUERIES;
      return CompletableFuture.completedFuture(
          (R) new ClusterFileRequest.UnhealthyFilePage(List.of(), next));
    }
  }
}
