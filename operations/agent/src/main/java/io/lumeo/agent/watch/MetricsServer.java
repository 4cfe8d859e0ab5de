package io.lumeo.agent.watch;

import io.lumeo.alerts.metrics.MetricsPage;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Caller;
import io.lumeo.http.Exchange;
import io.lumeo.http.HttpLimits;
import io.lumeo.http.HttpProblem;
import io.lumeo.http.HttpServer;
import io.lumeo.http.Request;
import io.lumeo.http.Route;
import io.lumeo.http.Router;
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
  static final int MOST_SCRAPES = 4;

  private final HttpServer server =
      new HttpServer(HttpServer.Profile.API, HttpLimits.DEFAULT, Set.of());
  private final Deque<Exchange> scrapes = new ConcurrentLinkedDeque<>();
  private final Route metrics;
  private final Router router;
  private int port;

  private MetricsServer(MetricsPage page, InstantSource clock) {
    metrics = Route.of("GET", "/metrics", "the metrics", _ -> render(page, clock)).open();
    var health = Route.of("GET", "/health", "liveness", _ -> Answer.ok(Map.of("status", "ok")));
    router = new Router(List.of(metrics, health.open()));
  }

  /// Begins to serve.
  ///
  /// @param port 0 for any that is free
  /// @throws IOException if the port is taken, naming it
  static MetricsServer open(int port, MetricsPage page, InstantSource clock) throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    var opened = new MetricsServer(page, clock);
    try {
      opened.port = opened.server.listen(address, null, opened::answer).getPort();
      return opened;
    } catch (IOException e) {
      throw new IOException(
          "metrics cannot be served on %s:%d: %s; choose another port under 'metrics', or 0 for none"
              .formatted(address.getHostString(), port, e.getMessage()),
          e);
    }
  }

  private Answer answer(Request request) throws IOException {
    var match = router.resolve(request);
    var call = match.call(request, Caller.nobody(request.address()));
    return match.route().equals(metrics)
        ? scrape(call, request.exchange())
        : match.route().answer(call);
  }

  private Answer scrape(Call call, Exchange exchange) throws IOException {
    scrapes.add(exchange);
    exchange.onClose(() -> scrapes.remove(exchange));
    if (scrapes.size() > MOST_SCRAPES) {
      Optional.ofNullable(scrapes.poll()).ifPresent(Exchange::disconnect);
    }
    synchronized (this) { // one page is rendered at a time
      if (!scrapes.contains(exchange)) {
        throw new HttpProblem(ProblemCode.TOO_MANY, "a newer scrape has replaced this one");
      }
      return metrics.answer(call);
    }
  }

  /// On a platform thread: the agent's own work needs the virtual ones.
  private static Answer render(MetricsPage page, InstantSource clock) {
    var text =
        CompletableFuture.supplyAsync(
            () -> page.text(clock.instant()), Thread.ofPlatform().daemon().name("metrics")::start);
    return Answer.of(200, MetricsPage.CONTENT_TYPE, text.join());
  }

  int port() {
    return port;
  }

  @Override
  public void close() {
    scrapes.forEach(Exchange::disconnect);
    server.close();
  }
}
