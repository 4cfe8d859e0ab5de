package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.ClusterException;
import java.util.List;

/// The result of applying a [ClusterMetadataCommand].
public sealed interface ClusterMetadataCommandResult {
  /// The command was applied.
  ///
  /// @param commandIndex the command index, which is also the epoch of a new lease or the
  ///   generation of a `Begin` command
  /// @param pids the affected extents, if any
  record Applied(long commandIndex, List<Long> pids) implements ClusterMetadataCommandResult {
    /// Returns the pid of a single-extent command.
    public long pid() {
      return pids.getFirst();
    }
  }

  /// The command was rejected without effect.
  record Rejected(ClusterException.Code code, String message)
      implements ClusterMetadataCommandResult {
    public ClusterException toException() {
      return new ClusterException(code, message);
    }
  }

  /// The results of a [ClusterMetadataCommand.Batch], in order.
  record Batch(List<ClusterMetadataCommandResult> outcomes)
      implements ClusterMetadataCommandResult {}
}
