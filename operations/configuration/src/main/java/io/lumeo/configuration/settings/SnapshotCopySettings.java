package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigScalarType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.policies.RetentionPolicy;
import java.time.Duration;
import java.time.ZoneId;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/// The settings for replicating a policy's snapshots to another system.
///
/// @param id the derived policy id that owns them at the destination: `databases.on.backup`
/// @param pool the destination thin pool, `vg0/thin`; empty if the host has only one
/// @param retention the retention at the destination; snapshots that it would not keep are not sent
/// @param comparison empty if none is configured; see [#comparisonSchedule]
public record SnapshotCopySettings(
    String id,
    String to,
    Optional<String> pool,
    RetentionPolicy retention,
    Optional<SnapshotVerificationSettings> verification,
    Optional<CopyComparisonSettings> comparison,
    Duration maximumAge) {
  private static final String ON = ".on.";
  private static final int MAX_ID_LENGTH = 63;
  static final ConfigScalarType<String> THIN_POOL =
      ConfigScalarType.matching(
          "a thin pool, such as vg0/thin",
          "^[A-Za-z0-9+_.][A-Za-z0-9+_.-]*(/[A-Za-z0-9+_.][A-Za-z0-9+_.-]*)?$");

  /// Yields the unbound values, because the id and the checks depend on the policy.
  static final ConfigSection<ConfigValues> SECTION =
      new ConfigSection<>(
              "copies", "Replication of a policy's snapshots to another system", values -> values)
          .required(
              "to",
              ConfigScalarTypes.reference(ConfigParseContext.Namespace.HOST),
              "the name of the destination system")
          .optional(
              "pool",
              THIN_POOL,
              "the destination thin pool; required only if the system has several")
          .section(
              "retention",
              RetentionConfigSection.SECTION,
              RetentionConfigSection.DEFAULTS,
              "the retention rules")
          .optional(
              "verification",
              SnapshotVerificationSettings.SECTION,
              "scheduled checks that snapshots are readable")
          .optional(
              "comparison",
              CopyComparisonSettings.SECTION,
              "full data comparisons with the source snapshots (default: monthly if the destination has no checksums of its own)")
          .withDefault(
              "maximumAge",
              ConfigScalarTypes.duration("10m", "3650d"),
              "2d",
              "raise an alert when the newest copy is older than this");

  /// The schedule of full comparisons with the source snapshots; empty if there are none.
  ///
  /// @param lacksChecksums whether the destination would not notice damage itself
  public Optional<ScheduleSettings> comparisonSchedule(boolean lacksChecksums) {
    return comparison
        .or(() ->
            lacksChecksums
                ? Optional.of(CopyComparisonSettings.SECTION.defaults())
                : Optional.empty())
        .filter(CopyComparisonSettings::enabled)
        .map(CopyComparisonSettings::timetable);
  }

  static String id(String policy, String host) {
    return policy + ON + host.toLowerCase(Locale.ROOT).replace('+', '_');
  }

  /// Whether an id belongs to copies of a policy's snapshots, in this or an earlier configuration.
  public static boolean isOf(String policy, String id) {
    return id.startsWith(policy + ON);
  }

  /// The copies of a valid policy.
  static List<SnapshotCopySettings> of(ConfigValues policy) {
    return policy.list("copies", ConfigValues.class).stream()
        .map(copies -> of(policy, copies))
        .toList();
  }

  private static SnapshotCopySettings of(ConfigValues policy, ConfigValues copies) {
    var to = copies.get("to", String.class);
    var id = id(policy.get("id", String.class), to);
    return new SnapshotCopySettings(
        id,
        to,
        copies.find("pool", String.class),
        RetentionConfigSection.of(
            copies.get("retention", ConfigValues.class), id, policy.get("zone", ZoneId.class)),
        copies.find("verification", SnapshotVerificationSettings.class),
        copies.find("comparison", CopyComparisonSettings.class),
        copies.get("maximumAge", Duration.class));
  }

  /// Checks the copies of a policy.
  static void check(ConfigValues policy) {
    var hosts = new HashSet<String>();
    var volumes = policy.list("volumes", VolumeSelector.class);
    for (var copies : policy.list("copies", ConfigValues.class)) {
      var to = copies.get("to", String.class);
      policy.find("id", String.class).ifPresent(id -> checkId(copies, to, id(id, to), hosts));
      policy.context().defer(() -> checkDestination(copies, to, volumes));
    }
  }

  private static void checkId(ConfigValues copies, String to, String id, Set<String> hostsSoFar) {
    if (!hostsSoFar.add(to)) {
      copies.addError("duplicate destination '%s'".formatted(to));
    } else if (id.length() > MAX_ID_LENGTH) {
      copies.addError(
          "the derived policy id '%s' is longer than %d characters; use a shorter host name"
              .formatted(id, MAX_ID_LENGTH));
    } else {
      copies.declare(ConfigParseContext.Namespace.POLICY, id);
    }
  }

  /// Refuses a selector that can only mean volumes in the pool that is to hold the copies.
  private static void checkDestination(
      ConfigValues copies, String to, List<VolumeSelector> volumes) {
    var hosts = copies.context().declared(ConfigParseContext.Namespace.HOST);
    var pool = copies.find("pool", String.class);
    Predicate<VolumeSelector> isInDestination =
        selector ->
            hosts.stream().filter(selector.host()::matches).allMatch(to::equals)
                && pool.map(name -> isNameOf(selector.pool().text(), name)).orElse(true);
    if (hosts.contains(to) && volumes.stream().anyMatch(isInDestination)) {
      copies.addError(
          "the destination pool also holds the policy's volumes, so one failure would"
              + " destroy both; choose another pool");
    }
  }

  private static boolean isNameOf(String pattern, String pool) {
    return pattern.equals(pool) || pattern.equals(pool.substring(pool.indexOf('/') + 1));
  }
}
