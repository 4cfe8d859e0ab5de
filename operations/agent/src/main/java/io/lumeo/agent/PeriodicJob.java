package io.lumeo.agent;

import java.io.IOException;
import java.time.Instant;

/// A recurring background job of the agent, such as alerts, forecasts or reports. Each has its own
/// thread, so a slow or broken one delays no other.
public interface PeriodicJob {

  /// The job's name in messages.
  String name();

  /// Does what is due at `now`.
  ///
  /// @return when to be called again at the latest; being called before does nothing twice
  /// @throws IOException if what it needs cannot be read or written; it is called again later
  Instant perform(Instant now) throws IOException, InterruptedException;
}
