package io.lumeo.cluster.master.lease;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// A barrier that delays open requests for volumes and extents that the leader briefly needs
/// closed. It only ensures progress: safety relies on the state machine's checks.
public final class Holds {
  private final Term term;
  private final Map<String, Integer> volumes = new HashMap<>();
  private final Map<Long, Integer> extents = new HashMap<>();

  public Holds(Term term) {
    this.term = term;
  }

  boolean covers(String volume, long pid) {
    return volumes.containsKey(volume) || extents.containsKey(pid);
  }

  <T> CompletableFuture<T> ofVolumes(Set<String> uuids, Supplier<CompletableFuture<T>> action) {
    return hold(volumes, uuids, action);
  }

  <T> CompletableFuture<T> ofExtent(long pid, Supplier<CompletableFuture<T>> action) {
    return hold(extents, Set.of(pid), action);
  }

  private <K, T> CompletableFuture<T> hold(
      Map<K, Integer> counts, Set<K> keys, Supplier<CompletableFuture<T>> action) {
    keys.forEach(key -> counts.merge(key, 1, Integer::sum));
    return Futures.andFinally(
        action.get(),
        () -> {
          keys.forEach(key -> counts.computeIfPresent(key, (_, n) -> n == 1 ? null : n - 1));
          term.wake();
        });
  }
}
