package io.lumeo.agent.runs;

import io.lumeo.policies.JobSchedule;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// An upcoming scheduled run.
///
/// @param scheduled the scheduled time, which identifies the run
/// @param due the start time: `scheduled` plus the policy's jitter
/// @param local `scheduled` in the policy's time zone
public record UpcomingPolicyRun(String policy, Instant scheduled, Instant due, String local) {

  /// Returns the runs due after `now`, earliest first. Because of jitter, this may include a run
  /// whose scheduled time has passed.
  public static List<UpcomingPolicyRun> of(
      String policy, JobSchedule timetable, Instant now, int count) {
    var runs = new ArrayList<UpcomingPolicyRun>();
    for (var at = timetable.newestDue(now); runs.size() < count; ) {
      at = timetable.next(at);
      if (timetable.dueAt(at).isAfter(now)) {
        runs.add(new UpcomingPolicyRun(policy, at, timetable.dueAt(at), timetable.format(at)));
      }
    }
    return List.copyOf(runs);
  }
}
