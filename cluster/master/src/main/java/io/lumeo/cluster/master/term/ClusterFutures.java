package io.lumeo.cluster.master.term;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Combinators for futures that fail with a [ClusterException]. Any other failure is a bug, and
/// propagates to the [io.lumeo.cluster.protocol.EventLoop#onComplete] call that ends the chain.
public final class ClusterFutures {
  private ClusterFutures() {}

  public static CompletableFuture<Ack> done() {
    return completedFuture(Ack.OK);
  }

  /// Continues with `handler` if `future` fails.
  public static <T> CompletableFuture<T> recover(
      CompletableFuture<T> future, Function<ClusterException, CompletableFuture<T>> handler) {
    return future.exceptionallyCompose(thrown -> handler.apply(ClusterException.of(thrown)));
  }

  /// Runs `action` when `future` completes, successfully or not.
  public static <T> CompletableFuture<T> andFinally(CompletableFuture<T> future, Runnable action) {
    return future.whenComplete((_, _) -> action.run());
  }

  /// Completes when all futures have completed, and fails if any failed.
  public static CompletableFuture<Ack> all(List<? extends CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> Ack.OK);
  }

  /// Runs an action for all nodes concurrently, and returns the failures by node.
  public static CompletableFuture<Map<String, ClusterException>> collectFailures(
      Collection<String> nodes, Function<String, CompletableFuture<?>> action) {
    var failures = new TreeMap<String, ClusterException>();
    var calls = new ArrayList<CompletableFuture<Ack>>();
    for (var node : nodes) {
      calls.add(
          recover(
              action.apply(node).thenApply(_ -> Ack.OK),
              failure -> {
                failures.put(node, failure);
                return done();
              }));
    }
    return all(calls).thenApply(_ -> failures);
  }
}
