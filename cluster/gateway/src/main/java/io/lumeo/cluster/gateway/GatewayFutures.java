package io.lumeo.cluster.gateway;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/// Waits for gateway futures and translates their failures into block device exceptions.
final class GatewayFutures {
  private GatewayFutures() {}

  static <T> T await(CompletableFuture<T> result) throws IOException {
    try {
      return result.get();
    } catch (ExecutionException e) {
      throw translate(ClusterException.of(e));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the cluster");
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
