package io.lumeo.agent;

import io.lumeo.agent.change.ChangeRecorder;
import io.lumeo.agent.change.ChangeService;
import io.lumeo.agent.process.TimeSource;
import io.lumeo.audit.AuditLog;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.SecretReader;
import io.lumeo.state.StateDatabase;
import io.soabase.recordbuilder.core.RecordBuilder;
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
}
