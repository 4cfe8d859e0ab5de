package io.lumeo.agent;

import io.lumeo.problem.Problem;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;

/// The agent's monitoring side: receives every poll, forecasts, and sends alerts.
public interface MonitoringListener extends PollListener, ForecastSource, AutoCloseable {

  /// Its background jobs.
  List<PeriodicJob> jobs();

  /// Raises alerts for the faults of the process's components from now on.
  default void alertOn(Supplier<List<Problem>> faults) {}

  /// Returns a problem for each system and channel that does not work. Never blocks.
  default List<Problem> faults() {
    return List.of();
  }

  /// Releases its other resources. Called after all jobs have ended.
  @Override
  default void close() {}

  /// Creates the monitoring of an agent.
  @FunctionalInterface
  interface Factory {
    /// Creates the monitoring.
    MonitoringListener create(AgentState state) throws IOException;
  }
}
