package io.lumeo.agent.monitoring;

import io.lumeo.alerts.metrics.PrometheusMetricsPage;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.HttpLimits;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.HttpServer;
import io.lumeo.http.HttpServerExchange;
import io.lumeo.http.HttpServerRequest;
import io.lumeo.http.RequestContext;
import io.lumeo.http.RequestRouter;
import io.lumeo.problem.ProblemCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;

/// Serves Prometheus metrics and `/health`, on loopback only. It serves collected data, so a
/// request never makes the agent access storage.
final class MetricsServer implements AutoCloseable {
  /// Each scrape holds a page in memory and any local user may ask, so one more closes the oldest.
  static final int MAX_SCRAPES = 4;

  private final HttpServer server =
      new HttpServer(HttpServer.Profile.API, HttpLimits.DEFAULT, Set.of());
  private final Deque<HttpServerExchange> scrapes = new ConcurrentLinkedDeque<>();
  private final ApiRoute metrics;
  private final RequestRouter router;
  private int port;

  private MetricsServer(PrometheusMetricsPage page, InstantSource clock) {
    metrics = ApiRoute.of("GET", "/metrics", "the metrics", _ -> render(page, clock)).permitAll();
    var health =
        ApiRoute.of("GET", "/health", "liveness", _ -> ApiResponse.ok(Map.of("status", "ok")));
    router = new RequestRouter(List.of(metrics, health.permitAll()));
  }

  /// Begins to serve.
  ///
  /// @param port 0 for any that is free
  /// @throws IOException if the port is taken, naming it
  static MetricsServer open(int port, PrometheusMetricsPage page, InstantSource clock)
      throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    var opened = new MetricsServer(page, clock);
    try {
      opened.port = opened.server.listen(address, null, opened::handle).getPort();
      return opened;
    } catch (IOException e) {
      throw new IOException(
          ("metrics cannot be served on %s:%d: %s; choose another port under 'metrics', or"
                  + " port 0 to disable metrics")
              .formatted(address.getHostString(), port, e.getMessage()),
          e);
    }
  }

  private ApiResponse handle(HttpServerRequest request) throws IOException {
    var match = router.resolve(request);
    var call = match.call(request, CallerIdentity.anonymous(request.address()));
    return match.route().equals(metrics)
        ? scrape(call, request.exchange())
        : match.route().handle(call);
  }

  private ApiResponse scrape(RequestContext call, HttpServerExchange exchange) throws IOException {
    scrapes.add(exchange);
    exchange.onClose(() -> scrapes.remove(exchange));
    if (scrapes.size() > MAX_SCRAPES) {
      Optional.ofNullable(scrapes.poll()).ifPresent(HttpServerExchange::disconnect);
    }
    synchronized (this) { // one page is rendered at a time
      if (!scrapes.contains(exchange)) {
        throw new HttpProblemException(
            ProblemCode.TOO_MANY,
            "this metrics request was cancelled because a newer scrape arrived");
      }
      return metrics.handle(call);
    }
  }

  /// On a platform thread: the agent's own work needs the virtual ones.
  private static ApiResponse render(PrometheusMetricsPage page, InstantSource clock) {
    var text =
        CompletableFuture.supplyAsync(
            () -> page.text(clock.instant()), Thread.ofPlatform().daemon().name("metrics")::start);
    return ApiResponse.of(200, PrometheusMetricsPage.CONTENT_TYPE, text.join());
  }

  int port() {
    return port;
  }

  @Override
  public void close() {
    scrapes.forEach(HttpServerExchange::disconnect);
    server.close();
  }
}
