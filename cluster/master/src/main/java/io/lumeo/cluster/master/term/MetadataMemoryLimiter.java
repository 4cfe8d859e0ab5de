package io.lumeo.cluster.master.term;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFutures;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Refuses commands that would make the metadata outgrow the leader's heap. A committed command
/// that exhausted the heap would crash every master, and again at each replay.
///
/// The check precedes the log, because heap sizes may differ and the state machine must be
/// deterministic.
final class MetadataMemoryLimiter {
  private final ClusterState state;
  private final long limitBytes;

  /// The growth of the commands that are admitted but not yet applied.
  private long pendingBytes;

  MetadataMemoryLimiter(ClusterState state, long limitBytes) {
    this.state = state;
    this.limitBytes = limitBytes;
  }

  /// Proposes a command if it fits, and otherwise fails with `NO_SPACE`.
  <T> CompletableFuture<T> admit(
      ClusterMetadataCommand command,
      Function<ClusterMetadataCommand, CompletableFuture<T>> propose) {
    long growthBytes = state.memory().growthBytes(command);
    if (growthBytes == 0) {
      return propose.apply(command);
    }
    // Copy-on-write may use the space for a second copy, because a refusal fails a client's write.
    long allowedBytes =
        command instanceof ClusterMetadataCommand.BeginOpen ? 2 * limitBytes : limitBytes;
    long neededBytes = state.memory().usedBytes() + pendingBytes + growthBytes;
    if (neededBytes > allowedBytes) {
      return ClusterException.failure(
          ClusterException.Code.NO_SPACE,
          ("the metadata would need %d MiB of each master's memory, but the limit is %d MiB;"
                  + " permanently delete files, snapshots or volumes, or give all masters a"
                  + " larger heap")
              .formatted(Math.ceilDiv(neededBytes, 1 << 20), allowedBytes >> 20));
    }
    pendingBytes += growthBytes;
    return ClusterFutures.andFinally(propose.apply(command), () -> pendingBytes -= growthBytes);
  }
}
