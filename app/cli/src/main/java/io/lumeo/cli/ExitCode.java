package io.lumeo.cli;

import io.lumeo.block.StorageException;
import io.lumeo.service.HostResults;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/// The exit codes. Scripts depend on them, so they are only added, never changed. Up to 10 they
/// follow other storage tools.
public enum ExitCode {
  OK(0, "done"),
  UNEXPECTED(1, "failure, or the answer was no"),
  USAGE(2, "the command line, a name, a size, an option or the configuration is not acceptable"),
  NOT_FOUND(3, "what was named does not exist"),
  REFUSED(4, "refused by a safety rule: it could lose data"),
  FAILED(5, "LVM or another command of the system has failed"),
  HALF_DONE(6, "a part of it was done; after a plan see 'lumeo plan list'"),
  BUSY(
      7,
      "in use: the pool is open elsewhere, the volume has clients, the port is taken; or plan"
          + " again"),
  DENIED(8, "no permission: it takes root, the files are somebody else's, or the token is wrong"),
  TIMED_OUT(9, "it did not end in time"),
  WOULD_CHANGE(10, "a dry run found something to change"),
  EXISTS(11, "what was to be made exists already"),
  OUT_OF_SPACE(12, "no space left in the pool, its files, the volume group, or a quota"),
  UNSUPPORTED(13, "not possible: read-only, or not in this mode or for this kind of volume"),
  DAMAGED(14, "a check found problems, or the files are not a pool"),
  UNREACHABLE(15, "no answer from the host, the server, or a pool that has failed");

  private final int code;
  private final String meaning;

  ExitCode(int code, String meaning) {
    this.code = code;
    this.meaning = meaning;
  }

  public int code() {
    return code;
  }

  public String meaning() {
    return meaning;
  }

  /// The code of several results: the one that all share, else that damage was found, that work
  /// remains or that a part succeeded.
  public static int overall(List<Integer> codes) {
    if (codes.stream().distinct().count() < 2) {
      return codes.isEmpty() ? OK.code : codes.getFirst();
    }
    if (codes.contains(DAMAGED.code)) {
      return DAMAGED.code;
    }
    if (codes.stream().allMatch(ExitCode::isSuccess)) {
      return WOULD_CHANGE.code;
    }
    return (codes.stream().anyMatch(ExitCode::isSuccess) ? HALF_DONE : FAILED).code;
  }

  /// The same for the answers of several hosts.
  public static int overall(HostResults<?> results) {
    var codes = new ArrayList<>(Collections.nCopies(results.answered(), OK.code));
    results.failures().forEach(failure -> codes.add(of(failure).code));
    return overall(codes);
  }

  /// Whether a code says that it was done, or would be.
  public static boolean isSuccess(int code) {
    return code == OK.code || code == WOULD_CHANGE.code;
  }

  /// The one place that maps failures to exit codes.
  public static ExitCode of(Throwable failure) {
    return switch (failure) {
      case StorageException known -> of(known);
      case StorageFailure known -> of(known);
      case NoSuchFileException _ -> NOT_FOUND;
      case FileAlreadyExistsException _ -> EXISTS;
      case AccessDeniedException _ -> DENIED;
      case IOException e when e.getCause() instanceof AccessDeniedException -> DENIED;
      case FileSystemException e when isOutOfSpace(e) -> OUT_OF_SPACE;
      case FileSystemException e when isNotADirectory(e) -> USAGE;
      case IOException e when isOutOfSpace(e) -> OUT_OF_SPACE;
      default -> UNEXPECTED;
    };
  }

  private static ExitCode of(StorageException failure) {
    return switch (failure) {
      case StorageException.OutOfRange _, StorageException.InvalidArgument _ -> USAGE;
      case StorageException.NotFound _ -> NOT_FOUND;
      case StorageException.AlreadyExists _ -> EXISTS;
      case StorageException.Busy _ -> BUSY;
      case StorageException.OutOfSpace _ -> OUT_OF_SPACE;
      case StorageException.ReadOnly _, StorageException.Unsupported _ -> UNSUPPORTED;
      case StorageException.Denied _ -> DENIED;
      case StorageException.Damaged _ -> DAMAGED;
      case StorageException.Failed _ -> UNREACHABLE;
    };
  }

  private static ExitCode of(StorageFailure failure) {
    return switch (failure) {
      case StorageFailure.AlreadyExists _ -> EXISTS;
      case StorageFailure.InvalidArgument _ -> USAGE;
      case StorageFailure.ReadOnly _ -> UNSUPPORTED;
      case StorageFailure.Damaged _ -> DAMAGED;
      case StorageFailure.NotFound _ -> NOT_FOUND;
      case StorageFailure.Busy _, StorageFailure.Moved _ -> BUSY;
      case StorageFailure.OutOfSpace _ -> OUT_OF_SPACE;
      case StorageFailure.Unsupported _ -> UNSUPPORTED;
      case StorageFailure.CommandFailed _ -> FAILED;
      case StorageFailure.Denied _ -> DENIED;
      case StorageFailure.Refused _ -> REFUSED;
      case StorageFailure.Partial _ -> HALF_DONE;
      case StorageFailure.TimedOut _ -> TIMED_OUT;
      case StorageFailure.Unreachable _ -> UNREACHABLE;
      case StorageFailure.Cancelled _ -> UNEXPECTED;
    };
  }

  /// Whether a directory of the path is a file. The JDK has no type for ENOTDIR, only the C
  /// library's words.
  static boolean isNotADirectory(FileSystemException failure) {
    return "Not a directory".equals(failure.getReason());
  }

  /// The JDK has no type for ENOSPC, only the C library's words.
  private static boolean isOutOfSpace(IOException failure) {
    return String.valueOf(failure.getMessage())
        .toLowerCase(Locale.ROOT)
        .contains("no space left on device");
  }
}
