package io.lumeo.cluster.gateway;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFutures;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/// Waits for gateway futures and translates their failures into block device exceptions.
final class GatewayReplies {
  private GatewayReplies() {}

  static <T> T await(CompletableFuture<T> result) throws IOException {
    try {
      return ClusterFutures.await(result);
    } catch (ClusterException failure) {
      throw translate(failure);
    }
  }

  private static StorageException translate(ClusterException failure) {
    var message = String.valueOf(failure.getMessage());
    return switch (failure.code()) {
      case NO_SPACE -> new StorageException.OutOfSpace(message);
      case DAMAGED -> new StorageException.Damaged(message);
      case NOT_FOUND -> new StorageException.NotFound(message);
      case BUSY -> new StorageException.Busy(message);
      case INVALID -> new StorageException.InvalidArgument(message);
      case DENIED, REFUSED -> new StorageException.Denied(message);
      case ALREADY_EXISTS -> new StorageException.AlreadyExists(message);
      case UNREACHABLE, NOT_LEADER, LEASE_LOST, STALE, NO_SESSION, OUT_OF_ORDER, FAILED ->
          new StorageException.Unavailable(message, failure);
    };
  }
}
