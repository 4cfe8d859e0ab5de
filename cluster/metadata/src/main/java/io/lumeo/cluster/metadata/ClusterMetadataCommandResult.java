package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The result of applying a [ClusterMetadataCommand].
public sealed interface ClusterMetadataCommandResult {
  /// The command was applied.
  ///
  /// @param commandIndex the command index, which is also the epoch of a new lease or the
  ///   generation of a `Begin` command
  /// @param pids the affected extents, if any
  /// @param file the version that a file change has created or restored
  record Applied(long commandIndex, List<Long> pids, @Nullable FileVersion file)
      implements ClusterMetadataCommandResult {
    /// Creates a result without a file.
    public Applied(long commandIndex, List<Long> pids) {
      this(commandIndex, pids, null);
    }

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
