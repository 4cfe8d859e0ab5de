package io.lumeo.policies;

import io.lumeo.common.text.HumanFormat;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The retention rules for a volume's snapshots. A snapshot is kept if any rule keeps it.
///
/// @param id the owning policy; other snapshots are never touched
/// @param zone the time zone of period boundaries
/// @param buckets for each period type, the number of recent non-empty periods that keep one
///   snapshot; each at least 1
/// @param pick which snapshot of a period is kept
/// @param last the number of newest snapshots kept regardless of age, at least 0
/// @param within snapshots younger than this are kept; may be null
/// @param minimum the number of snapshots that deletion always leaves, at least 1
/// @param clockLimit a larger clock jump suspends deletion
/// @param limit the snapshot count at which creation stops, because deletion is evidently failing
/// @param deletedVolumes the age at which the snapshots of a deleted volume expire, despite the
///   other rules; null for never
@RecordBuilder
public record RetentionPolicy(
    String id,
    ZoneId zone,
    Map<RetentionCalendarPeriod, Integer> buckets,
    Pick pick,
    int last,
    @Nullable Duration within,
    int minimum,
    Duration clockLimit,
    int limit,
    @Nullable Duration deletedVolumes)
    implements RetentionPolicyRecordBuilder.With {

  /// The upper bound of every count.
  public static final int MAX_KEPT = 100_000;

  /// More than a week of runs at every minute.
  private static final int MAX_SAMPLED_RUNS = 11_000;

  /// Selects the snapshot that represents a period.
  public enum Pick {
    NEWEST,
    OLDEST
  }

  public RetentionPolicy {
    PolicyIdValidator.require(id);
    buckets = sorted(buckets);
    var counts = buckets.values().stream().allMatch(count -> count >= 1);
    var ages = (within == null || within.isPositive()) && clockLimit.isPositive();
    if (!counts || !ages || last < 0 || minimum < 1) {
      throw new IllegalArgumentException(
          ("invalid retention settings in policy %s (periods=%s, last=%d, within=%s,"
                  + " minimum=%d); give positive numbers for all counts and durations")
              .formatted(id, buckets, last, within, minimum));
    }
    if (buckets.isEmpty() && last == 0 && within == null) {
      throw new IllegalArgumentException(
          ("policy %s would keep nothing; set hourly, daily, weekly, monthly, yearly, last,"
                  + " or within")
              .formatted(id));
    }
    var maxKept = last;
    for (var count : buckets.values()) {
      maxKept += count;
    }
    maxKept = Math.max(minimum, maxKept);
    if (limit <= maxKept) {
      throw new IllegalArgumentException(
          "policy %s keeps up to %d snapshots, but its limit is %d; raise the limit"
              .formatted(id, maxKept, limit));
    }
  }

  /// Rules that treat deleted volumes like any other.
  public RetentionPolicy(
      String id,
      ZoneId zone,
      Map<RetentionCalendarPeriod, Integer> buckets,
      Pick pick,
      int last,
      @Nullable Duration within,
      int minimum,
      Duration clockLimit,
      int limit) {
    this(id, zone, buckets, pick, last, within, minimum, clockLimit, limit, null);
  }

  /// The rules as text: `7 daily`, `the last 3`, `never fewer than 2`.
  public List<String> describe() {
    var rules = new ArrayList<String>();
    buckets.forEach((bucket, count) -> rules.add(count + " " + bucket.configKey()));
    if (last > 0) {
      rules.add("the last " + last);
    }
    if (within != null) {
      rules.add("all younger than " + HumanFormat.duration(within));
    }
    rules.add("never fewer than " + minimum);
    if (deletedVolumes != null) {
      rules.add(
          "none older than %s of a deleted volume".formatted(HumanFormat.duration(deletedVolumes)));
    }
    return rules;
  }

  private static Map<RetentionCalendarPeriod, Integer> sorted(
      Map<RetentionCalendarPeriod, Integer> buckets) {
    var sorted = new EnumMap<RetentionCalendarPeriod, Integer>(RetentionCalendarPeriod.class);
    sorted.putAll(buckets);
    return Collections.unmodifiableMap(sorted);
  }

  /// Returns an upper bound of the snapshots of one volume that the rules keep on a schedule.
  public int maxKept(JobSchedule timetable) {
    var recent = Math.max(last, within == null ? 0 : maxRunsWithin(timetable, within));
    var total = recent + buckets.values().stream().mapToInt(count -> count).sum();
    var rules = buckets.size() + Math.min(1, recent);
    // With NEWEST, every rule keeps the latest snapshot.
    return Math.max(minimum, pick == Pick.NEWEST ? total - rules + 1 : total);
  }

  /// Counts no further than the limit. A leap year shows every pattern of a schedule.
  private int maxRunsWithin(JobSchedule timetable, Duration span) {
    var start = Instant.parse("2024-01-01T00:00:00Z");
    var end = start.plus(Duration.ofDays(366)).plus(span);
    var window = new ArrayDeque<Instant>();
    var most = 0;
    var at = timetable.next(start);
    for (var runs = 0;
        most < limit && at.isBefore(end) && runs < limit + MAX_SAMPLED_RUNS;
        runs++) {
      window.addLast(at);
      while (window.getFirst().plus(span).isBefore(at)) {
        window.removeFirst();
      }
      most = Math.max(most, window.size());
      at = timetable.next(at);
    }
    return most;
  }

  /// How many buckets of a kind keep a snapshot; 0 for none.
  public int count(RetentionCalendarPeriod bucket) {
    return buckets.getOrDefault(bucket, 0);
  }

  /// The newest of 7 days, 4 weeks and 12 months in UTC, and never fewer than 2.
  public static RetentionPolicy defaults(String id) {
    return of(
        id,
        Map.of(
            RetentionCalendarPeriod.DAY,
            7,
            RetentionCalendarPeriod.WEEK,
            4,
            RetentionCalendarPeriod.MONTH,
            12));
  }

  /// Keeps the newest snapshot of the given periods in UTC, and at least 2.
  public static RetentionPolicy of(String id, Map<RetentionCalendarPeriod, Integer> buckets) {
    return new RetentionPolicy(
        id, ZoneOffset.UTC, buckets, Pick.NEWEST, 0, null, 2, Duration.ofHours(6), 1000);
  }
}
