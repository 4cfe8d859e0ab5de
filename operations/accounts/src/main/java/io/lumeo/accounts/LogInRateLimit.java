package io.lumeo.accounts;

import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;

/// Rate limiter for failed logins, per user and per address, over a sliding window. Kept in
/// memory, and bounded so that an attacker cannot exhaust it.
final class LogInRateLimit {
  static final Duration WINDOW = Duration.ofMinutes(10);
  static final int MOST_FOR_USER = 10;

  /// Several users may share an address.
  static final int MOST_FOR_ADDRESS = 50;

  private static final int MOST_KEPT = 10_000;

  /// Recent successful logins, as `user … at …`. Guessing from elsewhere does not lock the user
  /// out at these addresses.
  private final LinkedHashSet<String> known = new LinkedHashSet<>();

  /// The instants of the latest failures, by `user …` or `address …`, the oldest key first.
  private final Map<String, ArrayDeque<Instant>> failures = new LinkedHashMap<>();

  /// How long until the next attempt is accepted; zero for now.
  synchronized Duration waitFor(String user, String address, Instant now) {
    var one = waitFor(userKey(user, address), MOST_FOR_USER, now);
    var other = waitFor(addressKey(address), MOST_FOR_ADDRESS, now);
    return one.compareTo(other) > 0 ? one : other;
  }

  private Duration waitFor(String key, int most, Instant now) {
    var times = failures.get(key);
    if (times == null || times.size() < most) {
      return Duration.ZERO;
    }
    var wait = Duration.between(now, times.getFirst().plus(WINDOW));
    return wait.isNegative() ? Duration.ZERO : wait;
  }

  /// Counts an attempt as failed in advance, as many may come at once; [#succeeded] reverts that.
  ///
  /// @return how long to wait; zero if the attempt may proceed
  synchronized Duration begin(String user, String address, Instant now) {
    var wait = waitFor(user, address, now);
    if (wait.isZero()) {
      failed(user, address, now);
    }
    return wait;
  }

  /// Counts an attempt that has no user name.
  synchronized Duration begin(String address, Instant now) {
    var wait = waitFor(addressKey(address), MOST_FOR_ADDRESS, now);
    if (wait.isZero()) {
      failed(addressKey(address), MOST_FOR_ADDRESS, now);
    }
    return wait;
  }

  synchronized void failed(String user, String address, Instant now) {
    failed(userKey(user, address), MOST_FOR_USER, now);
    failed(addressKey(address), MOST_FOR_ADDRESS, now);
  }

  private void failed(String key, int most, Instant now) {
    var times = failures.remove(key);
    if (times == null) {
      times = new ArrayDeque<>();
    }
    times.addLast(now);
    if (times.size() > most) {
      times.removeFirst();
    }
    failures.put(key, times);
    if (failures.size() > MOST_KEPT) {
      failures.remove(failures.keySet().iterator().next());
    }
  }

  /// A correct password clears the user's failures.
  synchronized void succeeded(String user, String address) {
    failures.remove(userKey(user, address));
    succeeded(address);
    known.add("user %s at %s".formatted(user, addressKey(address)));
    if (known.size() > MOST_KEPT) {
      known.removeFirst();
    }
  }

  synchronized void succeeded(String address) {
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
