package io.lumeo.agent;

import java.io.IOException;
import java.util.List;

/// The agent's monitoring side: receives every poll, forecasts, and sends alerts.
public interface MonitoringListener extends PollListener, ForecastSource, AutoCloseable {

  /// Its background jobs.
  List<PeriodicJob> jobs();

  /// Releases its other resources. Called after all jobs have ended.
  @Override
  default void close() {}

  /// Creates the monitoring of an agent.
  @FunctionalInterface
  interface Factory {
    /// Creates the monitoring.
    ///
    /// @throws IOException if its state cannot be read
    MonitoringListener create(AgentState state) throws IOException;
  }
}
