package io.lumeo.agent.process;

import org.jspecify.annotations.Nullable;

/// Holds a reload request until the agent exists. Thread-safe.
public final class PendingConfigReload {
  private @Nullable Runnable agent;
  private boolean missed;

  public PendingConfigReload() {}

  /// Requests a reload, now or once the agent exists.
  public synchronized void request() {
    if (agent == null) {
      missed = true;
    } else {
      agent.run();
    }
  }

  /// Connects the agent.
  ///
  /// @param reload has it reload, and returns at once
  public synchronized void connect(Runnable reload) {
    agent = reload;
    if (missed) {
      reload.run();
    }
  }
}
