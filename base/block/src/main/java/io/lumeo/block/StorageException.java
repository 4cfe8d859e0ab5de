package io.lumeo.block;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemSource;
import io.lumeo.problem.Remedy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A failure that a caller can meet, each with its own type. The message is one line and says what
/// happened, to what, why, and what to do. What is not a `StorageException` but an [IOException]
/// came from the machine underneath.
public abstract sealed class StorageException extends IOException implements ProblemSource {
  private static final long serialVersionUID = 1;
  private final transient Problem problem;

  private StorageException(Problem problem) {
    super(problem.message());
    this.problem = problem;
  }

  private StorageException(Problem problem, Throwable cause) {
    super(problem.message(), cause);
    this.problem = problem;
  }

  @Override
  public Problem problem() {
    return problem;
  }

  /// The range is not inside the device.
  public static final class OutOfRange extends StorageException {
    private static final long serialVersionUID = 1;

    public OutOfRange(long offset, long lengthBytes, long sizeBytes) {
      super(
          Problem.of(
              ProblemCode.OUT_OF_RANGE,
              "",
              "range %d+%d is outside the device of %d bytes; ask for a range inside it"
                  .formatted(offset, lengthBytes, sizeBytes)));
    }
  }

  /// No space is left for data or metadata, or a quota is reached.
  public static final class OutOfSpace extends StorageException {
    private static final long serialVersionUID = 1;

    public OutOfSpace(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.OUT_OF_SPACE, "", message, remedies));
    }

    /// Whether `failure` is one of these, or was caused by one.
    public static boolean isCauseOf(Throwable failure) {
      return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
          .anyMatch(OutOfSpace.class::isInstance);
    }
  }

  /// The device or pool takes no writes.
  public static final class ReadOnly extends StorageException {
    private static final long serialVersionUID = 1;

    public ReadOnly(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.READ_ONLY, "", message, remedies));
    }
  }

  /// An argument (a name, a size, an option) is not acceptable.
  public static final class InvalidArgument extends StorageException {
    private static final long serialVersionUID = 1;

    public InvalidArgument(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.INVALID_ARGUMENT, "", message, remedies));
    }
  }

  /// What was named does not exist.
  public static final class NotFound extends StorageException {
    private static final long serialVersionUID = 1;

    public NotFound(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.NOT_FOUND, "", message, remedies));
    }
  }

  /// What was to be made exists already.
  public static final class AlreadyExists extends StorageException {
    private static final long serialVersionUID = 1;

    public AlreadyExists(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.ALREADY_EXISTS, "", message, remedies));
    }
  }

  /// It is in use: by another process, an open device, another operation.
  public static final class Busy extends StorageException {
    private static final long serialVersionUID = 1;

    public Busy(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.BUSY, "", message, remedies));
    }
  }

  /// Whoever asks may not: the files are somebody else's, or the secret is not the right one.
  public static final class Denied extends StorageException {
    private static final long serialVersionUID = 1;
    private static final String ROOT = "root";

    public Denied(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.DENIED, "", message, remedies));
    }

    /// That a file may not be used, with whose it is: or whose the directory is that hides it.
    public static Denied to(Path file) {
      for (var at = file.toAbsolutePath(); at != null; at = at.getParent()) {
        var found = attributes(at);
        if (found != null) {
          var owner = found.owner().getName();
          return new Denied(
              "no permission for %s: %s belongs to %s (%s); run this as %s"
                  .formatted(
                      file,
                      at.endsWith(file) ? "it" : at,
                      owner,
                      PosixFilePermissions.toString(found.permissions()),
                      owner.equals(ROOT) ? ROOT : owner + " or as root"));
        }
      }
      return new Denied("no permission for %s; run this as its owner or as root".formatted(file));
    }

    private static @Nullable PosixFileAttributes attributes(Path file) {
      try {
        return Files.readAttributes(file, PosixFileAttributes.class);
      } catch (IOException _) {
        return null; // hidden, or not there: the directory around it says more
      }
    }
  }

  /// What was read is not what was written, or is not ours to read.
  public static final class Damaged extends StorageException {
    private static final long serialVersionUID = 1;

    public Damaged(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.DAMAGED, "", message, remedies));
    }

    public Damaged(String message, Throwable cause, Remedy... remedies) {
      super(Problem.of(ProblemCode.DAMAGED, "", message, remedies), cause);
    }
  }

  /// The operation is not possible in this mode or for this kind of device.
  public static final class Unsupported extends StorageException {
    private static final long serialVersionUID = 1;

    public Unsupported(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.UNSUPPORTED, "", message, remedies));
    }
  }

  /// The device or pool has failed or is closed, and answers no more I/O.
  public static final class Failed extends StorageException {
    private static final long serialVersionUID = 1;

    public Failed(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.FAILED, "", message, remedies));
    }

    public Failed(String message, Throwable cause, Remedy... remedies) {
      super(Problem.of(ProblemCode.FAILED, "", message, remedies), cause);
    }
  }
}
