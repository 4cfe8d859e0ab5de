package io.lumeo.agent;

import io.lumeo.changes.InstrumentedCommandRunner.Prefetch;
import java.util.List;

/// Receives the result of each poll. Calls for one host are sequential, calls for different hosts
/// concurrent. A listener must not block; slow work is a [PeriodicJob].
@FunctionalInterface
public interface PollListener {
  void onPoll(PollResult result);

  /// The commands it will run on a host after the next poll. They are sent along with that.
  ///
  /// @param isFullInventory whether that poll reads the whole inventory
  default Prefetch prefetch(ManagedHost host, boolean isFullInventory) {
    return new Prefetch(List.of());
  }
}
