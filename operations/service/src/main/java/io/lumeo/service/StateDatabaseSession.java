package io.lumeo.service;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.ManagedHost;
import io.lumeo.changes.ChangeRecorder;
import io.lumeo.changes.ChangeService;
import io.lumeo.storage.Inventory;
import java.io.IOException;

/// The state database and the audit log, opened for runs on behalf of a caller.
public interface StateDatabaseSession extends AutoCloseable {
  /// The change pipeline, which only plans in a dry run.
  ChangeService changes();

  ChangeRecorder recorder();

  /// Returns the context for a run on a host. The run cannot be stopped externally.
  JobRunContext runContext(ManagedHost host);

  /// Returns a run context with forecasts for the host's current inventory.
  JobRunContext runContext(ManagedHost host, Inventory inventory);

  @Override
  default void close() throws IOException {}
}
