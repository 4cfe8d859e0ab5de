package io.lumeo.agent.runs;

import io.lumeo.common.process.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// Exponential backoff for failed actions, per object: one minute, doubling up to a limit.
final class Backoff {
  private static final Duration MIN_DELAY = Duration.ofMinutes(1);

  private final TimeSource time;
  private final Duration maxDelay;
  private final SortedMap<String, Failure> failures = new TreeMap<>();

  private record Failure(int times, long nanos, String reason) {}

  Backoff(TimeSource time, Duration maxDelay) {
    this.time = time;
    this.maxDelay = maxDelay;
  }

  /// The remaining delay; zero for none.
  Duration pause(String key) {
    var failure = failures.get(key);
    if (failure == null) {
      return Duration.ZERO;
    }
    var pause = MIN_DELAY.multipliedBy(1L << Math.min(failure.times() - 1, 6));
    var left =
        (pause.compareTo(maxDelay) < 0 ? pause : maxDelay)
            .minusNanos(time.nanos() - failure.nanos());
    return left.isNegative() ? Duration.ZERO : left;
  }

  /// The number of consecutive failures.
  int failures(String key) {
    var failure = failures.get(key);
    return failure == null ? 0 : failure.times();
  }

  /// The reason of each failing object.
  List<String> reasons() {
    return failures.values().stream().map(Failure::reason).distinct().toList();
  }

  void failed(String key, String reason) {
    failures.put(key, new Failure(failures(key) + 1, time.nanos(), reason));
  }

  void succeeded(String key) {
    failures.remove(key);
  }

  /// Forgets objects that are no longer attempted.
  void keepOnly(Set<String> wanted) {
    failures.keySet().retainAll(wanted);
  }
}
