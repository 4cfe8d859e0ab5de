package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.policies.RetentionCalendarPeriod;
import io.lumeo.policies.RetentionPolicy;
import java.time.Duration;
import java.time.ZoneId;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/// The definition of the `retention:` configuration section, which yields a [RetentionPolicy].
public final class RetentionConfigSection {
  private static final ConfigScalarType<Integer> COUNT =
      ConfigScalarTypes.integer(0, RetentionPolicy.MAX_KEPT);
  private static final String PERIODS =
      "keep one snapshot for each of the last N %s that have snapshots";
  private static final List<String> RULES =
      List.of("last", "hourly", "daily", "weekly", "monthly", "quarterly", "yearly");

  /// Yields the unbound values, because the id and the zone are those of the policy.
  public static final ConfigSection<ConfigValues> SECTION =
      new ConfigSection<>(
              "retention",
              "Retention rules; a snapshot is kept if any rule keeps it",
              values -> values)
          .withDefault("hourly", COUNT, "0", PERIODS.formatted("hours"))
          .withDefault("daily", COUNT, "7", PERIODS.formatted("days"))
          .withDefault("weekly", COUNT, "4", PERIODS.formatted("ISO weeks"))
          .withDefault("monthly", COUNT, "12", PERIODS.formatted("months"))
          .withDefault("quarterly", COUNT, "0", PERIODS.formatted("quarters"))
          .withDefault("yearly", COUNT, "0", PERIODS.formatted("years"))
          .withDefault("last", COUNT, "0", "keep the latest N snapshots, regardless of age")
          .optional(
              "within",
              ConfigScalarTypes.DURATION.where(Duration::isPositive, "must be greater than 0"),
              "keep all snapshots younger than this")
          .withDefault(
              "deletedVolumes",
              ConfigScalarTypes.AGE_LIMIT,
              "never",
              "the age at which the snapshots of a deleted volume expire, despite the other rules; not for copies and backups")
          .withDefault(
              "minKeep",
              ConfigScalarTypes.integer(1, RetentionPolicy.MAX_KEPT),
              "2",
              "the minimum number of snapshots to keep, regardless of age")
          .withDefault(
              "limit",
              ConfigScalarTypes.integer(1, RetentionPolicy.MAX_KEPT),
              "1000",
              "stop creating snapshots when a volume has this many")
          .withDefault(
              "clockLimit",
              ConfigScalarTypes.duration("1m", "365d"),
              "6h",
              "suspend deletion after a clock jump larger than this")
          .withDefault(
              "keep",
              ConfigScalarTypes.oneOf(RetentionPolicy.Pick.class),
              "newest",
              "which snapshot to keep when a period (hour, day, week, etc.) has several")
          .withCheck(RetentionConfigSection::check);

  /// A description of the defaults.
  static final String DEFAULTS = "7 daily, 4 weekly, 12 monthly, at least 2";

  private RetentionConfigSection() {}

  /// Returns the keys of a section that has only the given rules, as with restic's `--keep-*`
  /// options: a rule that is on by default is turned off unless it is given.
  ///
  /// @param rules values by their keys, such as `daily`
  public static Map<String, Object> only(Map<String, Object> rules) {
    var defaults = SECTION.defaults();
    var keys = new LinkedHashMap<>(rules);
    var total = 0;
    for (var rule : RULES) {
      if (rules.get(rule) instanceof Integer count) {
        total += count;
      } else if (defaults.get(rule, Integer.class) > 0) {
        keys.put(rule, 0);
      }
    }
    if (total > 0 && total < defaults.get("minKeep", Integer.class)) {
      keys.putIfAbsent("minKeep", total);
    }
    return keys;
  }

  /// Creates the policy from the section's validated values.
  public static RetentionPolicy of(ConfigValues values, String id, ZoneId zone) {
    var buckets = new EnumMap<RetentionCalendarPeriod, Integer>(RetentionCalendarPeriod.class);
    for (var bucket : RetentionCalendarPeriod.values()) {
      buckets.put(bucket, values.get(bucket.configKey(), Integer.class));
    }
    buckets.values().removeIf(count -> count == 0);
    return new RetentionPolicy(
        id,
        zone,
        buckets,
        values.get("keep", RetentionPolicy.Pick.class),
        values.get("last", Integer.class),
        values.find("within", Duration.class).orElse(null),
        values.get("minKeep", Integer.class),
        values.get("clockLimit", Duration.class),
        values.get("limit", Integer.class),
        values.find("deletedVolumes", Duration.class).filter(Duration::isPositive).orElse(null));
  }

  /// Copies and backups must outlast the loss of their volume, which looks like a deletion.
  static void checkDestinations(ConfigValues policy) {
    Stream.of("copies", "backups")
        .flatMap(key -> policy.list(key, ConfigValues.class).stream())
        .forEach(destination ->
            destination
                .get("retention", ConfigValues.class)
                .forbid(
                    List.of("deletedVolumes"),
                    "does not apply to copies and backups; move it to the policy's own retention"));
  }

  private static void check(ConfigValues values) {
    values.find("limit", Integer.class).ifPresent(limit -> checkLimit(values, limit));
    if (!values.has("within") && RULES.stream().allMatch(key -> values.is(key, 0))) {
      values.addError(
          "keeps only the minimum; set hourly, daily, weekly, monthly, yearly, last, or within");
    }
  }

  /// A policy stops at its snapshot limit, so its rules together must keep fewer.
  private static void checkLimit(ConfigValues values, int limit) {
    ToIntFunction<String> count = key -> values.find(key, Integer.class).orElse(0);
    var tooHigh =
        Stream.concat(Stream.of("minKeep"), RULES.stream())
            .filter(key -> count.applyAsInt(key) >= limit)
            .toList();
    for (var key : tooHigh) {
      values.addError(
          values.has(key) ? key : "limit",
          "retention rule '%s' keeps %d snapshots, but the snapshot limit is %d; raise the limit"
              .formatted(key, count.applyAsInt(key), limit));
    }
    int total = RULES.stream().mapToInt(count).sum();
    if (tooHigh.isEmpty() && total >= limit) {
      values.addError(
          "limit",
          ("the rules keep up to %d in total, but the snapshot limit is %d; raise the limit"
                  + " above %d")
              .formatted(total, limit, total));
    }
  }
}
