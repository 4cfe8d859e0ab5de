package io.lumeo.configuration;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// A policy's request for copies on another host, with its position; validated once the hosts and
/// the policy are known.
record CopyClaim(
    String to,
    Optional<String> pool,
    RetentionSettings retention,
    Optional<VerificationSettings> verification,
    Duration maximumAge,
    Place place,
    String path) {
  private static final int LONGEST_ID = 63;

  CopySettings of(String policy) {
    return new CopySettings(
        CopySettings.id(policy, to), to, pool, retention, verification, maximumAge);
  }

  /// The checks that do not need the hosts.
  static void check(String policy, List<CopyClaim> claims, Reading reading) {
    var hosts = new HashSet<String>();
    for (var claim : claims) {
      var id = CopySettings.id(policy, claim.to);
      if (!hosts.add(claim.to)) {
        reading.mistake(
            claim.place, claim.path, "there are copies on '%s' already".formatted(claim.to));
      } else if (id.length() > LONGEST_ID) {
        reading.mistake(
            claim.place,
            claim.path,
            "the copies would belong to '%s', which is longer than the %d characters that a snapshot can carry; give the host a shorter name"
                .formatted(id, LONGEST_ID));
      } else {
        reading.give(Reading.Names.POLICY, id, claim.place, claim.path);
      }
    }
  }

  /// The checks that need the hosts.
  ///
  /// @param volumes what the policy selects
  /// @param hosts the names of all
  void check(List<Selector> volumes, Set<String> hosts, Reading reading) {
    reading.checkpoint();
    if (!hosts.contains(to)) {
      return; // which is said already
    }
    if (volumes.stream().anyMatch(selector -> isOnlyThere(selector, hosts))) {
      reading.mistake(
          place,
          path,
          "the policy's volumes are in that pool themselves, and whatever happens to it happens to copies there; name another pool");
    }
  }

  /// Whether all that a selector can mean is in the pool that the copies are to be in.
  private boolean isOnlyThere(Selector selector, Set<String> hosts) {
    return hosts.stream().filter(selector.host()::matches).allMatch(to::equals)
        && pool.map(name -> isNameOf(selector.pool().text(), name)).orElse(true);
  }

  private static boolean isNameOf(String pattern, String pool) {
    return pattern.equals(pool) || pattern.equals(pool.substring(pool.indexOf('/') + 1));
  }
}
