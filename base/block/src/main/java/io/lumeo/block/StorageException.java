package io.lumeo.block;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemDescribingException;
import io.lumeo.problem.Remedy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// An expected failure of a device or pool, with one subclass per cause. The message is one line
/// that gives the failure, its subject, the reason and a fix. Any other [IOException] comes from
/// the operating system.
public abstract sealed class StorageException extends IOException
    implements ProblemDescribingException {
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
              "range %d+%d is outside the device of %d bytes"
                  .formatted(offset, lengthBytes, sizeBytes)));
    }
  }

  /// No space is left for data or metadata, or a quota is reached.
  public static final class OutOfSpace extends StorageException {
    private static final long serialVersionUID = 1;

    public OutOfSpace(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.OUT_OF_SPACE, "", message, remedies));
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
  public static final class ReadOnly extends StorageException {
    private static final long serialVersionUID = 1;

    public ReadOnly(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.READ_ONLY, "", message, remedies));
    }
  }

  /// An argument, such as a name, size or option, is invalid.
  public static final class InvalidArgument extends StorageException {
    private static final long serialVersionUID = 1;

    public InvalidArgument(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.INVALID_ARGUMENT, "", message, remedies));
    }
  }

  /// The named object does not exist.
  public static final class NotFound extends StorageException {
    private static final long serialVersionUID = 1;

    public NotFound(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.NOT_FOUND, "", message, remedies));
    }
  }

  /// The object to create already exists.
  public static final class AlreadyExists extends StorageException {
    private static final long serialVersionUID = 1;

    public AlreadyExists(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.ALREADY_EXISTS, "", message, remedies));
    }
  }

  /// The object is in use by another process, an open device or another operation.
  public static final class Busy extends StorageException {
    private static final long serialVersionUID = 1;

    public Busy(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.BUSY, "", message, remedies));
    }
  }

  /// Permission is denied: the files belong to another user, or the credentials are wrong.
  public static final class Denied extends StorageException {
    private static final long serialVersionUID = 1;
    private static final String ROOT = "root";

    public Denied(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.DENIED, "", message, remedies));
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

  /// The data is corrupt or in an unrecognized format.
  public static final class Damaged extends StorageException {
    private static final long serialVersionUID = 1;

    public Damaged(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.DAMAGED, "", message, remedies));
    }

    public Damaged(String message, Throwable cause, Remedy... remedies) {
      super(Problem.of(ProblemCode.DAMAGED, "", message, remedies), cause);
    }
  }

  /// The operation is not supported in this mode or by this type of device.
  public static final class Unsupported extends StorageException {
    private static final long serialVersionUID = 1;

    public Unsupported(String message, Remedy... remedies) {
      super(Problem.of(ProblemCode.UNSUPPORTED, "", message, remedies));
    }
  }

  /// The device or pool has failed or is closed, and accepts no more I/O.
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
