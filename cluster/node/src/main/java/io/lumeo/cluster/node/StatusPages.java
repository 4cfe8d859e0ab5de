package io.lumeo.cluster.node;

import io.lumeo.cluster.api.ApiJson;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.BodyType;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The monitoring routes of every node: `/metrics` and `/api/v1/health`. They are unauthenticated,
/// so they are read-only and reveal no volume names.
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

  List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of("GET", "/metrics", "Get this node's Prometheus metrics.", _ -> onLoop(this::metrics))
            .produces(BodyType.other(PROMETHEUS))
            .permitAll(),
        ApiRoute.of(
                "GET",
                "/api/v1/health",
                "Get this node's health; returns 503 if it is unhealthy.",
                _ -> onLoop(() -> health(report.problems())))
            .produces(BodyType.one(Health.class))
            .permitAll());
  }

  private ApiResponse metrics() {
    var metrics = new Metrics(cluster, node.id());
    report.measure(metrics);
    return ApiResponse.of(200, PROMETHEUS, metrics.text().getBytes(StandardCharsets.UTF_8));
  }

  private ApiResponse health(List<String> problems) {
    return ApiJson.answer(new Health(node.id(), node.role(), cluster, problems.isEmpty(), problems))
        .withStatus(problems.isEmpty() ? 200 : 503);
  }

  private ApiResponse onLoop(Supplier<ApiResponse> page) {
    return CompletableFuture.supplyAsync(page, loop)
        .completeOnTimeout(
            health(List.of("the event loop is not responding")),
            TIMEOUT.toMillis(),
            TimeUnit.MILLISECONDS)
        .join();
  }
}
