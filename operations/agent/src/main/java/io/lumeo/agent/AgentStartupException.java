package io.lumeo.agent;

import java.io.IOException;

/// Thrown when the agent cannot start; lists each problem and its fix on one line.
public final class AgentStartupException extends IOException {
  private static final long serialVersionUID = 1;

  public AgentStartupException(String message) {
    super(message);
  }
}
