package io.lumeo.cli;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.UndecodableTextException;
import io.lumeo.service.HostResults;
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
  OK(0, "success"),
  UNEXPECTED(1, "unexpected error, or the operation was cancelled"),
  USAGE(2, "invalid command line, name, size or configuration"),
  NOT_FOUND(3, "the object does not exist"),
  REFUSED(4, "refused by a safety check, to prevent data loss"),
  FAILED(5, "an LVM or other system command failed"),
  PARTIAL(6, "partially completed; see 'lumeo plan list'"),
  BUSY(7, "the pool, volume or port is in use, or the plan is out of date"),
  DENIED(
      8,
      "permission denied: root is required, another user owns the files, or the token is invalid"),
  TIMED_OUT(9, "timed out"),
  WOULD_CHANGE(10, "a dry run found changes to apply"),
  EXISTS(11, "the object already exists"),
  OUT_OF_SPACE(12, "no space left in the pool, its file system, the volume group or the quota"),
  UNSUPPORTED(
      13, "the target is read-only, or its mode or volume type does not support the operation"),
  DAMAGED(14, "a check found problems, or the files do not contain a pool"),
  UNREACHABLE(15, "the host or server is unreachable, or the pool has failed");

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

  /// Combines exit codes: their common value, or else the code for damage, pending changes or
  /// partial success.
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
    return (codes.stream().anyMatch(ExitCode::isSuccess) ? PARTIAL : FAILED).code;
  }

  /// Combines the results of several hosts.
  public static int overall(HostResults<?> results) {
    var codes = new ArrayList<>(Collections.nCopies(results.reachableCount(), OK.code));
    results.failures().forEach(failure -> codes.add(of(failure).code));
    return overall(codes);
  }

  /// Whether the code means success, including a successful dry run.
  public static boolean isSuccess(int code) {
    return code == OK.code || code == WOULD_CHANGE.code;
  }

  /// Maps a failure to its exit code. No other place does this.
  public static ExitCode of(Throwable failure) {
    return switch (failure) {
      case StorageException known -> of(known);
      case UndecodableTextException _ -> USAGE;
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
      case StorageException.AlreadyExists _ -> EXISTS;
      case StorageException.OutOfRange _, StorageException.InvalidArgument _ -> USAGE;
      case StorageException.ReadOnly _ -> UNSUPPORTED;
      case StorageException.Damaged _ -> DAMAGED;
      case StorageException.NotFound _ -> NOT_FOUND;
      case StorageException.Busy _, StorageException.StalePlan _ -> BUSY;
      case StorageException.OutOfSpace _ -> OUT_OF_SPACE;
      case StorageException.Unsupported _ -> UNSUPPORTED;
      case StorageException.CommandFailed _ -> FAILED;
      case StorageException.Denied _ -> DENIED;
      case StorageException.Refused _ -> REFUSED;
      case StorageException.PartiallyApplied _ -> PARTIAL;
      case StorageException.TimedOut _ -> TIMED_OUT;
      case StorageException.Unavailable _ -> UNREACHABLE;
      case StorageException.Cancelled _ -> UNEXPECTED;
    };
  }

  /// Detects ENOTDIR by the C library's message, because the JDK has no exception type for it.
  static boolean isNotADirectory(FileSystemException failure) {
    return "Not a directory".equals(failure.getReason());
  }

  /// Detects ENOSPC in the same way.
  private static boolean isOutOfSpace(IOException failure) {
    return String.valueOf(failure.getMessage())
        .toLowerCase(Locale.ROOT)
        .contains("no space left on device");
  }
}
