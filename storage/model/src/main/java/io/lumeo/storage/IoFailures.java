package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.problem.ProblemSource;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.StorageFailure.Busy;
import io.lumeo.storage.StorageFailure.Cancelled;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.OutOfSpace;
import io.lumeo.storage.StorageFailure.Unreachable;
import io.lumeo.storage.StorageFailure.Unsupported;
import java.io.IOException;
import java.io.InterruptedIOException;

/// Maps the exceptions of block devices and pools to [StorageFailure]s.
public final class IoFailures {
  private IoFailures() {}

  /// Converts an engine exception.
  ///
  /// @param what the action that failed: `take snapshot 'day'`
  public static StorageFailure of(String what, IOException failure) {
    var text = "could not %s: %s".formatted(what, ProblemSource.problemOf(failure).detail());
    return switch (failure) {
      case StorageException known -> of(text, known);
      case InterruptedIOException _ -> new Cancelled(text);
      default ->
          new CommandFailed(
              text, failure, ProblemSource.problemOf(failure).remedies().toArray(Remedy[]::new));
    };
  }

  private static StorageFailure of(String text, StorageException failure) {
    var remedies = failure.problem().remedies().toArray(Remedy[]::new);
    return switch (failure) {
      case StorageException.NotFound _ -> new NotFound(text, remedies);
      case StorageException.Busy _ -> new Busy(text, remedies);
      case StorageException.OutOfSpace _ -> new OutOfSpace(text, 0, remedies);
      case StorageException.Unsupported _ -> new Unsupported(text, remedies);
      case StorageException.AlreadyExists _ -> new StorageFailure.AlreadyExists(text, remedies);
      case StorageException.InvalidArgument _, StorageException.OutOfRange _ ->
          new StorageFailure.InvalidArgument(text, remedies);
      case StorageException.Denied _ -> new StorageFailure.Denied(text, remedies);
      case StorageException.ReadOnly _ -> new StorageFailure.ReadOnly(text, remedies);
      case StorageException.Damaged _ -> new StorageFailure.Damaged(text, failure, remedies);
      case StorageException.Failed _ -> new Unreachable(text, failure, remedies);
    };
  }
}
