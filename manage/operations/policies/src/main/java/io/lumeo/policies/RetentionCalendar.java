package io.lumeo.policies;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// What a schedule and a retention will come to: the snapshots of the next days, each with until
/// when it is kept, and why. It is found by playing the time through, with the functions by which
/// runs happen and snapshots are deleted; nothing is known here that they do not know.
///
/// @param days one for each day on which there is a run, in order
/// @param truncatedAt the first run that was left out to bound the work: from then on nothing is
///   known of snapshots or deletions. Null if the calendar is complete
public record RetentionCalendar(List<Day> days, @Nullable Instant truncatedAt) {
  /// The time that is played through has so many runs at most: what a page can wait for.
  private static final int MOST_RUNS = 6000;

  /// Each run judges all snapshots that are there, so the work grows with the square of what is
  /// kept. This is enough for all runs with 80 snapshots.
  private static final int MOST_VERDICTS = 500_000;

  /// What is deleted later than that is kept as good as for ever.
  private static final Duration FARTHEST = Duration.ofDays(800);

  public RetentionCalendar {
    days = List.copyOf(days);
  }

  /// A day by the clocks of the policy.
  public record Day(LocalDate date, List<Snapshot> kept) {
    public Day {
      kept = List.copyOf(kept);
    }
  }

  /// A snapshot that will be made.
  ///
  /// @param until when it is deleted, or null when that is not within what was played through
  /// @param reasons why it is kept for so long: what is said of it last
  public record Snapshot(Instant at, @Nullable Instant until, List<String> reasons) {
    public Snapshot {
      reasons = List.copyOf(reasons);
    }
  }

  /// Plays it through for one volume that has no snapshots yet. The work is bounded: the calendar
  /// of a policy that runs very often or keeps very many ends early.
  ///
  /// @param days how many the calendar has, at least 1
  public static RetentionCalendar of(
      Timetable timetable, RetentionPolicy policy, Instant from, int days) {
    var play = new Play(policy);
    var end = from.plus(Duration.ofDays(days));
    var farthest = from.plus(FARTHEST);
    var at = timetable.next(from);
    for (var runs = 0; at.isBefore(farthest) && (at.isBefore(end) || !play.isOver()); runs++) {
      if (runs >= MOST_RUNS || play.verdicts >= MOST_VERDICTS) {
        return new RetentionCalendar(play.days(timetable), at);
      }
      play.run(at, at.isBefore(end));
      at = timetable.next(at);
    }
    return new RetentionCalendar(play.days(timetable), null);
  }

  /// The snapshots of the time that is played.
  private static final class Play {
    private final RetentionPolicy policy;
    private final List<SnapshotFacts> there = new ArrayList<>();
    private final Map<String, Snapshot> wanted = new TreeMap<>();
    private final Map<String, Snapshot> open = new HashMap<>();
    private int verdicts;

    Play(RetentionPolicy policy) {
      this.policy = policy;
    }

    /// @param isShown whether the calendar has this day
    void run(Instant at, boolean isShown) {
      var name = at.toString();
      there.add(
          new SnapshotFacts(
              name, name, "volume", at, policy.id(), new TreeSet<>(), Set.of(), new TreeSet<>()));
      if (isShown) {
        open.put(name, new Snapshot(at, null, List.of()));
      }
      verdicts += there.size();
      for (var verdict : Retention.plan(there, policy, at).verdicts()) {
        var snapshot = verdict.snapshot();
        var shown = open.get(snapshot.name());
        if (!verdict.keep()) {
          there.remove(snapshot);
        }
        if (shown != null && verdict.keep()) {
          open.put(snapshot.name(), new Snapshot(shown.at(), null, verdict.reasons()));
        } else if (shown != null) {
          open.remove(snapshot.name());
          wanted.put(snapshot.name(), new Snapshot(shown.at(), at, shown.reasons()));
        }
      }
    }

    /// Whether nothing that is shown can still be deleted.
    boolean isOver() {
      return open.isEmpty();
    }

    List<Day> days(Timetable timetable) {
      wanted.putAll(open);
      var days = new TreeMap<LocalDate, List<Snapshot>>();
      wanted
          .values()
          .forEach(snapshot ->
              days.computeIfAbsent(
                      snapshot.at().atZone(timetable.zone()).toLocalDate(), _ -> new ArrayList<>())
                  .add(snapshot));
      return days.entrySet().stream().map(day -> new Day(day.getKey(), day.getValue())).toList();
    }
  }
}
