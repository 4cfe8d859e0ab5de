package io.lumeo.commands;

/// Thrown when a command produces no exit status. The message is one line that gives the command,
/// the host, the reason and a fix.
public abstract sealed class HostCommandException extends Exception {
  private static final long serialVersionUID = 1;

  private HostCommandException(String message) {
    super(message);
  }

  private HostCommandException(String message, Throwable cause) {
    super(message, cause);
  }

  /// The program could not be started, so it had no effect.
  public static final class NotStarted extends HostCommandException {
    private static final long serialVersionUID = 1;

    public NotStarted(String message) {
      super(message);
    }

    public NotStarted(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /// The command timed out and was killed. Its effects are unknown.
  public static final class TimedOut extends HostCommandException {
    private static final long serialVersionUID = 1;

    public TimedOut(String message) {
      super(message);
    }
  }

  /// The command timed out and cannot be killed because it is blocked in the kernel, for example on
  /// a suspended or missing device. It may resume at any time, so the host should not be changed
  /// until it is checked.
  public static final class Stuck extends HostCommandException {
    private static final long serialVersionUID = 1;

    public Stuck(String message) {
      super(message);
    }
  }

  /// The host was unreachable or the connection was lost. In the latter case, the command's effects
  /// are unknown.
  public static final class Unreachable extends HostCommandException {
    private static final long serialVersionUID = 1;

    public Unreachable(String message) {
      super(message);
    }

    public Unreachable(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
