package io.lumeo.storage;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemDescribingException;
import io.lumeo.problem.Remedy;

/// A failure of a storage operation, with one subclass per cause. The message is one line that
/// gives the failure, its subject, the reason and a fix.
@SuppressWarnings("serial") // never serialized
public abstract sealed class StorageSystemException extends Exception
    implements ProblemDescribingException {
  private final transient Problem problem;

  private StorageSystemException(Problem problem) {
    super(problem.message());
    this.problem = problem;
  }

  private StorageSystemException(Problem problem, Throwable cause) {
    super(problem.message(), cause);
    this.problem = problem;
  }

  @Override
  public Problem problem() {
    return problem;
  }

  /// Returns the message, which is never null.
  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }

  /// The named object does not exist.
  public static final class NotFound extends StorageSystemException {
    public NotFound(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.NOT_FOUND, "", message, remedies));
    }
  }

  /// A safety check rejected the operation: it could lose data, or is known to fail on this system.
  public static sealed class Refused extends StorageSystemException {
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

  /// Refused because the pool is read-only.
  public static final class ReadOnly extends Refused {
    public ReadOnly(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.READ_ONLY, "", message, remedies));
    }
  }

  /// The pool has changed since the plan was created; plan again.
  public static final class StalePlan extends StorageSystemException {
    public StalePlan(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.MOVED, "", message, remedies));
    }
  }

  /// The object is in use.
  public static final class Busy extends StorageSystemException {
    public Busy(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.BUSY, "", message, remedies));
    }
  }

  /// There is not enough free space. Reports the shortfall.
  public static final class OutOfSpace extends StorageSystemException {
    private final long missingBytes;

    public OutOfSpace(String message, long missingBytes, Remedy... remedies) {
      super(Problem.of(ProblemCode.OUT_OF_SPACE, "", message, remedies));
      this.missingBytes = missingBytes;
    }

    public long missingBytes() {
      return missingBytes;
    }
  }

  /// The caller lacks the required privileges, usually root.
  public static final class Denied extends StorageSystemException {
    public Denied(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.DENIED, "", message, remedies));
    }
  }

  /// A command of the storage system failed.
  public static sealed class CommandFailed extends StorageSystemException {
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

  /// The operation timed out. Its outcome is unknown until the next inventory.
  public static final class TimedOut extends StorageSystemException {
    public TimedOut(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.DEADLINE_EXCEEDED, "", message, remedies));
    }
  }

  /// The system is not responding.
  public static final class Unreachable extends StorageSystemException {
    public Unreachable(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.FAILED, "", message, remedies));
    }

    public Unreachable(String message, Throwable cause, Remedy... remedies) {
      super(Problem.of(ProblemCode.FAILED, "", message, remedies), cause);
    }
  }

  /// The operation is partially applied and could be neither finished nor rolled back.
  public static final class PartiallyApplied extends StorageSystemException {
    public PartiallyApplied(String message, Throwable cause, Remedy... remedies) {
      super(Problem.of(ProblemCode.PARTIAL, "", message, remedies), cause);
    }
  }

  /// The system does not support the operation.
  public static final class Unsupported extends StorageSystemException {
    public Unsupported(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.UNSUPPORTED, "", message, remedies));
    }
  }

  /// The operation was cancelled on request.
  public static final class Cancelled extends StorageSystemException {
    public Cancelled(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.FAILED, "", message, remedies));
    }
  }
}
