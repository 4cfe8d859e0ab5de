package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalar;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import io.lumeo.policies.Bucket;
import io.lumeo.policies.RetentionPolicy;
import java.time.Duration;
import java.time.ZoneId;
import java.util.EnumMap;
import java.util.List;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/// The definition of the `retention:` configuration section, which yields a [RetentionPolicy].
public final class RetentionKeys {
  private static final Scalar<Integer> COUNT = Scalars.whole(0, RetentionPolicy.MAX_KEPT);
  private static final String PERIODS = "keep one snapshot for each of the last N %s that have one";
  private static final List<String> RULES =
      List.of("last", "hourly", "daily", "weekly", "monthly", "quarterly", "yearly");

  /// Yields the unbound values, because the id and the zone are those of the policy.
  public static final Section<Values> SECTION =
      new Section<>(
              "retention",
              "Retention rules; a snapshot is kept if any rule keeps it",
              values -> values)
          .defaulting("hourly", COUNT, "0", PERIODS.formatted("hours"))
          .defaulting("daily", COUNT, "7", PERIODS.formatted("days"))
          .defaulting("weekly", COUNT, "4", PERIODS.formatted("ISO weeks"))
          .defaulting("monthly", COUNT, "12", PERIODS.formatted("months"))
          .defaulting("quarterly", COUNT, "0", PERIODS.formatted("quarters"))
          .defaulting("yearly", COUNT, "0", PERIODS.formatted("years"))
          .defaulting("last", COUNT, "0", "keep the latest N snapshots, regardless of age")
          .optional(
              "within",
              Scalars.DURATION.where(Duration::isPositive, "must be greater than 0"),
              "keep all snapshots younger than this")
          .defaulting(
              "minKeep",
              Scalars.whole(1, RetentionPolicy.MAX_KEPT),
              "2",
              "the minimum number of snapshots to keep, regardless of age")
          .defaulting(
              "limit",
              Scalars.whole(1, RetentionPolicy.MAX_KEPT),
              "1000",
              "stop creating snapshots when a volume has this many")
          .defaulting(
              "clockLimit",
              Scalars.duration("1m", "365d"),
              "6h",
              "suspend deletion after a clock jump larger than this")
          .defaulting(
              "keep",
              Scalars.oneOf(RetentionPolicy.Pick.class),
              "newest",
              "which snapshot of an hour, day, week … is kept")
          .checked(RetentionKeys::check);

  /// A description of the defaults.
  static final String DEFAULTS = "7 daily, 4 weekly, 12 monthly, at least 2";

  private RetentionKeys() {}

  /// Creates the policy from the section's validated values.
  public static RetentionPolicy of(Values values, String id, ZoneId zone) {
    var buckets = new EnumMap<Bucket, Integer>(Bucket.class);
    for (var bucket : Bucket.values()) {
      buckets.put(bucket, values.get(bucket.adverb(), Integer.class));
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
        values.get("limit", Integer.class));
  }

  private static void check(Values values) {
    values.find("limit", Integer.class).ifPresent(ceiling -> checkCeiling(values, ceiling));
    if (!values.has("within") && RULES.stream().allMatch(key -> values.is(key, 0))) {
      values.mistake("keeps only the minimum; set hourly to yearly, last, or within");
    }
  }

  /// A policy stops at its snapshot limit, so its rules together must keep fewer.
  private static void checkCeiling(Values values, int ceiling) {
    ToIntFunction<String> count = key -> values.find(key, Integer.class).orElse(0);
    var tooHigh =
        Stream.concat(Stream.of("minKeep"), RULES.stream())
            .filter(key -> count.applyAsInt(key) >= ceiling)
            .toList();
    for (var key : tooHigh) {
      values.mistake(
          values.has(key) ? key : "limit",
          "%s keeps %d, but the snapshot limit is %d; raise the limit"
              .formatted(key, count.applyAsInt(key), ceiling));
    }
    int most = RULES.stream().mapToInt(count).sum();
    if (tooHigh.isEmpty() && most >= ceiling) {
      values.mistake(
          "limit",
          ("the rules keep up to %d in total, but the snapshot limit is %d; raise the limit"
              + " above %d")
              .formatted(most, ceiling, most));
    }
  }
}
