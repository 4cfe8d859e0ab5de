package io.lumeo.agent;

import io.lumeo.audit.AuditLog;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.Secrets;
import io.lumeo.state.Database;
import java.util.function.Supplier;

/// The state shared by an agent's parts. All of it is safe for use by several threads.
///
/// @param database the state file, open for writing
/// @param changes records in `ledger` and notifies the agent of each applied change
/// @param configuration the current one
public record AgentState(
    Database database,
    AuditLog audit,
    Ledger ledger,
    ChangeService changes,
    RunHistory runs,
    Troubles troubles,
    Secrets secrets,
    TimeSource time,
    Supplier<Configuration> configuration) {}
