package io.lumeo.http;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;

/// A bounded log of recent requests that exceeded a latency threshold. Thread-safe.
public final class SlowRequestLog {
  private final Duration threshold;
  private final int capacity;
  private final Deque<SlowRequest> latest = new ArrayDeque<>();

  /// A slow request.
  ///
  /// @param path without its query, which may hold secrets
  /// @param timestamp when it arrived
  public record SlowRequest(
      String requestId, String method, String path, long durationMs, Instant timestamp) {}

  public SlowRequestLog(Duration threshold, int capacity) {
    this.threshold = threshold;
    this.capacity = capacity;
  }

  /// Records a request that has just ended, if it was slow.
  ///
  /// @param startNanos its start, from [System#nanoTime]
  public void record(Supplier<String> id, String method, String path, long startNanos) {
    var elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    if (elapsed.compareTo(threshold) >= 0) {
      add(
          new SlowRequest(
              id.get(), method, path, elapsed.toMillis(), Instant.now().minus(elapsed)));
    }
  }

  /// Returns the requests, newest first.
  public synchronized List<SlowRequest> list() {
    return List.copyOf(latest);
  }

  private synchronized void add(SlowRequest request) {
    latest.addFirst(request);
    if (latest.size() > capacity) {
      latest.removeLast();
    }
  }
}
