package io.lumeo.cluster.consensus.workaround;

import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitToRun;

/// Stops the cache eviction thread of a log.
///
/// Ratis 3.3.0 closes its log by joining the cache eviction thread while it holds the lock that
/// this thread takes. That deadlocks if an eviction is due, as after a leadership transfer. No
/// public method stops the thread earlier.
public final class CacheEvictionStopper {
  private CacheEvictionStopper() {}

  /// Call before Ratis closes the log.
  public static void stop(RaftLog log) {
    try {
      var field = log.getClass().getDeclaredField("cacheEviction");
      field.setAccessible(true);
      ((AwaitToRun) field.get(log)).close();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("Ratis has changed; check whether it still needs this workaround", e);
    }
  }
}
