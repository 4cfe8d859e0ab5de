package io.lumeo.storage;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemSource;
import io.lumeo.problem.Remedy;

/// A failure of a storage operation, with a subtype per cause. The message is one line: what
/// happened, to what, why, and what to do.
@SuppressWarnings("serial") // never serialized
public abstract sealed class StorageFailure extends Exception implements ProblemSource {
  private final transient Problem problem;

  private StorageFailure(Problem problem) {
    super(problem.message());
    this.problem = problem;
  }

  private StorageFailure(Problem problem, Throwable cause) {
    super(problem.message(), cause);
    this.problem = problem;
  }

  @Override
  public Problem problem() {
    return problem;
  }

  /// Never null.
  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }

  /// What was named is not there.
  public static final class NotFound extends StorageFailure {
    public NotFound(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.NOT_FOUND, "", message, remedies));
    }
  }

  /// A guard forbids it: it could lose data, or the system is known to fail at it.
  public static sealed class Refused extends StorageFailure {
    private Refused(Problem problem) {
      super(problem);
    }

    public Refused(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.REFUSED, "", message, remedies));
    }
  }

  /// Refused because the name is taken.
  public static final class AlreadyExists extends Refused {
    public AlreadyExists(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.ALREADY_EXISTS, "", message, remedies));
    }
  }

  /// Refused because a name, a size or another value is not valid.
  public static final class InvalidArgument extends Refused {
    public InvalidArgument(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.INVALID_ARGUMENT, "", message, remedies));
    }
  }

  /// Refused because the pool takes no writes.
  public static final class ReadOnly extends Refused {
    public ReadOnly(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.READ_ONLY, "", message, remedies));
    }
  }

  /// The pool has changed since the plan was made; plan again.
  public static final class Moved extends StorageFailure {
    public Moved(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.MOVED, "", message, remedies));
    }
  }

  /// It is in use.
  public static final class Busy extends StorageFailure {
    public Busy(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.BUSY, "", message, remedies));
    }
  }

  /// There is not enough free space, and how much is missing.
  public static final class OutOfSpace extends StorageFailure {
    private final long missingBytes;

    public OutOfSpace(String message, long missingBytes, Remedy... remedies) {
      super(Problem.of(ProblemCode.OUT_OF_SPACE, "", message, remedies));
      this.missingBytes = missingBytes;
    }

    public long missingBytes() {
      return missingBytes;
    }
  }

  /// The caller lacks the rights, usually root's.
  public static final class Denied extends StorageFailure {
    public Denied(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.DENIED, "", message, remedies));
    }
  }

  /// A command of the system's failed.
  public static sealed class CommandFailed extends StorageFailure {
    private CommandFailed(Problem problem) {
      super(problem);
    }

    private CommandFailed(Problem problem, Throwable cause) {
      super(problem, cause);
    }

    public CommandFailed(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.COMMAND_FAILED, "", message, remedies));
    }

    public CommandFailed(String message, Throwable cause, Remedy... remedies) {
      super(Problem.of(ProblemCode.COMMAND_FAILED, "", message, remedies), cause);
    }
  }

  /// Data or metadata is damaged or missing.
  public static final class Damaged extends CommandFailed {
    public Damaged(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.DAMAGED, "", message, remedies));
    }

    public Damaged(String message, Throwable cause, Remedy... remedies) {
      super(Problem.of(ProblemCode.DAMAGED, "", message, remedies), cause);
    }
  }

  /// It did not end in time. Whether it happened is not known until the next look.
  public static final class TimedOut extends StorageFailure {
    public TimedOut(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.DEADLINE_EXCEEDED, "", message, remedies));
    }
  }

  /// The system does not answer.
  public static final class Unreachable extends StorageFailure {
    public Unreachable(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.FAILED, "", message, remedies));
    }

    public Unreachable(String message, Throwable cause, Remedy... remedies) {
      super(Problem.of(ProblemCode.FAILED, "", message, remedies), cause);
    }
  }

  /// It is partly done and could be neither finished nor undone; the message says what.
  public static final class Partial extends StorageFailure {
    public Partial(String message, Throwable cause, Remedy... remedies) {
      super(Problem.of(ProblemCode.PARTIAL, "", message, remedies), cause);
    }
  }

  /// The system cannot do this at all.
  public static final class Unsupported extends StorageFailure {
    public Unsupported(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.UNSUPPORTED, "", message, remedies));
    }
  }

  /// It was cancelled on request.
  public static final class Cancelled extends StorageFailure {
    public Cancelled(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.FAILED, "", message, remedies));
    }
  }
}
