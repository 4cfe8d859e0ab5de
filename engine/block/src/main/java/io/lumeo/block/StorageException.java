package io.lumeo.block;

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
public abstract sealed class StorageException extends IOException {
  private static final long serialVersionUID = 1;

  private StorageException(String message) {
    super(message);
  }

  private StorageException(String message, Throwable cause) {
    super(message, cause);
  }

  /// The range is not inside the device.
  public static final class OutOfRange extends StorageException {
    private static final long serialVersionUID = 1;

    public OutOfRange(long offset, long lengthBytes, long sizeBytes) {
      super(
          "range %d+%d is outside the device of %d bytes; ask for a range inside it"
              .formatted(offset, lengthBytes, sizeBytes));
    }
  }

  /// No space is left for data or metadata, or a quota is reached.
  public static final class OutOfSpace extends StorageException {
    private static final long serialVersionUID = 1;

    public OutOfSpace(String message) {
      super(message);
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

    public ReadOnly(String message) {
      super(message);
    }
  }

  /// An argument (a name, a size, an option) is not acceptable.
  public static final class InvalidArgument extends StorageException {
    private static final long serialVersionUID = 1;

    public InvalidArgument(String message) {
      super(message);
    }
  }

  /// What was named does not exist.
  public static final class NotFound extends StorageException {
    private static final long serialVersionUID = 1;

    public NotFound(String message) {
      super(message);
    }
  }

  /// What was to be made exists already.
  public static final class AlreadyExists extends StorageException {
    private static final long serialVersionUID = 1;

    public AlreadyExists(String message) {
      super(message);
    }
  }

  /// It is in use: by another process, an open device, another operation.
  public static final class Busy extends StorageException {
    private static final long serialVersionUID = 1;

    public Busy(String message) {
      super(message);
    }
  }

  /// Whoever asks may not: the files are somebody else's, or the secret is not the right one.
  public static final class Denied extends StorageException {
    private static final long serialVersionUID = 1;
    private static final String ROOT = "root";

    public Denied(String message) {
      super(message);
    }

    /// That a file may not be used, with whose it is: or whose the folder is that hides it.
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
        return null; // hidden, or not there: the folder around it says more
      }
    }
  }

  /// What was read is not what was written, or is not ours to read.
  public static final class Damaged extends StorageException {
    private static final long serialVersionUID = 1;

    public Damaged(String message) {
      super(message);
    }

    public Damaged(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /// The operation is not possible in this mode or for this kind of device.
  public static final class Unsupported extends StorageException {
    private static final long serialVersionUID = 1;

    public Unsupported(String message) {
      super(message);
    }
  }

  /// The device or pool has failed or is closed, and answers no more I/O.
  public static final class Failed extends StorageException {
    private static final long serialVersionUID = 1;

    public Failed(String message) {
      super(message);
    }

    public Failed(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
