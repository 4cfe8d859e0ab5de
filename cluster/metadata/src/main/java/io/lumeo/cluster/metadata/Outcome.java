package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.ClusterException;
import java.util.List;

/// What came of a [Command].
public sealed interface Outcome {
  /// It was applied.
  ///
  /// @param decision its number: the epoch of a lease, the generation of a `Begin` command
  /// @param pids the extents that it applied to, if it is about extents
  record Applied(long decision, List<Long> pids) implements Outcome {
    /// The extent of a command that is about one.
    public long pid() {
      return pids.getFirst();
    }
  }

  /// It was refused, and nothing has changed.
  record Refused(ClusterException.Code code, String message) implements Outcome {
    public ClusterException exception() {
      return new ClusterException(code, message);
    }
  }

  /// The outcomes of a [Command.Batch], in its order.
  record Batch(List<Outcome> outcomes) implements Outcome {}
}
