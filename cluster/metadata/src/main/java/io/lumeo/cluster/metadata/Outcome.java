package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.ClusterException;
import java.util.List;

/// The result of applying a [Command].
public sealed interface Outcome {
  /// The command was applied.
  ///
  /// @param decision the command index, which is also the epoch of a new lease or the generation of
  ///     a `Begin` command
  /// @param pids the affected extents, if any
  record Applied(long decision, List<Long> pids) implements Outcome {
    /// Returns the pid of a single-extent command.
    public long pid() {
      return pids.getFirst();
    }
  }

  /// The command was rejected without effect.
  record Refused(ClusterException.Code code, String message) implements Outcome {
    public ClusterException exception() {
      return new ClusterException(code, message);
    }
  }

  /// The results of a [Command.Batch], in order.
  record Batch(List<Outcome> outcomes) implements Outcome {}
}
