package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.IoFailures;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;

/// Maps cluster exceptions to storage model exceptions.
final class ClusterFailures {
  private ClusterFailures() {}

  /// @param what the failed action: `take snapshot 'day'`
  static StorageFailure of(String what, IOException failure) {
    if (!(failure instanceof ClusterException known)) {
      return IoFailures.of(what, failure);
    }
    var text = "could not %s: %s".formatted(what, known.problem().detail());
    var remedies = known.problem().remedies().toArray(Remedy[]::new);
    return switch (known.code()) {
      case UNREACHABLE, NOT_LEADER -> new StorageFailure.Unreachable(text, failure, remedies);
      case BUSY, LEASE_LOST -> new StorageFailure.Busy(text, remedies);
      case STALE -> new StorageFailure.Moved(text, remedies);
      case NOT_FOUND -> new StorageFailure.NotFound(text, remedies);
      case ALREADY_EXISTS -> new StorageFailure.AlreadyExists(text, remedies);
      case INVALID -> new StorageFailure.InvalidArgument(text, remedies);
      case REFUSED -> new StorageFailure.Refused(text, remedies);
      case DENIED -> new StorageFailure.Denied(text, remedies);
      case NO_SPACE -> new StorageFailure.OutOfSpace(text, 0, remedies);
      case DAMAGED -> new StorageFailure.Damaged(text, failure, remedies);
      case NO_SESSION, OUT_OF_ORDER, FAILED ->
          new StorageFailure.CommandFailed(text, failure, remedies);
    };
  }
}
