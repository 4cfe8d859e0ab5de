package io.lumeo.storage;

/// A failure of a storage operation, with a subtype per cause. The message is one line: what
/// happened, to what, why, and what to do.
@SuppressWarnings("serial") // never serialized
public abstract sealed class StorageFailure extends Exception {
  private StorageFailure(String message) {
    super(message);
  }

  private StorageFailure(String message, Throwable cause) {
    super(message, cause);
  }

  /// Never null.
  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }

  /// What was named is not there.
  public static final class NotFound extends StorageFailure {
    public NotFound(String message) {
      super(message);
    }
  }

  /// A guard forbids it: it could lose data, or the system is known to fail at it.
  public static sealed class Refused extends StorageFailure {
    public Refused(String message) {
      super(message);
    }
  }

  /// Refused because the name is taken.
  public static final class AlreadyExists extends Refused {
    public AlreadyExists(String message) {
      super(message);
    }
  }

  /// Refused because a name, a size or another value is not valid.
  public static final class InvalidArgument extends Refused {
    public InvalidArgument(String message) {
      super(message);
    }
  }

  /// Refused because the pool takes no writes.
  public static final class ReadOnly extends Refused {
    public ReadOnly(String message) {
      super(message);
    }
  }

  /// The pool has changed since the plan was made; plan again.
  public static final class Moved extends StorageFailure {
    public Moved(String message) {
      super(message);
    }
  }

  /// It is in use.
  public static final class Busy extends StorageFailure {
    public Busy(String message) {
      super(message);
    }
  }

  /// There is not enough free space, and how much is missing.
  public static final class OutOfSpace extends StorageFailure {
    private final long missingBytes;

    public OutOfSpace(String message, long missingBytes) {
      super(message);
      this.missingBytes = missingBytes;
    }

    public long missingBytes() {
      return missingBytes;
    }
  }

  /// The caller lacks the rights, usually root's.
  public static final class Denied extends StorageFailure {
    public Denied(String message) {
      super(message);
    }
  }

  /// A command of the system's failed.
  public static sealed class CommandFailed extends StorageFailure {
    public CommandFailed(String message) {
      super(message);
    }

    public CommandFailed(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /// Data or metadata is damaged or missing.
  public static final class Damaged extends CommandFailed {
    public Damaged(String message) {
      super(message);
    }

    public Damaged(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /// It did not end in time. Whether it happened is not known until the next look.
  public static final class TimedOut extends StorageFailure {
    public TimedOut(String message) {
      super(message);
    }
  }

  /// The system does not answer.
  public static final class Unreachable extends StorageFailure {
    public Unreachable(String message) {
      super(message);
    }

    public Unreachable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /// It is partly done and could be neither finished nor undone; the message says what.
  public static final class Partial extends StorageFailure {
    public Partial(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /// The system cannot do this at all.
  public static final class Unsupported extends StorageFailure {
    public Unsupported(String message) {
      super(message);
    }
  }

  /// It was cancelled on request.
  public static final class Cancelled extends StorageFailure {
    public Cancelled(String message) {
      super(message);
    }
  }
}
