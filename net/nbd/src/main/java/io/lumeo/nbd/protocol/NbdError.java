package io.lumeo.nbd.protocol;

import io.lumeo.block.StorageException;
import java.io.IOException;

/// An NBD error code. The numbers are defined by the protocol, independently of the platform's
/// `errno`.
public enum NbdError {
  EPERM(1),
  EIO(5),
  ENOMEM(12),
  EINVAL(22),
  ENOSPC(28),
  EOVERFLOW(75),
  ENOTSUP(95),
  ESHUTDOWN(108);

  private final int code;

  NbdError(int code) {
    this.code = code;
  }

  public int code() {
    return code;
  }

  /// Maps a command's failure to the error sent to the client.
  public static NbdError of(NbdCommand command, IOException failure) {
    return failure instanceof StorageException known ? of(command, known) : EIO;
  }

  private static NbdError of(NbdCommand command, StorageException failure) {
    return switch (failure) {
      case StorageException.OutOfRange _ -> outOfRange(command);
      case StorageException.OutOfSpace _ -> ENOSPC;
      case StorageException.ReadOnly _, StorageException.Denied _ -> EPERM;
      case StorageException.InvalidArgument _ -> EINVAL;
      case StorageException.Unsupported _ -> ENOTSUP;
      case StorageException.Refused _,
          StorageException.Busy _,
          StorageException.NotFound _,
          StorageException.CommandFailed _,
          StorageException.Unavailable _,
          StorageException.StalePlan _,
          StorageException.TimedOut _,
          StorageException.PartiallyApplied _,
          StorageException.Cancelled _ ->
          EIO;
    };
  }

  /// Returns the error for an out-of-range request: ENOSPC for writes, otherwise EINVAL.
  public static NbdError outOfRange(NbdCommand command) {
    return command == NbdCommand.WRITE || command == NbdCommand.WRITE_ZEROES ? ENOSPC : EINVAL;
  }

  /// Maps a server's error code to the exception that the client throws.
  public static IOException toException(int code, String request) {
    for (var error : values()) {
      if (error.code == code) {
        return error.toException("The NBD server returned %s for %s".formatted(error, request));
      }
    }
    return new IOException("The NBD server returned error %d for %s".formatted(code, request));
  }

  private IOException toException(String message) {
    return switch (this) {
      case EPERM -> new StorageException.ReadOnly(message);
      case EINVAL, EOVERFLOW -> new StorageException.InvalidArgument(message);
      case ENOSPC -> new StorageException.OutOfSpace(message);
      case ENOTSUP -> new StorageException.Unsupported(message);
      case ESHUTDOWN -> new StorageException.Unavailable(message);
      case EIO, ENOMEM -> new IOException(message);
    };
  }
}
