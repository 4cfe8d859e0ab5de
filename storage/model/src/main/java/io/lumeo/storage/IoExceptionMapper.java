package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.problem.ProblemDescribingException;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.StorageSystemException.Busy;
import io.lumeo.storage.StorageSystemException.Cancelled;
import io.lumeo.storage.StorageSystemException.CommandFailed;
import io.lumeo.storage.StorageSystemException.NotFound;
import io.lumeo.storage.StorageSystemException.OutOfSpace;
import io.lumeo.storage.StorageSystemException.Unreachable;
import io.lumeo.storage.StorageSystemException.Unsupported;
import java.io.IOException;
import java.io.InterruptedIOException;

/// Maps the exceptions of block devices and pools to [StorageSystemException]s.
public final class IoExceptionMapper {
  private IoExceptionMapper() {}

  /// Converts an engine exception.
  ///
  /// @param action the action that failed: `take snapshot 'day'`
  public static StorageSystemException map(String action, IOException failure) {
    var text =
        "could not %s: %s"
            .formatted(action, ProblemDescribingException.problemOf(failure).detail());
    return switch (failure) {
      case StorageException known -> map(text, known);
      case InterruptedIOException _ -> new Cancelled(text);
      default ->
          new CommandFailed(
              text,
              failure,
              ProblemDescribingException.problemOf(failure).remedies().toArray(Remedy[]::new));
    };
  }

  private static StorageSystemException map(String text, StorageException failure) {
    var remedies = failure.problem().remedies().toArray(Remedy[]::new);
    return switch (failure) {
      case StorageException.NotFound _ -> new NotFound(text, remedies);
      case StorageException.Busy _ -> new Busy(text, remedies);
      case StorageException.OutOfSpace _ -> new OutOfSpace(text, 0, remedies);
      case StorageException.Unsupported _ -> new Unsupported(text, remedies);
      case StorageException.AlreadyExists _ ->
          new StorageSystemException.AlreadyExists(text, remedies);
      case StorageException.InvalidArgument _, StorageException.OutOfRange _ ->
          new StorageSystemException.InvalidArgument(text, remedies);
      case StorageException.Denied _ -> new StorageSystemException.Denied(text, remedies);
      case StorageException.ReadOnly _ -> new StorageSystemException.ReadOnly(text, remedies);
      case StorageException.Damaged _ ->
          new StorageSystemException.Damaged(text, failure, remedies);
      case StorageException.Failed _ -> new Unreachable(text, failure, remedies);
    };
  }
}
