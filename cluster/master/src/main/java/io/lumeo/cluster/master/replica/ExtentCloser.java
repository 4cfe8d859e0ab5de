package io.lumeo.cluster.master.replica;

import io.lumeo.cluster.metadata.ExtentMetadata;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Keeps writers away from an extent while its replicas change.
public interface ExtentCloser {
  /// Runs `action` once the extent is closed, and keeps it closed until the action completes. Fails
  /// with `BUSY` if it cannot be closed, and with `NOT_FOUND` if it has been deleted.
  <T> CompletableFuture<T> withExtentClosed(
      long pid, Function<ExtentMetadata, CompletableFuture<T>> action);

  static boolean isQuiescent(ExtentMetadata extent) {
    return extent.phase() == ExtentMetadata.Phase.CLOSED && extent.pendingGeneration() == 0;
  }
}
