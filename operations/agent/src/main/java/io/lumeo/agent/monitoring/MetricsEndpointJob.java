package io.lumeo.agent.monitoring;

import io.lumeo.agent.PeriodicJob;
import io.lumeo.alerts.metrics.PrometheusMetricsPage;
import io.lumeo.configuration.Configuration;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs the Prometheus endpoint on the configured port, and follows port changes. A busy port is
/// retried and blocks nothing else.
///
/// Thread-safe, but only one thread may run the job at a time.
final class MetricsEndpointJob implements PeriodicJob, AutoCloseable {
  private static final Duration EVERY = Duration.ofSeconds(15);

  private final PrometheusMetricsPage page;
  private final InstantSource clock;
  private final Supplier<Configuration> configuration;
  private @Nullable MetricsServer server;

  MetricsEndpointJob(
      PrometheusMetricsPage page, InstantSource clock, Supplier<Configuration> configuration) {
    this.page = page;
    this.clock = clock;
    this.configuration = configuration;
  }

  @Override
  public String name() {
    return "metrics";
  }

  @Override
  public synchronized Instant perform(Instant now) throws IOException {
    var wanted = configuration.get().metrics().port();
    if (server != null && server.port() != wanted) {
      close();
    }
    if (server == null && wanted > 0) {
      server = MetricsServer.open(wanted, page, clock);
    }
    return now.plus(EVERY);
  }

  @Override
  public synchronized void close() {
    if (server != null) {
      server.close();
      server = null;
    }
  }
}
