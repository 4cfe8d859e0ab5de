package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.http.ErrorResponse;
import io.lumeo.problem.Message;
import io.lumeo.problem.Remedy;
import java.io.IOException;

/// Converts the error that another Lumeo process has reported back to an exception.
public final class ErrorResponseConverter {
  private ErrorResponseConverter() {}

  /// Returns the exception of the error's code, with its remedies.
  public static StorageException toFailure(ErrorResponse error) {
    var reason = error.reason();
    var message = error.messages() == null ? Message.verbatim(reason) : error.messages().getFirst();
    var steps = error.remedies().toArray(Remedy[]::new);
    return switch (error.code()) {
      case NOT_FOUND -> new StorageException.NotFound(message, steps);
      case ALREADY_EXISTS -> new StorageException.AlreadyExists(message, steps);
      case BUSY, TOO_MANY -> new StorageException.Busy(message, steps);
      case MOVED, CHANGED -> new StorageException.StalePlan(message, steps);
      case DENIED, UNAUTHORIZED -> new StorageException.Denied(message, steps);
      case READ_ONLY -> new StorageException.ReadOnly(message, steps);
      case REFUSED -> new StorageException.Refused(message, steps);
      case UNSUPPORTED -> new StorageException.Unsupported(message, steps);
      case OUT_OF_SPACE -> new StorageException.OutOfSpace(message, steps);
      case DAMAGED -> new StorageException.Damaged(message, steps);
      case PARTIAL ->
          new StorageException.PartiallyApplied(reason, new IOException(error.title()), steps);
      case FAILED -> new StorageException.Unavailable(reason, steps);
      case STILL_RUNNING, DEADLINE_EXCEEDED -> new StorageException.TimedOut(reason, steps);
      case OUT_OF_RANGE, INVALID_ARGUMENT, TOO_LARGE ->
          new StorageException.InvalidArgument(message, steps);
      case COMMAND_FAILED,
          IO_ERROR,
          INTERNAL,
          FOREIGN_HOST,
          METHOD_NOT_ALLOWED,
          UNSUPPORTED_MEDIA_TYPE,
          PROVIDER_UNAVAILABLE,
          KEY_REUSED,
          BAD_REQUEST ->
          new StorageException.CommandFailed(reason, steps);
      default ->
          new StorageException.CommandFailed(
              "the server returned %d: %s".formatted(error.status(), error.detail()));
    };
  }
}
