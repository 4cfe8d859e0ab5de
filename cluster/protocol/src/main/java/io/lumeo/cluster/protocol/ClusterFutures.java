package io.lumeo.cluster.protocol;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.protocol.ClusterException.Code;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

/// Combinators for futures that fail with a [ClusterException]. Any other failure is a bug, and
/// propagates to the [EventLoop#onComplete] call that ends the chain. They use no thread or clock:
/// a step runs where its predecessor completes, which is on the loop.
public final class ClusterFutures {
  /// A step that either throws immediately or completes later.
  public interface AsyncSupplier<T> {
    CompletableFuture<T> begin() throws ClusterException;
  }

  /// A step that takes a value.
  public interface AsyncFunction<A, T> {
    CompletableFuture<T> begin(A value) throws ClusterException;
  }

  private ClusterFutures() {}

  /// A step that has already succeeded.
  public static CompletableFuture<Ack> done() {
    return completedFuture(Ack.OK);
  }

  /// Starts a step, and returns what it throws as a failed future.
  public static <T> CompletableFuture<T> begin(AsyncSupplier<T> step) {
    try {
      return step.begin();
    } catch (ClusterException refusal) {
      return failedFuture(refusal);
    }
  }

  /// Continues with `next` if `first` succeeds.
  public static <A, T> CompletableFuture<T> then(
      CompletableFuture<A> first, AsyncFunction<A, T> next) {
    return first.thenCompose(value -> begin(() -> next.begin(value)));
  }

  /// Continues with `fallback` if `first` fails.
  public static <T> CompletableFuture<T> recover(
      CompletableFuture<T> first, AsyncFunction<ClusterException, T> fallback) {
    return first.exceptionallyCompose(
        thrown -> begin(() -> fallback.begin(ClusterException.of(thrown))));
  }

  /// Recovers only from failures with the given code.
  public static <T> CompletableFuture<T> recover(
      CompletableFuture<T> first, Code code, AsyncFunction<ClusterException, T> fallback) {
    return recover(
        first, failure -> failure.code() == code ? fallback.begin(failure) : failedFuture(failure));
  }

  /// Runs `action` when `future` completes, successfully or not.
  public static <T> CompletableFuture<T> andFinally(CompletableFuture<T> future, Runnable action) {
    return future.whenComplete((_, _) -> action.run());
  }

  /// Completes when all futures have completed, and fails if any failed.
  public static CompletableFuture<Ack> all(Collection<? extends CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> Ack.OK);
  }

  /// Processes items in order until one fails. Several callers may share the iterator.
  public static <A> CompletableFuture<Ack> forEachSequentially(
      Iterator<A> items, AsyncFunction<A, Ack> step) {
    var result = new CompletableFuture<Ack>();
    runRemaining(items, step, result);
    return result;
  }

  /// Repeats a step while the condition holds, or until it fails.
  public static CompletableFuture<Ack> repeatWhile(
      BooleanSupplier condition, AsyncSupplier<Ack> step) {
    var rounds = Stream.generate(() -> step).takeWhile(_ -> condition.getAsBoolean());
    return forEachSequentially(rounds.iterator(), AsyncSupplier::begin);
  }

  /// Processes all items concurrently and waits for all of them.
  public static <A, T> CompletableFuture<List<T>> mapConcurrently(
      Collection<A> items, AsyncFunction<A, T> step) {
    var started = items.stream().map(item -> begin(() -> step.begin(item))).toList();
    return all(started).thenApply(_ -> started.stream().map(CompletableFuture::join).toList());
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

  /// Waits for a result. Never call this on the loop.
  ///
  /// @throws ClusterException if the future fails
  /// @throws InterruptedIOException if the thread is interrupted; the interrupt stays set
  public static <T> T await(CompletableFuture<T> result) throws IOException {
    try {
      return result.get();
    } catch (ExecutionException e) {
      throw ClusterException.of(e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the cluster");
    }
  }

  /// Loops over steps that complete immediately, because recursion would overflow the stack.
  private static <A> void runRemaining(
      Iterator<A> items, AsyncFunction<A, Ack> step, CompletableFuture<Ack> result) {
    while (items.hasNext()) {
      var item = items.next();
      var started = then(done(), _ -> step.begin(item));
      if (!started.isDone() || started.isCompletedExceptionally()) {
        var _ =
            started.whenComplete((_, thrown) -> {
              if (thrown == null) {
                runRemaining(items, step, result);
              } else {
                result.completeExceptionally(thrown);
              }
            });
        return;
      }
    }
    result.complete(Ack.OK);
  }
}
