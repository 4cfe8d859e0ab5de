package io.lumeo.agent.runs;

import io.lumeo.policies.JobSchedule;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// An upcoming scheduled run.
///
/// @param scheduled what it is known by
/// @param due when it begins: later than `scheduled` by the policy's jitter
/// @param local `scheduled` by the clocks of the policy's zone
public record NextRun(String policy, Instant scheduled, Instant due, String local) {

  /// Those that are due after `now`, soonest first. One that is scheduled already may be among
  /// them, since it is due only after its jitter.
  public static List<NextRun> of(String policy, JobSchedule timetable, Instant now, int count) {
    var runs = new ArrayList<NextRun>();
    for (var at = timetable.newestDue(now); runs.size() < count; ) {
      at = timetable.next(at);
      if (timetable.dueAt(at).isAfter(now)) {
        runs.add(new NextRun(policy, at, timetable.dueAt(at), timetable.format(at)));
      }
    }
    return List.copyOf(runs);
  }
}
