package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.IoExceptionMapper;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;

/// Maps cluster exceptions to storage model exceptions.
final class ClusterErrorMapper {
  private ClusterErrorMapper() {}

  /// @param action the failed action: `take snapshot 'day'`
  static StorageSystemException of(String action, IOException failure) {
    if (!(failure instanceof ClusterException known)) {
      return IoExceptionMapper.map(action, failure);
    }
    var text = "could not %s: %s".formatted(action, known.problem().detail());
    var remedies = known.problem().remedies().toArray(Remedy[]::new);
    return switch (known.code()) {
      case UNREACHABLE, NOT_LEADER ->
          new StorageSystemException.Unreachable(text, failure, remedies);
      case BUSY, LEASE_LOST -> new StorageSystemException.Busy(text, remedies);
      case STALE -> new StorageSystemException.StalePlan(text, remedies);
      case NOT_FOUND -> new StorageSystemException.NotFound(text, remedies);
      case ALREADY_EXISTS -> new StorageSystemException.AlreadyExists(text, remedies);
      case INVALID -> new StorageSystemException.InvalidArgument(text, remedies);
      case REFUSED -> new StorageSystemException.Refused(text, remedies);
      case DENIED -> new StorageSystemException.Denied(text, remedies);
      case NO_SPACE -> new StorageSystemException.OutOfSpace(text, 0, remedies);
      case DAMAGED -> new StorageSystemException.Damaged(text, failure, remedies);
      case NO_SESSION, OUT_OF_ORDER, FAILED ->
          new StorageSystemException.CommandFailed(text, failure, remedies);
    };
  }
}
