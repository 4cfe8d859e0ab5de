package io.lumeo.cluster.api;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;

/// The last requests that took a node long. Thread-safe.
final class SlowRequests {
  /// Where the alarm of `lumeofs_api_latency_ms` begins.
  static final Duration THRESHOLD = Duration.ofMillis(50);

  private static final int KEPT = 100;

  private final Deque<Entry> entries = new ArrayDeque<>();

  /// A slow request.
  ///
  /// @param method of HTTP, or `RPC` for the cluster's own protocol
  /// @param timestamp when it arrived
  record Entry(String requestId, String method, String path, long durationMs, Instant timestamp) {}

  /// The slow requests, the newest first.
  record Listing(long thresholdMs, List<Entry> slowRequests) {}

  static String newId() {
    return UUID.randomUUID().toString();
  }

  /// Notes a request that has just ended, if it was slow.
  void note(Supplier<String> id, String method, String path, long beganNanos) {
    var took = Duration.ofNanos(System.nanoTime() - beganNanos);
    if (took.compareTo(THRESHOLD) >= 0) {
      add(new Entry(id.get(), method, path, took.toMillis(), Instant.now().minus(took)));
    }
  }

  synchronized Listing listing() {
    return new Listing(THRESHOLD.toMillis(), List.copyOf(entries));
  }

  private synchronized void add(Entry entry) {
    entries.addFirst(entry);
    if (entries.size() > KEPT) {
      entries.removeLast();
    }
  }
}
