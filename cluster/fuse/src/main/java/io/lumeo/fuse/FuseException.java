package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import java.io.IOException;

/// Fails a FUSE request with an error number. Programs see only the number, so the reason is
/// reported to the user who runs the mount.
final class FuseException extends IOException {
  private static final long serialVersionUID = 1;

  private final int errno;

  /// Creates an exception that needs no explanation.
  FuseException(int errno) {
    this.errno = errno;
  }

  FuseException(int errno, String reason) {
    super(reason);
    this.errno = errno;
  }

  /// Maps a failure to an error number. An unreachable cluster never yields `ENOENT`.
  static FuseException of(IOException failure) {
    return switch (failure) {
      case FuseException fuseError -> fuseError;
      case ClusterException e -> new FuseException(errno(e.code()), String.valueOf(e.getMessage()));
      default -> new FuseException(Errno.EIO, failure.toString());
    };
  }

  int errno() {
    return errno;
  }

  private static int errno(Code code) {
    return switch (code) {
      case NOT_FOUND, STALE -> Errno.ESTALE;
      case ALREADY_EXISTS -> Errno.EEXIST;
      case INVALID -> Errno.EINVAL;
      case REFUSED, DENIED -> Errno.EACCES;
      case NO_SPACE -> Errno.ENOSPC;
      case UNREACHABLE, NOT_LEADER, BUSY, LEASE_LOST, NO_SESSION, OUT_OF_ORDER, DAMAGED, FAILED ->
          Errno.EIO;
    };
  }
}
