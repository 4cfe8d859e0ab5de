package io.lumeo.agent.runs;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/// A rate limit of once an hour per key. Not thread-safe.
final class HourlyRateLimiter {
  private static final Duration PERIOD = Duration.ofHours(1);

  private final Map<String, Instant> last = new HashMap<>();

  /// Whether it may happen now; if so, that counts. A clock that was set back does not block it.
  boolean tryAcquire(String key, Instant now) {
    var before = last.get(key);
    if (before != null && !now.isBefore(before) && now.isBefore(before.plus(PERIOD))) {
      return false;
    }
    last.put(key, now);
    return true;
  }

  boolean wasAcquiredAt(String key, Instant at) {
    return at.equals(last.get(key));
  }

  /// Forgets the keys of objects that no longer exist.
  void keepOnly(Set<String> keys) {
    last.keySet().retainAll(keys);
  }

  void reset(String key) {
    last.remove(key);
  }
}
