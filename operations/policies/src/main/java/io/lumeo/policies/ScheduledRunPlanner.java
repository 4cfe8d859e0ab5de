package io.lumeo.policies;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.policies.SchedulingDecision.SkippedRuns;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Decides which run is due, and which missed runs are skipped.
///
/// Only the newest due run starts: after a night without power one snapshot is wanted, not twelve.
/// The others are reported as skipped, so every scheduled instant is accounted for.
///
/// If the clock is behind what was already handled, planning continues from the clock: it may have
/// been a year ahead before. Runs made in the meantime are known by their [PolicyRunKey] and do not
/// repeat.
public final class ScheduledRunPlanner {
  /// A run that begins within this of its time is on time, whatever its catch-up.
  private static final Duration ON_TIME_TOLERANCE = Duration.ofMinutes(1);

  /// The most missed runs that are counted.
  private static final int MAX_COUNTED_RUNS = 10_000;

  private ScheduledRunPlanner() {}

  /// Returns the decision at `now`. Call it at [SchedulingDecision#nextDueAt] or more often;
  /// handled runs are not planned again.
  ///
  /// @param handledUpTo the value from the previous decision; for a new policy, when it was first
  ///   seen
  /// @param started tests whether the run of a scheduled instant was ever started
  public static SchedulingDecision plan(
      JobSchedule timetable, Instant handledUpTo, Predicate<Instant> started, Instant now) {
    var newest = timetable.newestDue(now);
    var next = timetable.dueAt(timetable.next(newest));
    var skips = new ArrayList<SkippedRuns>();
    var isClockSetBack = handledUpTo.isAfter(now);
    if (!isClockSetBack) {
      if (!newest.isAfter(handledUpTo)) {
        return new SchedulingDecision(null, skips, handledUpTo, next);
      }
      missed(timetable, handledUpTo, newest, started).ifPresent(skips::add);
    }
    if (started.test(newest)) {
      return new SchedulingDecision(null, skips, newest, next);
    }
    var tooLate = tooLate(timetable, newest, now);
    tooLate.ifPresent(skips::add);
    return new SchedulingDecision(tooLate.isEmpty() ? newest : null, skips, newest, next);
  }

  /// Whether to resume an interrupted run: it is the newest due, and within its catch-up window.
  public static boolean isStillDue(JobSchedule timetable, Instant scheduled, Instant now) {
    var catchUp = timetable.catchUp();
    return timetable.newestDue(now).equals(scheduled)
        && (catchUp == null || !now.isAfter(timetable.dueAt(scheduled).plus(catchUp)));
  }

  /// Finds the runs between `from` and `newest` that never started.
  private static Optional<SkippedRuns> missed(
      JobSchedule timetable, Instant from, Instant newest, Predicate<Instant> started) {
    @Nullable Instant first = null;
    var last = from;
    var missed = 0;
    var instant = timetable.next(from);
    for (var checked = 0; checked < MAX_COUNTED_RUNS && instant.isBefore(newest); checked++) {
      if (!started.test(instant)) {
        first = first == null ? instant : first;
        last = instant;
        missed++;
      }
      instant = timetable.next(instant);
    }
    if (first == null) {
      return Optional.empty();
    }
    var more = instant.isBefore(newest);
    if (more) {
      last = timetable.schedule().latest(newest.minusNanos(1), timetable.zone());
    }
    var reason =
        "%s%d missed between %s and %s: superseded by the run of %s"
            .formatted(
                more ? "more than " : "",
                missed,
                timetable.format(first),
                timetable.format(last),
                timetable.format(newest));
    return Optional.of(new SkippedRuns(first, last, missed, more, reason));
  }

  private static Optional<SkippedRuns> tooLate(
      JobSchedule timetable, Instant scheduled, Instant now) {
    var late = Duration.between(timetable.dueAt(scheduled), now);
    var catchUp = timetable.catchUp();
    if (catchUp == null || late.compareTo(catchUp) <= 0 || late.compareTo(ON_TIME_TOLERANCE) <= 0) {
      return Optional.empty();
    }
    var reason =
        "the run of %s is %s late, beyond the catch-up window of %s"
            .formatted(
                timetable.format(scheduled),
                HumanFormat.duration(late),
                HumanFormat.duration(catchUp));
    return Optional.of(new SkippedRuns(scheduled, scheduled, 1, false, reason));
  }
}
