package io.lumeo.policies;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// A schedule with its zone, jitter and catch-up window, for snapshots, trims, verifications and
/// reports.
///
/// @param id the permanent policy id, 1 to 63 of `a-z0-9._-`
/// @param zone the schedule's time zone
/// @param jitter the maximum delay of a run, at least 0; the delay depends only on the id and the
///   instant, and never reaches the next run
/// @param catchUp how late a missed run may start, at least 0; null for one period
public record JobSchedule(
    String id, CronSchedule schedule, ZoneId zone, Duration jitter, @Nullable Duration catchUp) {
  private static final DateTimeFormatter LOCAL =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm", Locale.ROOT);

  public JobSchedule {
    PolicyIdValidator.require(id);
    if (jitter.isNegative() || (catchUp != null && catchUp.isNegative())) {
      throw new IllegalArgumentException(
          ("invalid jitter (%2$s) or catch-up window (%3$s) in the schedule of policy %1$s;"
                  + " neither may be negative")
              .formatted(id, jitter, catchUp));
    }
  }

  /// Creates a schedule in UTC without jitter that catches up for one period.
  public static JobSchedule of(String id, String expression) {
    return new JobSchedule(
        id, CronSchedule.parse(expression, id), ZoneOffset.UTC, Duration.ZERO, null);
  }

  /// Returns a copy with another time zone.
  public JobSchedule withZone(ZoneId zone) {
    return new JobSchedule(id, schedule, zone, jitter, catchUp);
  }

  /// The first scheduled instant after `after`, without jitter.
  public Instant next(Instant after) {
    return schedule.next(after, zone);
  }

  /// From a scheduled instant to the one after it.
  public Duration period(Instant scheduled) {
    return Duration.between(scheduled, next(scheduled));
  }

  /// When the run that is scheduled for `scheduled` is to begin.
  public Instant dueAt(Instant scheduled) {
    if (jitter.isZero()) {
      return scheduled;
    }
    var period = period(scheduled);
    var maxDelay = jitter.compareTo(period) < 0 ? jitter : period;
    var late =
        StableHash.below(id + "@" + scheduled.toEpochMilli(), Math.max(1, maxDelay.toMillis()));
    return scheduled.plusMillis(late);
  }

  /// The last scheduled instant whose run is due at `now`.
  public Instant newestDue(Instant now) {
    var scheduled = schedule.latest(now, zone);
    // Jitter is less than a period, so the one before is due in any case.
    return dueAt(scheduled).isAfter(now)
        ? schedule.latest(scheduled.minusNanos(1), zone)
        : scheduled;
  }

  /// When the next success is overdue: after one and a half periods, the jitter, and `grace`.
  public Instant overdueAt(Instant lastSuccess, Duration grace) {
    var scheduled = schedule.latest(lastSuccess, zone);
    var next = next(scheduled);
    return next.plus(period(next).dividedBy(2)).plus(jitter).plus(grace);
  }

  /// Formats an instant in both the schedule's zone and UTC.
  public String format(Instant instant) {
    var local = LOCAL.format(instant.atZone(zone));
    return zone.normalized().equals(ZoneOffset.UTC)
        ? local + " UTC"
        : "%s %s (%s UTC)".formatted(local, zone, LOCAL.format(instant.atOffset(ZoneOffset.UTC)));
  }
}
