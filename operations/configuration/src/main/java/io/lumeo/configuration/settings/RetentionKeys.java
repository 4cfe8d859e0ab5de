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

/// The keys of `retention:`, which make a [RetentionPolicy].
public final class RetentionKeys {
  private static final Scalar<Integer> COUNT = Scalars.whole(0, RetentionPolicy.MAX_KEPT);
  private static final String PERIODS = "one of each of the last so many %s that have any";
  private static final List<String> RULES =
      List.of("last", "hourly", "daily", "weekly", "monthly", "quarterly", "yearly");

  /// Yields the unbound values, because the id and the zone are those of the policy.
  public static final Section<Values> SECTION =
      new Section<>(
              "retention",
              "Which snapshots are kept: what any of the rules keeps",
              values -> values)
          .defaulting("hourly", COUNT, "0", PERIODS.formatted("hours"))
          .defaulting("daily", COUNT, "7", PERIODS.formatted("days"))
          .defaulting("weekly", COUNT, "4", PERIODS.formatted("ISO weeks"))
          .defaulting("monthly", COUNT, "12", PERIODS.formatted("months"))
          .defaulting("quarterly", COUNT, "0", PERIODS.formatted("quarters"))
          .defaulting("yearly", COUNT, "0", PERIODS.formatted("years"))
          .defaulting("last", COUNT, "0", "so many of the latest, whatever their age")
          .optional(
              "within",
              Scalars.DURATION.where(Duration::isPositive, "is nothing; it must be more than 0"),
              "everything that is younger")
          .defaulting(
              "minKeep",
              Scalars.whole(1, RetentionPolicy.MAX_KEPT),
              "2",
              "never fewer than this, however old")
          .defaulting(
              "ceiling",
              Scalars.whole(1, RetentionPolicy.MAX_KEPT),
              "1000",
              "with so many no more are made")
          .defaulting(
              "clockLimit",
              Scalars.duration("1m", "365d"),
              "6h",
              "when the clock has jumped by more, nothing is deleted")
          .defaulting(
              "keep",
              Scalars.oneOf(RetentionPolicy.Pick.class),
              "newest",
              "which snapshot of an hour, day, week … is kept")
          .checked(RetentionKeys::check);

  /// Its defaults in words.
  static final String DEFAULTS = "7 daily, 4 weekly, 12 monthly, at least 2";

  private RetentionKeys() {}

  /// The rules that valid values of the section give.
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
        values.get("ceiling", Integer.class));
  }

  private static void check(Values values) {
    values.find("ceiling", Integer.class).ifPresent(ceiling -> checkCeiling(values, ceiling));
    if (!values.has("within") && RULES.stream().allMatch(key -> values.is(key, 0))) {
      values.mistake("keeps nothing but the minimum; give hourly to yearly, last, or within");
    }
  }

  /// A policy stops at its ceiling, so it must keep fewer. Rules that keep different snapshots add
  /// up.
  private static void checkCeiling(Values values, int ceiling) {
    ToIntFunction<String> count = key -> values.find(key, Integer.class).orElse(0);
    var tooHigh =
        Stream.concat(Stream.of("minKeep"), RULES.stream())
            .filter(key -> count.applyAsInt(key) >= ceiling)
            .toList();
    for (var key : tooHigh) {
      values.mistake(
          values.has(key) ? key : "ceiling",
          "%s keeps %d, but no more than the ceiling of %d are made; raise the ceiling"
              .formatted(key, count.applyAsInt(key), ceiling));
    }
    int most = RULES.stream().mapToInt(count).sum();
    if (tooHigh.isEmpty() && most >= ceiling) {
      values.mistake(
          "ceiling",
          "the rules keep up to %d together, but no more than the ceiling of %d are made; raise the ceiling above %d"
              .formatted(most, ceiling, most));
    }
  }
}
