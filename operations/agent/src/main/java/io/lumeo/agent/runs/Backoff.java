package io.lumeo.agent.runs;

import io.lumeo.agent.process.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// Exponential backoff for failed actions, per object: one minute, doubling up to a limit.
final class Backoff {
  private static final Duration SHORTEST = Duration.ofMinutes(1);

  private final TimeSource time;
  private final Duration longest;
  private final SortedMap<String, Failure> failures = new TreeMap<>();

  private record Failure(int times, long nanos, String reason) {}

  Backoff(TimeSource time, Duration longest) {
    this.time = time;
    this.longest = longest;
  }

  /// The remaining delay; zero for none.
  Duration pause(String what) {
    var failure = failures.get(what);
    if (failure == null) {
      return Duration.ZERO;
    }
    var pause = SHORTEST.multipliedBy(1L << Math.min(failure.times() - 1, 6));
    var left =
        (pause.compareTo(longest) < 0 ? pause : longest).minusNanos(time.nanos() - failure.nanos());
    return left.isNegative() ? Duration.ZERO : left;
  }

  /// The number of consecutive failures.
  int failures(String what) {
    var failure = failures.get(what);
    return failure == null ? 0 : failure.times();
  }

  /// The reason of each failing object.
  List<String> reasons() {
    return failures.values().stream().map(Failure::reason).distinct().toList();
  }

  void failed(String what, String reason) {
    failures.put(what, new Failure(failures(what) + 1, time.nanos(), reason));
  }

  void succeeded(String what) {
    failures.remove(what);
  }

  /// Forgets objects that are no longer attempted.
  void keepOnly(Set<String> wanted) {
    failures.keySet().retainAll(wanted);
  }
}
