package io.lumeo.block;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import io.lumeo.problem.Message;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemDescribingException;
import io.lumeo.problem.Remedy;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// An expected failure of a storage operation, in any layer, with one subclass per cause. The
/// message is one line that gives the failure, its subject, the reason and a fix. Any other
/// [IOException] comes from the operating system, a library or a protocol.
@SuppressWarnings("serial") // never serialized
public abstract sealed class StorageException extends IOException
    implements ProblemDescribingException {
  private final transient Problem problem;
  private final transient Message reason;

  private StorageException(Problem problem) {
    this(problem, Message.verbatim(problem.detail()));
  }

  private StorageException(ProblemCode code, Message reason, Remedy[] remedies) {
    this(Problem.of(code, "", reason.text(), remedies), reason);
  }

  private StorageException(Problem problem, Message reason) {
    super(problem.message());
    this.problem = problem;
    this.reason = reason;
  }

  private StorageException(Problem problem, Throwable cause) {
    super(problem.message(), cause);
    this.problem = problem;
    this.reason = Message.verbatim(problem.detail());
  }

  /// Returns `failure` if it is a storage exception, and otherwise converts it as [#withContext]
  /// does.
  public static StorageException from(String action, IOException failure) {
    return failure instanceof StorageException known ? known : withContext(action, failure);
  }

  /// Returns an exception with the message "could not ACTION: REASON". A storage exception keeps
  /// its type and remedies. An interruption becomes [Cancelled], and anything else [CommandFailed].
  ///
  /// @param action the action that failed: `take snapshot 'day'`
  public static StorageException withContext(String action, IOException failure) {
    var problem = ProblemDescribingException.problemOf(failure);
    var text = "could not %s: %s".formatted(action, problem.detail());
    var remedies = problem.remedies().toArray(Remedy[]::new);
    return switch (failure) {
      case StorageException known -> known.withMessage(Message.verbatim(text), remedies);
      case InterruptedIOException _ -> new Cancelled(text);
      default -> new CommandFailed(text, failure, remedies);
    };
  }

  /// Returns an exception of the same type in which `mapper` has replaced each remedy.
  public StorageException mapRemedies(UnaryOperator<Remedy> mapper) {
    var remedies = problem.remedies().stream().map(mapper).toList();
    if (remedies.equals(problem.remedies())) {
      return this;
    }
    var copy = withMessage(reason, remedies.toArray(Remedy[]::new));
    copy.setStackTrace(getStackTrace());
    return copy;
  }

  private StorageException withMessage(Message message, Remedy[] remedies) {
    var text = message.text();
    return switch (this) {
      case NotFound _ -> new NotFound(message, remedies);
      case AlreadyExists _ -> new AlreadyExists(message, remedies);
      case InvalidArgument _, OutOfRange _ -> new InvalidArgument(message, remedies);
      case ReadOnly _ -> new ReadOnly(message, remedies);
      case Refused _ -> new Refused(message, remedies);
      case StalePlan _ -> new StalePlan(message, remedies);
      case Busy _ -> new Busy(message, remedies);
      case OutOfSpace full -> new OutOfSpace(message, full.missingBytes(), remedies);
      case Denied _ -> new Denied(message, remedies);
      case Damaged _ ->
          message.template() == null
              ? new Damaged(text, this, remedies)
              : new Damaged(message, remedies);
      case CommandFailed _ -> new CommandFailed(text, this, remedies);
      case TimedOut _ -> new TimedOut(text, remedies);
      case Unavailable _ -> new Unavailable(text, this, remedies);
      case PartiallyApplied _ -> new PartiallyApplied(text, this, remedies);
      case Unsupported _ -> new Unsupported(message, remedies);
      case Cancelled _ -> new Cancelled(text, remedies);
    };
  }

  @Override
  public Problem problem() {
    return problem;
  }

  @Override
  public Message reason() {
    return reason;
  }

  /// Returns the message, which is never null.
  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }

  /// A check rejected the operation before it changed anything: it could lose data, or is known to
  /// fail.
  public static sealed class Refused extends StorageException {
    private Refused(Problem problem) {
      super(problem);
    }

    private Refused(ProblemCode code, Message message, Remedy[] remedies) {
      super(code, message, remedies);
    }

    public Refused(String message, Remedy... remedies) {
      this(Message.verbatim(message), remedies);
    }

    public Refused(Message message, Remedy... remedies) {
      super(ProblemCode.REFUSED, message, remedies);
    }
  }

  /// The range is not inside the device.
  public static final class OutOfRange extends Refused {
    public OutOfRange(long offset, long lengthBytes, long sizeBytes) {
      super(
          Problem.of(
              ProblemCode.OUT_OF_RANGE,
              "",
              "range %d+%d is outside the device of %d bytes"
                  .formatted(offset, lengthBytes, sizeBytes)));
    }
  }

  /// No space is left for data or metadata, or a quota is reached.
  public static final class OutOfSpace extends StorageException {
    private final long missingBytes;

    public OutOfSpace(String message, Remedy... remedies) {
      this(message, 0, remedies);
    }

    public OutOfSpace(Message message, Remedy... remedies) {
      this(message, 0, remedies);
    }

    public OutOfSpace(String message, long missingBytes, Remedy... remedies) {
      this(Message.verbatim(message), missingBytes, remedies);
    }

    public OutOfSpace(Message message, long missingBytes, Remedy... remedies) {
      super(ProblemCode.OUT_OF_SPACE, message, remedies);
      this.missingBytes = missingBytes;
    }

    /// The space that the operation lacks; 0 if unknown.
    public long missingBytes() {
      return missingBytes;
    }

    /// Whether `failure` or any of its causes has this type.
    public static boolean isCauseOf(Throwable failure) {
      return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
          .anyMatch(OutOfSpace.class::isInstance);
    }

    /// Whether an exception of the JDK stands for `ENOSPC` or `EDQUOT`. The JDK keeps only the C
    /// library's text of an error number. Checking the free space afterwards would miss a shortage
    /// that has just ended, a quota, and a lack of inodes.
    public static boolean isReportedBy(IOException failure) {
      var text = String.valueOf(failure.getMessage());
      return text.contains(LinuxSyscalls.strerror(Errno.ENOSPC))
          || text.contains(LinuxSyscalls.strerror(Errno.EDQUOT));
    }
  }

  /// The device or pool is read-only.
  public static final class ReadOnly extends Refused {
    public ReadOnly(String message, Remedy... remedies) {
      this(Message.verbatim(message), remedies);
    }

    public ReadOnly(Message message, Remedy... remedies) {
      super(ProblemCode.READ_ONLY, message, remedies);
    }
  }

  /// An argument, such as a name, size or option, is invalid.
  public static final class InvalidArgument extends Refused {
    public InvalidArgument(String message, Remedy... remedies) {
      this(Message.verbatim(message), remedies);
    }

    public InvalidArgument(Message message, Remedy... remedies) {
      super(ProblemCode.INVALID_ARGUMENT, message, remedies);
    }
  }

  /// The named object does not exist.
  public static final class NotFound extends StorageException {
    public NotFound(String message, Remedy... remedies) {
      this(Message.verbatim(message), remedies);
    }

    public NotFound(Message message, Remedy... remedies) {
      super(ProblemCode.NOT_FOUND, message, remedies);
    }
  }

  /// The object to create already exists.
  public static final class AlreadyExists extends Refused {
    public AlreadyExists(String message, Remedy... remedies) {
      this(Message.verbatim(message), remedies);
    }

    public AlreadyExists(Message message, Remedy... remedies) {
      super(ProblemCode.ALREADY_EXISTS, message, remedies);
    }
  }

  /// The object is in use by another process, an open device or another operation.
  public static final class Busy extends StorageException {
    public Busy(String message, Remedy... remedies) {
      this(Message.verbatim(message), remedies);
    }

    public Busy(Message message, Remedy... remedies) {
      super(ProblemCode.BUSY, message, remedies);
    }
  }

  /// Permission is denied: root is required, the files belong to another user, or the credentials
  /// are wrong.
  public static final class Denied extends StorageException {
    private static final String ROOT = "root";

    public Denied(String message, Remedy... remedies) {
      this(Message.verbatim(message), remedies);
    }

    public Denied(Message message, Remedy... remedies) {
      super(ProblemCode.DENIED, message, remedies);
    }

    /// Creates the error for an inaccessible file. It names the owner of the file, or of the
    /// nearest visible parent directory.
    public static Denied forPath(Path file) {
      for (var at = file.toAbsolutePath(); at != null; at = at.getParent()) {
        var found = attributes(at);
        if (found != null) {
          var owner = found.owner().getName();
          return new Denied(
              "permission denied for %s: %s belongs to %s (%s); run this as %s"
                  .formatted(
                      file,
                      at.endsWith(file) ? "it" : at,
                      owner,
                      PosixFilePermissions.toString(found.permissions()),
                      owner.equals(ROOT) ? ROOT : owner + " or as root"));
        }
      }
      return new Denied(
          "permission denied for %s; run this as its owner or as root".formatted(file));
    }

    private static @Nullable PosixFileAttributes attributes(Path file) {
      try {
        return Files.readAttributes(file, PosixFileAttributes.class);
      } catch (IOException _) {
        return null; // inaccessible or missing; the caller tries the parent
      }
    }
  }

  /// A command or system call failed.
  public static sealed class CommandFailed extends StorageException {
    private CommandFailed(ProblemCode code, Message message, Remedy[] remedies) {
      super(code, message, remedies);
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

  /// Data or metadata is corrupt, missing or in an unrecognized format.
  public static final class Damaged extends CommandFailed {
    public Damaged(String message, Remedy... remedies) {
      this(Message.verbatim(message), remedies);
    }

    public Damaged(Message message, Remedy... remedies) {
      super(ProblemCode.DAMAGED, message, remedies);
    }

    public Damaged(String message, Throwable cause, Remedy... remedies) {
      super(Problem.of(ProblemCode.DAMAGED, "", message, remedies), cause);
    }
  }

  /// The device or system does not support the operation, or not in its present mode.
  public static final class Unsupported extends StorageException {
    public Unsupported(String message, Remedy... remedies) {
      this(Message.verbatim(message), remedies);
    }

    public Unsupported(Message message, Remedy... remedies) {
      super(ProblemCode.UNSUPPORTED, message, remedies);
    }
  }

  /// The device, pool or system accepts no requests: it has failed, is closed or is unreachable.
  public static final class Unavailable extends StorageException {
    public Unavailable(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.FAILED, "", message, remedies));
    }

    public Unavailable(String message, Throwable cause, Remedy... remedies) {
      super(Problem.of(ProblemCode.FAILED, "", message, remedies), cause);
    }
  }

  /// The pool has changed since the plan was created; plan again.
  public static final class StalePlan extends StorageException {
    public StalePlan(String message, Remedy... remedies) {
      this(Message.verbatim(message), remedies);
    }

    public StalePlan(Message message, Remedy... remedies) {
      super(ProblemCode.MOVED, message, remedies);
    }
  }

  /// The operation timed out. Its outcome is unknown until the next inventory.
  public static final class TimedOut extends StorageException {
    public TimedOut(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.DEADLINE_EXCEEDED, "", message, remedies));
    }
  }

  /// The operation is partially applied and could be neither finished nor rolled back.
  public static final class PartiallyApplied extends StorageException {
    public PartiallyApplied(String message, Throwable cause, Remedy... remedies) {
      super(Problem.of(ProblemCode.PARTIAL, "", message, remedies), cause);
    }
  }

  /// The operation was cancelled on request.
  public static final class Cancelled extends StorageException {
    public Cancelled(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.FAILED, "", message, remedies));
    }
  }
}
