package io.lumeo.accounts;

import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;

/// Rate limiter for failed logins, per user and per address, over a sliding window. Kept in memory,
/// and bounded so that an attacker cannot exhaust it.
final class LoginRateLimiter {
  static final Duration WINDOW = Duration.ofMinutes(10);
  static final int MAX_FAILURES_PER_USER = 10;

  /// Several users may share an address.
  static final int MAX_FAILURES_PER_ADDRESS = 50;

  private static final int MAX_ENTRIES = 10_000;

  /// Recent successful logins, as `user … at …`. Guessing from elsewhere does not lock the user out
  /// at these addresses.
  private final LinkedHashSet<String> known = new LinkedHashSet<>();

  /// The instants of the latest failures, by `user …` or `address …`, the oldest key first.
  private final Map<String, ArrayDeque<Instant>> failures = new LinkedHashMap<>();

  /// How long until the next attempt is accepted; zero for now.
  synchronized Duration retryAfter(String user, String address, Instant now) {
    var one = retryAfter(userKey(user, address), MAX_FAILURES_PER_USER, now);
    var other = retryAfter(addressKey(address), MAX_FAILURES_PER_ADDRESS, now);
    return one.compareTo(other) > 0 ? one : other;
  }

  private Duration retryAfter(String key, int limit, Instant now) {
    var times = failures.get(key);
    if (times == null || times.size() < limit) {
      return Duration.ZERO;
    }
    var wait = Duration.between(now, times.getFirst().plus(WINDOW));
    return wait.isNegative() ? Duration.ZERO : wait;
  }

  /// Counts an attempt as failed in advance, as many may come at once; [#recordSuccess] reverts
  /// that.
  ///
  /// @return how long to wait; zero if the attempt may proceed
  synchronized Duration beginAttempt(String user, String address, Instant now) {
    var wait = retryAfter(user, address, now);
    if (wait.isZero()) {
      recordFailure(user, address, now);
    }
    return wait;
  }

  /// Counts an attempt that has no user name.
  synchronized Duration beginAttempt(String address, Instant now) {
    var wait = retryAfter(addressKey(address), MAX_FAILURES_PER_ADDRESS, now);
    if (wait.isZero()) {
      recordFailure(addressKey(address), MAX_FAILURES_PER_ADDRESS, now);
    }
    return wait;
  }

  synchronized void recordFailure(String user, String address, Instant now) {
    recordFailure(userKey(user, address), MAX_FAILURES_PER_USER, now);
    recordFailure(addressKey(address), MAX_FAILURES_PER_ADDRESS, now);
  }

  private void recordFailure(String key, int limit, Instant now) {
    var times = failures.remove(key);
    if (times == null) {
      times = new ArrayDeque<>();
    }
    times.addLast(now);
    if (times.size() > limit) {
      times.removeFirst();
    }
    failures.put(key, times);
    if (failures.size() > MAX_ENTRIES) {
      failures.remove(failures.keySet().iterator().next());
    }
  }

  /// A correct password clears the user's failures.
  synchronized void recordSuccess(String user, String address) {
    failures.remove(userKey(user, address));
    recordSuccess(address);
    known.add("user %s at %s".formatted(user, addressKey(address)));
    if (known.size() > MAX_ENTRIES) {
      known.removeFirst();
    }
  }

  synchronized void recordSuccess(String address) {
    var times = failures.get(addressKey(address));
    if (times != null) {
      times.pollLast();
    }
  }

  private String userKey(String user, String address) {
    var here = "user %s at %s".formatted(user, addressKey(address));
    return known.contains(here) ? here : "user " + user;
  }

  /// IPv6 counts per /64, since one client controls the whole network.
  private static String addressKey(String address) {
    return "address "
        + (address.contains(":")
            ? HexFormat.of().formatHex(InetAddress.ofLiteral(address).getAddress(), 0, 8)
            : address);
  }

  /// The number of tracked keys.
  synchronized int size() {
    return failures.size();
  }
}
