package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.storage.StorageFailure;

/// What a failure of a system is to whoever asks over HTTP.
final class Refusal {
  private Refusal() {}

  static StorageException of(StorageFailure failure) {
    var words = String.valueOf(failure.getMessage());
    return switch (failure) {
      case StorageFailure.AlreadyExists _ -> new StorageException.AlreadyExists(words);
      case StorageFailure.InvalidArgument _ -> new StorageException.InvalidArgument(words);
      case StorageFailure.ReadOnly _ -> new StorageException.ReadOnly(words);
      case StorageFailure.Damaged _ -> new StorageException.Damaged(words);
      case StorageFailure.NotFound _ -> new StorageException.NotFound(words);
      case StorageFailure.Busy _, StorageFailure.Moved _ -> new StorageException.Busy(words);
      case StorageFailure.OutOfSpace _ -> new StorageException.OutOfSpace(words);
      case StorageFailure.Refused _, StorageFailure.Unsupported _ ->
          new StorageException.Unsupported(words);
      case StorageFailure.CommandFailed _,
          StorageFailure.Denied _,
          StorageFailure.Partial _,
          StorageFailure.TimedOut _,
          StorageFailure.Unreachable _,
          StorageFailure.Cancelled _ ->
          new StorageException.Failed(words);
    };
  }
}
