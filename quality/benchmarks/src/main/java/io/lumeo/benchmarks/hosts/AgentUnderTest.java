package io.lumeo.benchmarks.hosts;

import io.lumeo.benchmarks.BenchmarkSubprocess;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Runs `lumeo up --agent-only` on a host that replays recorded output.
final class AgentUnderTest implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration BETWEEN_QUESTIONS = Duration.ofMillis(100);

  private final BenchmarkSubprocess program;
  private final Path configuration;
  private final URI metrics;
  private final HttpClient http = HttpClient.newHttpClient();

  private AgentUnderTest(BenchmarkSubprocess program, Path configuration, URI metrics) {
    this.program = program;
    this.configuration = configuration;
    this.metrics = metrics;
  }

  /// Starts the agent with these settings.
  static AgentUnderTest start(Path lumeo, RecordedHost host, String settings)
      throws IOException, InterruptedException {
    var directory = Files.createDirectory(host.directory().resolve("agent"));
    int port = freePort();
    var configuration =
        Files.writeString(
            directory.resolve("lumeo.yaml"),
            """
            state: %1$s/state
            audit:
              file: %1$s/audit.jsonl
            metrics:
              port: %2$d
            """
                    .formatted(directory, port)
                + settings);
    var command = host.on(lumeo.toString(), "up", "--agent-only", "--config=" + configuration);
    var program =
        BenchmarkSubprocess.start(
            directory.resolve("state/state.db"), directory.resolve("agent.log"), command);
    return new AgentUnderTest(
        program, configuration, URI.create("http://127.0.0.1:%d/metrics".formatted(port)));
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  long pid() {
    return program.pid();
  }

  /// Lets the agent run for a while.
  void runFor(Duration span) throws IOException, InterruptedException {
    program.runFor(span);
  }

  Path configuration() {
    return configuration;
  }

  /// Waits until `count` hosts have responded to the agent.
  void awaitHosts(int count) throws IOException, InterruptedException {
    var deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (hostsUp() < count) {
      if (System.nanoTime() > deadline) {
        throw new IOException(
            "%d of %d hosts answered the agent in %s".formatted(hostsUp(), count, TIMEOUT));
      }
      program.runFor(BETWEEN_QUESTIONS);
    }
  }

  /// Returns the age of the most recently discovered host's inventory. The metrics page is rendered
  /// once per poll and may lag by that much.
  double secondsSinceNewestInventory() throws IOException, InterruptedException {
    var page = page();
    return youngest(page, "lumeo_scrape_age_seconds")
        + youngest(page, "lumeo_inventory_age_seconds");
  }

  private static double youngest(List<String> page, String metric) {
    return page.stream()
        .filter(line -> line.startsWith(metric))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .min()
        .orElseThrow();
  }

  private long hostsUp() throws IOException, InterruptedException {
    return page().stream().filter(line -> line.matches("lumeo_host_up\\{.*} 1(\\.0)?")).count();
  }

  /// Returns the Prometheus metrics page, or an empty list if it is not served yet.
  private List<String> page() throws IOException, InterruptedException {
    try {
      var answer = http.send(HttpRequest.newBuilder(metrics).build(), BodyHandlers.ofString());
      return answer.body().lines().toList();
    } catch (java.net.ConnectException notYet) {
      return List.of();
    }
  }

  @Override
  public void close() throws IOException {
    http.close();
    program.close();
  }
}
