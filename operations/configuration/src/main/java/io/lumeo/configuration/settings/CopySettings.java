package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Reading;
import io.lumeo.configuration.syntax.Scalar;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import io.lumeo.policies.RetentionPolicy;
import java.time.Duration;
import java.time.ZoneId;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/// Copies of a policy's snapshots on another host.
///
/// @param id what they belong to there, as snapshots belong to a policy: `databases.on.backup`
/// @param pool the thin pool that holds them, `vg0/thin`; empty for the only one there
/// @param retention which of them are kept; what it would not keep is not copied
/// @param comparison when they are compared with their source snapshots in full
public record CopySettings(
    String id,
    String to,
    Optional<String> pool,
    RetentionPolicy retention,
    Optional<VerificationSettings> verification,
    Optional<TimetableSettings> comparison,
    Duration maximumAge) {
  private static final String ON = ".on.";
  private static final int LONGEST_ID = 63;
  private static final Scalar<String> THIN_POOL =
      Scalar.matching(
          "a thin pool, such as vg0/thin",
          "^[A-Za-z0-9+_.][A-Za-z0-9+_.-]*(/[A-Za-z0-9+_.][A-Za-z0-9+_.-]*)?$");

  /// Yields the unbound values, because the id and the checks depend on the policy.
  static final Section<Values> SECTION =
      new Section<>("copies", "Copies of a policy's snapshots on another host", values -> values)
          .required(
              "to",
              Scalars.reference(Reading.Names.HOST),
              "the host that is to have copies, by name")
          .optional(
              "pool",
              THIN_POOL,
              "the thin pool there that holds them; needed only if the host has several")
          .section(
              "retention",
              RetentionKeys.SECTION,
              RetentionKeys.DEFAULTS,
              "which snapshots are kept")
          .optional(
              "verification",
              VerificationSettings.SECTION,
              "how it is proven that snapshots can be read")
          .optional(
              "comparison",
              TimetableSettings.SECTION,
              "when the copies are compared with their source snapshots, reading all data")
          .defaulting(
              "maximumAge",
              Scalars.duration("10m", "3650d"),
              "2d",
              "how old the newest copy may be before it is said");

  static String id(String policy, String host) {
    return policy + ON + host.toLowerCase(Locale.ROOT).replace('+', '_');
  }

  /// Whether an id belongs to copies of a policy's snapshots, in this or an earlier configuration.
  public static boolean isOf(String policy, String id) {
    return id.startsWith(policy + ON);
  }

  /// The copies of a valid policy.
  static List<CopySettings> of(Values policy) {
    return policy.list("copies", Values.class).stream().map(copies -> of(policy, copies)).toList();
  }

  private static CopySettings of(Values policy, Values copies) {
    var to = copies.get("to", String.class);
    var id = id(policy.get("id", String.class), to);
    return new CopySettings(
        id,
        to,
        copies.find("pool", String.class),
        RetentionKeys.of(
            copies.get("retention", Values.class), id, policy.get("zone", ZoneId.class)),
        copies.find("verification", VerificationSettings.class),
        copies.find("comparison", TimetableSettings.class),
        copies.get("maximumAge", Duration.class));
  }

  /// Checks the copies of a policy.
  static void check(Values policy) {
    var hosts = new HashSet<String>();
    var volumes = policy.list("volumes", Selector.class);
    for (var copies : policy.list("copies", Values.class)) {
      var to = copies.get("to", String.class);
      policy.find("id", String.class).ifPresent(id -> checkId(copies, to, id(id, to), hosts));
      policy.reading().defer(() -> checkElsewhere(copies, to, volumes));
    }
  }

  private static void checkId(Values copies, String to, String id, Set<String> hostsSoFar) {
    if (!hostsSoFar.add(to)) {
      copies.mistake("there are copies on '%s' already".formatted(to));
    } else if (id.length() > LONGEST_ID) {
      copies.mistake(
          "the copies would belong to '%s', which is longer than the %d characters that a snapshot can carry; give the host a shorter name"
              .formatted(id, LONGEST_ID));
    } else {
      copies.declare(Reading.Names.POLICY, id);
    }
  }

  /// Refuses a selector that can only mean volumes in the pool that is to hold the copies.
  private static void checkElsewhere(Values copies, String to, List<Selector> volumes) {
    var hosts = copies.reading().declared(Reading.Names.HOST);
    var pool = copies.find("pool", String.class);
    Predicate<Selector> isOnlyThere =
        selector ->
            hosts.stream().filter(selector.host()::matches).allMatch(to::equals)
                && pool.map(name -> isNameOf(selector.pool().text(), name)).orElse(true);
    if (hosts.contains(to) && volumes.stream().anyMatch(isOnlyThere)) {
      copies.mistake(
          "the policy's volumes are in that pool themselves, and whatever happens to it happens to copies there; name another pool");
    }
  }

  private static boolean isNameOf(String pattern, String pool) {
    return pattern.equals(pool) || pattern.equals(pool.substring(pool.indexOf('/') + 1));
  }
}
