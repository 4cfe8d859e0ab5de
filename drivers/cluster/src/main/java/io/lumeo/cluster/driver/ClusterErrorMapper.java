package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.problem.Remedy;
import java.io.IOException;

/// Maps cluster exceptions to storage model exceptions.
final class ClusterErrorMapper {
  private ClusterErrorMapper() {}

  /// @param action the failed action: `take snapshot 'day'`
  static StorageException of(String action, IOException failure) {
    if (!(failure instanceof ClusterException known)) {
      return StorageException.from(action, failure);
    }
    var text = "could not %s: %s".formatted(action, known.problem().detail());
    var remedies = known.problem().remedies().toArray(Remedy[]::new);
    return switch (known.code()) {
      case UNREACHABLE, NOT_LEADER -> new StorageException.Unavailable(text, failure, remedies);
      case BUSY, LEASE_LOST -> new StorageException.Busy(text, remedies);
      case STALE -> new StorageException.StalePlan(text, remedies);
      case NOT_FOUND -> new StorageException.NotFound(text, remedies);
      case ALREADY_EXISTS -> new StorageException.AlreadyExists(text, remedies);
      case INVALID -> new StorageException.InvalidArgument(text, remedies);
      case REFUSED -> new StorageException.Refused(text, remedies);
      case DENIED -> new StorageException.Denied(text, remedies);
      case NO_SPACE -> new StorageException.OutOfSpace(text, remedies);
      case DAMAGED -> new StorageException.Damaged(text, failure, remedies);
      case NO_SESSION, OUT_OF_ORDER, FAILED ->
          new StorageException.CommandFailed(text, failure, remedies);
    };
  }
}
