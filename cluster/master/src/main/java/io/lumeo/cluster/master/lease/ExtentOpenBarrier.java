package io.lumeo.cluster.master.lease;

import io.lumeo.cluster.master.term.TermScheduler;
import io.lumeo.cluster.protocol.ClusterFutures;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// A barrier that delays open requests for volumes and extents that the leader briefly needs
/// closed. It only ensures progress: safety relies on the state machine's checks.
public final class ExtentOpenBarrier {
  private final TermScheduler term;
  private final Map<String, Integer> volumes = new HashMap<>();
  private final Map<Long, Integer> extents = new HashMap<>();

  public ExtentOpenBarrier(TermScheduler term) {
    this.term = term;
  }

  boolean isBlocked(String volume, long pid) {
    return volumes.containsKey(volume) || extents.containsKey(pid);
  }

  <T> CompletableFuture<T> withVolumesBlocked(
      Set<String> uuids, Supplier<CompletableFuture<T>> action) {
    return block(volumes, uuids, action);
  }

  <T> CompletableFuture<T> withExtentBlocked(long pid, Supplier<CompletableFuture<T>> action) {
    return block(extents, Set.of(pid), action);
  }

  private <K, T> CompletableFuture<T> block(
      Map<K, Integer> counts, Set<K> keys, Supplier<CompletableFuture<T>> action) {
    keys.forEach(key -> counts.merge(key, 1, Integer::sum));
    return ClusterFutures.andFinally(
        action.get(),
        () -> {
          keys.forEach(key -> counts.computeIfPresent(key, (_, n) -> n == 1 ? null : n - 1));
          term.signalWaiters();
        });
  }
}
