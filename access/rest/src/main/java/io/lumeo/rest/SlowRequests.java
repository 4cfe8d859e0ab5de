package io.lumeo.rest;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;

/// Remembers the latest requests that took longer than they should.
final class SlowRequests {
  static final Duration SLOW = Duration.ofMillis(250);
  private static final int MOST_KEPT = 200;

  private final ArrayDeque<SlowRequest> latest = new ArrayDeque<>();
  private final long slowNanos;

  /// A request that took long.
  ///
  /// @param id as in the log, where its lines have it as `request`
  /// @param path without its query, which may tell more than it should
  record SlowRequest(long id, String method, String path, long durationMillis, Instant at) {}

  /// @param slow the least time that counts as slow
  SlowRequests(Duration slow) {
    this.slowNanos = slow.toNanos();
  }

  void done(long number, Request request, long tookNanos) {
    if (tookNanos >= slowNanos) {
      add(number, request, Duration.ofNanos(tookNanos).toMillis(), Instant.now());
    }
  }

  private synchronized void add(long number, Request request, long tookMillis, Instant at) {
    latest.addFirst(new SlowRequest(number, request.method(), request.rawPath(), tookMillis, at));
    if (latest.size() > MOST_KEPT) {
      latest.removeLast();
    }
  }

  /// The latest first.
  synchronized List<SlowRequest> list() {
    return List.copyOf(latest);
  }
}
