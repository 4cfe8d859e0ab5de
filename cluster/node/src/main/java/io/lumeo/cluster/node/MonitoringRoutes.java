package io.lumeo.cluster.node;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.cluster.api.SnakeCaseJson;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.storage.iostat.IoSample;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The monitoring routes of every node. `/metrics` and `/api/v1/health` are unauthenticated, so
/// they are read-only and reveal no volume names.
final class MonitoringRoutes {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";

  private final NodeCredentials credentials;
  private final PeerIdentity node;
  private final String cluster;
  private final EventLoop loop;
  private final NodeHealthReporter report;

  /// The body of `/api/v1/health`.
  record NodeHealth(
      String node,
      PeerIdentity.Role role,
      String cluster,
      boolean healthy,
      List<String> problems,
      @JsonInclude(NON_NULL) @Nullable List<String> failedComponents) {}

  MonitoringRoutes(NodeCredentials credentials, EventLoop loop, NodeHealthReporter report) {
    this.credentials = credentials;
    this.node = credentials.peer();
    this.cluster = credentials.clusterUuid();
    this.loop = loop;
    this.report = report;
  }

  List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                "/metrics",
                "Get this node's Prometheus metrics.",
                _ -> onLoop(this::metrics, MonitoringRoutes::render))
            .produces(HttpBodyType.other(PROMETHEUS))
            .permitAll(),
        ApiRoute.of(
                "GET",
                "/api/v1/health",
                "Get this node's health; returns 503 if it is unhealthy.",
                _ -> onLoop(this::problems, this::health))
            .produces(HttpBodyType.one(NodeHealth.class))
            .permitAll(),
        ApiRoute.of(
                "GET",
                "/api/v1/stats/io",
                "Get the I/O counters of this node's volumes, disks and jobs.",
                _ ->
                    onLoop(
                        () -> IoSample.of(report.ioSources(cluster, node.id())),
                        SnakeCaseJson::response))
            .produces(HttpBodyType.one(IoSample.class)));
  }

  private NodeMetricsBuilder metrics() {
    var metrics = new NodeMetricsBuilder(cluster, node.id());
    report.collectMetrics(metrics);
    metrics.gauge(
        "certificate_remaining_seconds",
        "Time until the certificate of this node expires.",
        credentials.remainingValidity().toSeconds());
    return metrics;
  }

  private static ApiResponse render(NodeMetricsBuilder metrics) {
    return ApiResponse.of(200, PROMETHEUS, metrics.text().getBytes(StandardCharsets.UTF_8));
  }

  private List<String> problems() {
    return credentials
        .expiryError()
        .map(error -> List.of(error.problem().message()))
        .orElseGet(report::problems);
  }

  private ApiResponse health(List<String> problems) {
    var failed = report.failedComponents();
    return SnakeCaseJson.response(
            new NodeHealth(
                node.id(),
                node.role(),
                cluster,
                problems.isEmpty(),
                problems,
                failed.isEmpty() ? null : failed))
        .withStatus(problems.isEmpty() ? 200 : 503);
  }

  /// Collects on the event loop, but renders on the calling thread, because the loop runs all I/O.
  private <T> ApiResponse onLoop(Supplier<T> collect, Function<T, ApiResponse> render) {
    return CompletableFuture.supplyAsync(() -> Optional.of(collect.get()), loop)
        .completeOnTimeout(Optional.empty(), TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .join()
        .map(render)
        .orElseGet(() -> health(List.of("the event loop is not responding")));
  }
}
