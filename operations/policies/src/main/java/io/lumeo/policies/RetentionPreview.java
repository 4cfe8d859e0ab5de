package io.lumeo.policies;

import io.lumeo.problem.Message;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A preview of the next days' snapshots, each with how long it is kept and why. It is simulated
/// with the real scheduling and retention functions.
///
/// @param days one for each day on which there is a run, in order
/// @param truncatedAt the first run that was left out to bound the work: from then on nothing is
///   known of snapshots or deletions. Null if the calendar is complete
public record RetentionPreview(List<Day> days, @Nullable Instant truncatedAt) {
  /// The most runs simulated, so that a page can wait for the result.
  private static final int MAX_RUNS = 6000;

  /// Each run judges all snapshots, so the work is quadratic. This suffices for all runs with 80
  /// snapshots.
  private static final int MAX_VERDICTS = 500_000;

  /// A later deletion counts as never.
  private static final Duration HORIZON = Duration.ofDays(800);

  public RetentionPreview {
    days = List.copyOf(days);
  }

  /// A day in the policy's zone.
  public record Day(LocalDate date, List<Snapshot> kept) {
    public Day {
      kept = List.copyOf(kept);
    }
  }

  /// A planned snapshot.
  ///
  /// @param until its deletion time, or null if beyond the simulation
  /// @param reasons the last reasons for keeping it
  /// @param messages the reasons with their templates, for translation
  public record Snapshot(
      Instant at, @Nullable Instant until, List<String> reasons, List<Message> messages) {
    public Snapshot {
      reasons = List.copyOf(reasons);
      messages = List.copyOf(messages);
    }
  }

  /// Simulates one volume that has no snapshots yet. The work is bounded: the calendar ends early
  /// for a policy that runs very often or keeps very many.
  ///
  /// @param days how many the calendar has, at least 1
  public static RetentionPreview of(
      JobSchedule timetable, RetentionPolicy policy, Instant from, int days) {
    var simulation = new Simulation(policy);
    var end = from.plus(Duration.ofDays(days));
    var horizon = from.plus(HORIZON);
    var at = timetable.next(from);
    for (var runs = 0;
        at.isBefore(horizon) && (at.isBefore(end) || !simulation.isFinished());
        runs++) {
      if (runs >= MAX_RUNS || simulation.verdicts >= MAX_VERDICTS) {
        return new RetentionPreview(simulation.days(timetable), at);
      }
      simulation.run(at, at.isBefore(end));
      at = timetable.next(at);
    }
    return new RetentionPreview(simulation.days(timetable), null);
  }

  /// The state of the simulation.
  private static final class Simulation {
    private final RetentionPolicy policy;
    private final List<RetentionCandidate> existing = new ArrayList<>();
    private final Map<String, Snapshot> wanted = new TreeMap<>();

    /// The last verdict on each shown snapshot that still exists.
    private final Map<String, RetentionPlan.Verdict> open = new HashMap<>();

    private int verdicts;

    Simulation(RetentionPolicy policy) {
      this.policy = policy;
    }

    /// @param isShown whether the calendar has this day
    void run(Instant at, boolean isShown) {
      var name = at.toString();
      var planned = RetentionCandidate.planned(name, "volume", at, policy.id());
      existing.add(planned);
      if (isShown) {
        open.put(name, new RetentionPlan.Verdict(planned, true, List.of()));
      }
      verdicts += existing.size();
      for (var verdict : RetentionPlanner.plan(existing, policy, at).verdicts()) {
        var snapshot = verdict.snapshot();
        var shown = open.get(snapshot.name());
        if (!verdict.keep()) {
          existing.remove(snapshot);
        }
        if (shown != null && verdict.keep()) {
          open.put(snapshot.name(), verdict);
        } else if (shown != null) {
          open.remove(snapshot.name());
          wanted.put(snapshot.name(), describe(shown, at));
        }
      }
    }

    private static Snapshot describe(RetentionPlan.Verdict last, @Nullable Instant until) {
      var messages = last.messages();
      return new Snapshot(
          Objects.requireNonNull(last.snapshot().createdAt()),
          until,
          Message.texts(messages),
          messages);
    }

    /// Whether nothing that is shown can still be deleted.
    boolean isFinished() {
      return open.isEmpty();
    }

    List<Day> days(JobSchedule timetable) {
      open.forEach((name, last) -> wanted.put(name, describe(last, null)));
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
