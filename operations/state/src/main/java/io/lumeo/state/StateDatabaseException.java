package io.lumeo.state;

import java.io.IOException;

/// Thrown when the state database is unusable. The one-line message gives its location, the reason
/// and advice.
public final class StateDatabaseException extends IOException {
  private static final long serialVersionUID = 1;

  public StateDatabaseException(String message) {
    super(message);
  }

  public StateDatabaseException(String message, Throwable cause) {
    super(message, cause);
  }
}
