package io.lumeo.service;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.RunContext;
import io.lumeo.agent.change.ChangeRecorder;
import io.lumeo.agent.change.ChangeService;
import io.lumeo.storage.Inventory;
import java.io.IOException;

/// The state database and the audit log, open for runs in a caller's name.
public interface Workspace extends AutoCloseable {
  /// The change pipeline, which only plans in a dry run.
  ChangeService changes();

  ChangeRecorder recorder();

  /// The context of a run on a host that is not stopped from outside.
  RunContext on(HostSetup host);

  /// The same with forecasts for a current inventory of the host.
  RunContext on(HostSetup host, Inventory inventory);

  @Override
  default void close() throws IOException {}
}
