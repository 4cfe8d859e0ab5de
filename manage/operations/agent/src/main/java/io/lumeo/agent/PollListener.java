package io.lumeo.agent;

/// Sees what the agent sees. Called by the loop of each host at each of its polls: calls of one
/// host come one after the other, those of several at the same time. A watcher waits for nobody;
/// what takes long is a [PeriodicJob].
@FunctionalInterface
public interface PollListener {
  void look(PollResult look);

  /// What it will ask a host when it sees the next look at it.
  ///
  /// @param anew whether that look is at the whole host
  default Prefetch prefetch(HostSetup host, boolean anew) {
    return Prefetch.none();
  }
}
