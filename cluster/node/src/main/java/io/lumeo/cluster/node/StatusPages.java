package io.lumeo.cluster.node;

import io.lumeo.cluster.api.Reply;
import io.lumeo.cluster.api.Route;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Peer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// What every node tells monitoring: `/metrics` and `/api/v1/health`. Anybody may ask, so nothing
/// here names a volume or changes anything.
final class StatusPages {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";

  private final Peer node;
  private final String cluster;
  private final EventLoop loop;
  private final NodeReport report;

  /// The body of `/api/v1/health`.
  record Health(
      String node, Peer.Role role, String cluster, boolean healthy, List<String> problems) {}

  StatusPages(Peer node, String cluster, EventLoop loop, NodeReport report) {
    this.node = node;
    this.cluster = cluster;
    this.loop = loop;
    this.report = report;
  }

  List<Route> routes() {
    return List.of(
        Route.download(
                "GET",
                "/metrics",
                "The figures of this node.",
                PROMETHEUS,
                _ -> onLoop(this::metrics))
            .forAnybody(),
        Route.json(
                "GET",
                "/api/v1/health",
                "Whether this node can do its work; with status 503 if not.",
                Health.class,
                _ -> onLoop(() -> health(report.problems())))
            .forAnybody());
  }

  private Reply metrics() {
    var metrics = new Metrics(cluster, node.id());
    report.measure(metrics);
    return Reply.text(PROMETHEUS, metrics.text());
  }

  private Reply health(List<String> problems) {
    return Reply.json(new Health(node.id(), node.role(), cluster, problems.isEmpty(), problems))
        .withStatus(problems.isEmpty() ? 200 : 503);
  }

  private Reply onLoop(Supplier<Reply> page) {
    return CompletableFuture.supplyAsync(page, loop)
        .completeOnTimeout(
            health(List.of("its event loop does not answer")),
            TIMEOUT.toMillis(),
            TimeUnit.MILLISECONDS)
        .join();
  }
}
