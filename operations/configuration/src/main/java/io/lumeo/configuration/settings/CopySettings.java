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

/// The settings for replicating or backing up a policy's snapshots to another host.
///
/// @param id the derived policy id that owns them at the destination: `databases.on.backup`
/// @param pool the destination thin pool, `vg0/thin`; empty if the host has only one
/// @param retention the retention at the destination; snapshots that it would not keep are not sent
/// @param comparison the schedule of full comparisons with the source snapshots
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
      new Section<>("copies", "Replication or backup of a policy's snapshots to another host", values -> values)
          .required(
              "to",
              Scalars.reference(Reading.Names.HOST),
              "the name of the destination host")
          .optional(
              "pool",
              THIN_POOL,
              "the destination thin pool; required only if the host has several")
          .section(
              "retention",
              RetentionKeys.SECTION,
              RetentionKeys.DEFAULTS,
              "the retention rules")
          .optional(
              "verification",
              VerificationSettings.SECTION,
              "scheduled checks that snapshots are readable")
          .optional(
              "comparison",
              TimetableSettings.SECTION,
              "the schedule of full data comparisons with the source snapshots")
          .defaulting(
              "maximumAge",
              Scalars.duration("10m", "3650d"),
              "2d",
              "the age of the newest copy that triggers an alert");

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
      copies.mistake("duplicate destination '%s'".formatted(to));
    } else if (id.length() > LONGEST_ID) {
      copies.mistake(
          "the derived policy id '%s' is longer than %d characters; use a shorter host name"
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
          "the destination pool also holds the policy's volumes, so one failure would"
              + " destroy both; choose another pool");
    }
  }

  private static boolean isNameOf(String pattern, String pool) {
    return pattern.equals(pool) || pattern.equals(pool.substring(pool.indexOf('/') + 1));
  }
}
