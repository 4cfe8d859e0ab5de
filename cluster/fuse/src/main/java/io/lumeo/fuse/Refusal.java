package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import java.io.IOException;

/// A request that ends with an error number. A program sees only the number, so the reason is told
/// to the person who mounted.
final class Refusal extends IOException {
  private static final long serialVersionUID = 1;

  private final int errno;

  /// One that its number explains.
  Refusal(int errno) {
    this.errno = errno;
  }

  Refusal(int errno, String reason) {
    super(reason);
    this.errno = errno;
  }

  /// Any failure in these terms. A cluster that is away never makes a file seem missing.
  static Refusal of(IOException failure) {
    return switch (failure) {
      case Refusal refusal -> refusal;
      case ClusterException e -> new Refusal(errno(e.code()), String.valueOf(e.getMessage()));
      default -> new Refusal(Errno.EIO, failure.toString());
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
