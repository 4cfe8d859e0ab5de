package io.lumeo.benchmarks;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Simulates the REST clients of a large site: many event subscribers, fifty requests per second,
/// and one volume change per second.
///
/// Requests are sent on a fixed schedule, so that latencies include queueing (no coordinated
/// omission).
final class RestLoadGenerator implements AutoCloseable {
  static final int WATCHERS = 200;

  private static final int ASKED_PER_SECOND = 50;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final String LAST = "last";

  private static final List<String> READS =
      List.of(
          "/api/v1/systems/local/volumes?limit=100",
          "/api/v1/systems/local/volumes/v7",
          "/api/v1/systems/local/exports",
          "/api/v1/systems/local/pools",
          "/api/v1/systems",
          "/api/v1/alerts",
          "/api/v1/audit",
          "/metrics",
          "/health/ready");

  private final BenchmarkRestClient api;
  private final List<InputStream> streams = new ArrayList<>();
  private final CountDownLatch waiting = new CountDownLatch(WATCHERS);

  private RestLoadGenerator(BenchmarkRestClient api) {
    this.api = api;
  }

  /// Returns when all subscribers are connected.
  static RestLoadGenerator gather(BenchmarkRestClient api)
      throws IOException, InterruptedException {
    var crowd = new RestLoadGenerator(api);
    for (int i = 0; i < WATCHERS; i++) {
      var stream = api.events();
      crowd.streams.add(stream);
      Thread.ofVirtual().start(() -> crowd.watch(stream));
    }
    return crowd;
  }

  private void watch(InputStream stream) {
    try (var lines = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8))) {
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.startsWith("data: ") && line.contains("\"name\":\"" + LAST + "\"")) {
          waiting.countDown();
          return;
        }
      }
    } catch (IOException e) {
      BenchmarkProgressLog.print("a watcher lost its connection: " + e.getMessage());
    }
  }

  /// The measured latencies.
  ///
  /// @param millis by request path
  record LoadResult(Map<String, Queue<Double>> millis, Queue<String> failures) {
    LoadResult() {
      this(new ConcurrentHashMap<>(), new ConcurrentLinkedQueue<>());
    }

    private void took(String read, double time) {
      millis.computeIfAbsent(read, _ -> new ConcurrentLinkedQueue<>()).add(time);
    }

    void add(LoadResult more) {
      more.millis.forEach((read, times) -> times.forEach(time -> took(read, time)));
      failures.addAll(more.failures);
    }

    List<String> kinds() {
      return READS.stream().filter(millis::containsKey).toList();
    }

    LatencyDistribution of(String read) {
      return new LatencyDistribution(List.copyOf(millis.get(read)));
    }

    LatencyDistribution all() {
      return new LatencyDistribution(millis.values().stream().flatMap(Queue::stream).toList());
    }
  }

  /// A request whose latency is measured.
  private interface TimedRequest {
    void ask() throws IOException, InterruptedException;
  }

  /// Generates load for the given time and waits for all responses.
  LoadResult ask(Duration span) {
    var asked = new LoadResult();
    var began = System.nanoTime();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < span.toSeconds() * ASKED_PER_SECOND; i++) {
        var due = began + i * TimeUnit.SECONDS.toNanos(1) / ASKED_PER_SECOND;
        var read = READS.get(i % READS.size());
        waitUntil(due);
        threads.execute(() -> {
          if (isDone(asked, () -> api.get(read))) {
            asked.took(read, (System.nanoTime() - due) / 1e6);
          }
        });
        if (i % ASKED_PER_SECOND == 0) {
          var change = "{\"tags\": [\"changed-%d\"]}".formatted(i);
          threads.execute(
              () -> isDone(asked, () -> api.patch("/api/v1/systems/local/volumes/v0", change)));
        }
      }
    }
    return asked;
  }

  private static boolean isDone(LoadResult asked, TimedRequest question) {
    try {
      question.ask();
      return true;
    } catch (IOException e) {
      asked.failures().add(String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  private static void waitUntil(long nanoTime) {
    for (long left = nanoTime - System.nanoTime(); left > 0; left = nanoTime - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }

  /// Returns the subscribers that did not receive a final event and were therefore dropped.
  List<String> missed() throws IOException, InterruptedException {
    api.post(
        "/api/v1/systems/local/volumes",
        "{\"name\": \"%s\", \"sizeBytes\": 1048576}".formatted(LAST));
    return waiting.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        ? List.of()
        : java.util.Collections.nCopies(
            (int) waiting.getCount(), "a watcher missed the last event");
  }

  @Override
  public void close() throws IOException {
    for (var stream : streams) {
      stream.close();
    }
  }
}
