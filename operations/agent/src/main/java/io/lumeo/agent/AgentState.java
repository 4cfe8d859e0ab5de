package io.lumeo.agent;

import io.lumeo.audit.AuditLog;
import io.lumeo.changes.ChangeRecorder;
import io.lumeo.changes.ChangeService;
import io.lumeo.changes.InterruptedPlanRecovery;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.SecretReader;
import io.lumeo.problem.ProblemCode;
import io.lumeo.state.StateDatabase;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.Set;
import java.util.function.Supplier;

/// The state shared by an agent's parts. All of it is safe for use by several threads.
///
/// @param database the state file, open for writing
/// @param changes records in `recorder` and notifies the agent of each applied change
/// @param configuration the current one
@RecordBuilder
public record AgentState(
    StateDatabase database,
    AuditLog audit,
    ChangeRecorder recorder,
    ChangeService changes,
    JobRunHistory runs,
    ProblemStore problems,
    SecretReader secrets,
    TimeSource time,
    Supplier<Configuration> configuration)
    implements AgentStateRecordBuilder.With {

  /// Returns a copy for manual runs, whose audit entries name the user instead of the schedule.
  ///
  /// @param user the actor name: `uid:0`
  public AgentState requestedBy(String user, boolean isDry) {
    var named = recorder.requestedBy(user);
    var service = changes.recordedIn(named).dryRun(isDry);
    return with().recorder(named).changes(service).build();
  }

  /// Returns the recovery of a host's plans. One that it cannot finish becomes a problem.
  public InterruptedPlanRecovery planRecovery(ManagedHost host) {
    var failures =
        new InterruptedPlanRecovery.FailureListener() {
          @Override
          public void report(String plan, String reason, Instant begunAt) {
            problems().report(host.name(), ProblemCode.PLAN_UNFINISHED, plan, reason, begunAt);
          }

          @Override
          public void retain(Set<String> plans) {
            problems().clearMissing(host.name(), Set.of(ProblemCode.PLAN_UNFINISHED), plans);
          }
        };
    return new InterruptedPlanRecovery(host.name(), host.system(), changes(), recorder(), failures);
  }
}
