package io.lumeo.policies;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.policies.RunPlan.Skip;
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
/// been a year ahead before. Runs made in the meantime are known by their [RunKey] and do not
/// repeat.
public final class RunPlanner {
  /// A run that begins within this of its time is on time, whatever its catch-up.
  private static final Duration PUNCTUAL = Duration.ofMinutes(1);

  /// The most missed runs that are counted.
  private static final int COUNTED = 10_000;

  private RunPlanner() {}

  /// Returns the decision at `now`. Call it at [RunPlan#lookAgainAt] or more often; handled runs
  /// are not planned again.
  ///
  /// @param handledUpTo the value from the previous decision; for a new policy, when it was first
  ///     seen
  /// @param begun tests whether the run of a scheduled instant was ever started
  public static RunPlan plan(
      Timetable timetable, Instant handledUpTo, Predicate<Instant> begun, Instant now) {
    var newest = timetable.newestDue(now);
    var next = timetable.dueAt(timetable.next(newest));
    var skips = new ArrayList<Skip>();
    var isClockSetBack = handledUpTo.isAfter(now);
    if (!isClockSetBack) {
      if (!newest.isAfter(handledUpTo)) {
        return new RunPlan(null, skips, handledUpTo, next);
      }
      missed(timetable, handledUpTo, newest, begun).ifPresent(skips::add);
    }
    if (begun.test(newest)) {
      return new RunPlan(null, skips, newest, next);
    }
    var tooLate = tooLate(timetable, newest, now);
    tooLate.ifPresent(skips::add);
    return new RunPlan(tooLate.isEmpty() ? newest : null, skips, newest, next);
  }

  /// Whether to resume an interrupted run: it is the newest due, and within its catch-up window.
  public static boolean isStillDue(Timetable timetable, Instant scheduled, Instant now) {
    var catchUp = timetable.catchUp();
    return timetable.newestDue(now).equals(scheduled)
        && (catchUp == null || !now.isAfter(timetable.dueAt(scheduled).plus(catchUp)));
  }

  /// Finds the runs between `from` and `newest` that never started.
  private static Optional<Skip> missed(
      Timetable timetable, Instant from, Instant newest, Predicate<Instant> begun) {
    @Nullable Instant first = null;
    var last = from;
    var missed = 0;
    var instant = timetable.next(from);
    for (var looked = 0; looked < COUNTED && instant.isBefore(newest); looked++) {
      if (!begun.test(instant)) {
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
                timetable.show(first),
                timetable.show(last),
                timetable.show(newest));
    return Optional.of(new Skip(first, last, missed, more, reason));
  }

  private static Optional<Skip> tooLate(Timetable timetable, Instant scheduled, Instant now) {
    var late = Duration.between(timetable.dueAt(scheduled), now);
    var catchUp = timetable.catchUp();
    if (catchUp == null || late.compareTo(catchUp) <= 0 || late.compareTo(PUNCTUAL) <= 0) {
      return Optional.empty();
    }
    var reason =
        "the run of %s is %s late, beyond the catch-up window of %s"
            .formatted(timetable.show(scheduled), HumanFormat.duration(late), HumanFormat.duration(catchUp));
    return Optional.of(new Skip(scheduled, scheduled, 1, false, reason));
  }
}
