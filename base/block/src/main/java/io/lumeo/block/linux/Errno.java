package io.lumeo.block.linux;

/// The Linux error numbers that Lumeo handles, and their descriptions.
public final class Errno {
  public static final int EPERM = 1;

  public static final int ENOENT = 2;
  public static final int EINTR = 4;
  public static final int EIO = 5;
  public static final int ENXIO = 6;
  public static final int EBADF = 9;
  public static final int EAGAIN = 11;
  public static final int EACCES = 13;
  public static final int EBUSY = 16;
  public static final int EEXIST = 17;
  public static final int ENODEV = 19;
  public static final int EISDIR = 21;
  public static final int EINVAL = 22;
  public static final int ENFILE = 23;
  public static final int EFBIG = 27;
  public static final int ENOSPC = 28;
  public static final int EROFS = 30;
  public static final int ENAMETOOLONG = 36;
  public static final int ENOSYS = 38;
  public static final int ENOTEMPTY = 39;
  public static final int EILSEQ = 84;
  public static final int EOPNOTSUPP = 95;
  public static final int ECONNABORTED = 103;
  public static final int ENOBUFS = 105;
  public static final int ESTALE = 116;
  public static final int EDQUOT = 122;

  private Errno() {}

  /// A short description with the symbolic name; only the number for uncommon errors.
  public static String describe(int errno) {
    return switch (errno) {
      case EPERM -> "not permitted (EPERM)";
      case ENOENT -> "no such file (ENOENT)";
      case EINTR -> "interrupted (EINTR)";
      case EIO -> "input/output error (EIO)";
      case ENXIO -> "no such device (ENXIO)";
      case EBADF -> "bad descriptor (EBADF)";
      case EAGAIN -> "would block (EAGAIN)";
      case 12 -> "out of memory (ENOMEM)";
      case EACCES -> "permission denied (EACCES)";
      case EBUSY -> "in use (EBUSY)";
      case EEXIST -> "already exists (EEXIST)";
      case ENODEV -> "no such device (ENODEV)";
      case 20 -> "not a directory (ENOTDIR)";
      case EISDIR -> "is a directory (EISDIR)";
      case EINVAL -> "invalid argument (EINVAL)";
      case ENFILE -> "too many open files in the system (ENFILE)";
      case 24 -> "too many open files (EMFILE)";
      case 26 -> "in use by a running program (ETXTBSY)";
      case EFBIG -> "file too large (EFBIG)";
      case ENOSPC -> "no space left (ENOSPC)";
      case EROFS -> "read-only file system (EROFS)";
      case ENAMETOOLONG -> "file name too long (ENAMETOOLONG)";
      case ENOSYS -> "not implemented by this kernel (ENOSYS)";
      case 40 -> "too many symbolic links (ELOOP)";
      case EOPNOTSUPP -> "operation not supported (EOPNOTSUPP)";
      case ESTALE -> "stale file handle (ESTALE)";
      case 121 -> "remote input/output error (EREMOTEIO)";
      case EDQUOT -> "disk quota exceeded (EDQUOT)";
      default -> "errno " + errno;
    };
  }
}
