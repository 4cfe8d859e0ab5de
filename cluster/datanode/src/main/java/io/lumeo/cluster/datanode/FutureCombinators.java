package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/// Combinators for asynchronous steps on the event loop.
final class FutureCombinators {
  /// A step that either throws immediately or completes later.
  interface AsyncSupplier<T> {
    CompletableFuture<T> begin() throws ClusterException;
  }

  /// A step that takes a value.
  interface AsyncFunction<A, T> {
    CompletableFuture<T> begin(A value) throws ClusterException;
  }

  private FutureCombinators() {}

  static CompletableFuture<Ack> done() {
    return completedFuture(Ack.OK);
  }

  static <T> CompletableFuture<T> begin(AsyncSupplier<T> step) {
    try {
      return step.begin();
    } catch (ClusterException refusal) {
      return failedFuture(refusal);
    }
  }

  static <A, T> CompletableFuture<T> then(CompletableFuture<A> first, AsyncFunction<A, T> next) {
    return first.thenCompose(value -> begin(() -> next.begin(value)));
  }

  /// Continues with `fallback` if `first` fails. Programming errors propagate.
  static <T> CompletableFuture<T> recover(
      CompletableFuture<T> first, AsyncFunction<ClusterException, T> fallback) {
    return first.exceptionallyCompose(
        thrown -> begin(() -> fallback.begin(ClusterException.of(thrown))));
  }

  /// Recovers only from failures with the given code.
  static <T> CompletableFuture<T> recover(
      CompletableFuture<T> first, Code code, AsyncFunction<ClusterException, T> fallback) {
    return recover(
        first, failure -> failure.code() == code ? fallback.begin(failure) : failedFuture(failure));
  }

  /// Processes items in order until one fails. Several callers may share the iterator.
  static <A> CompletableFuture<Ack> forEachSequentially(
      Iterator<A> items, AsyncFunction<A, Ack> step) {
    var result = new CompletableFuture<Ack>();
    runRemaining(items, step, result);
    return result;
  }

  /// Repeats a step while the condition holds, or until it fails.
  static CompletableFuture<Ack> repeatWhile(BooleanSupplier condition, AsyncSupplier<Ack> step) {
    var rounds = Stream.generate(() -> step).takeWhile(_ -> condition.getAsBoolean());
    return forEachSequentially(rounds.iterator(), AsyncSupplier::begin);
  }

  /// Processes all items concurrently and waits for all of them.
  static <A, T> CompletableFuture<List<T>> mapConcurrently(
      Collection<A> items, AsyncFunction<A, T> step) {
    var started = items.stream().map(item -> begin(() -> step.begin(item))).toList();
    return CompletableFuture.allOf(started.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> started.stream().map(CompletableFuture::join).toList());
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
