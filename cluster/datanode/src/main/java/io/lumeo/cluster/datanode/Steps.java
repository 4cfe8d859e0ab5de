package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Combinators for asynchronous steps on the event loop.
final class Steps {
  /// A step that either throws immediately or completes later.
  interface Step<T> {
    CompletableFuture<T> begin() throws ClusterException;
  }

  /// A step that takes a value.
  interface Next<A, T> {
    CompletableFuture<T> begin(A value) throws ClusterException;
  }

  private Steps() {}

  static CompletableFuture<Done> done() {
    return completedFuture(Done.DONE);
  }

  static <T> CompletableFuture<T> begin(Step<T> step) {
    try {
      return step.begin();
    } catch (ClusterException refusal) {
      return failedFuture(refusal);
    }
  }

  static <A, T> CompletableFuture<T> then(CompletableFuture<A> first, Next<A, T> next) {
    return first.thenCompose(value -> begin(() -> next.begin(value)));
  }

  /// Continues with `fallback` if `first` fails. Programming errors propagate.
  static <T> CompletableFuture<T> recover(
      CompletableFuture<T> first, Next<ClusterException, T> instead) {
    return first.exceptionallyCompose(
        thrown -> begin(() -> instead.begin(ClusterException.of(thrown))));
  }

  /// Recovers only from failures with the given code.
  static <T> CompletableFuture<T> recover(
      CompletableFuture<T> first, Code code, Next<ClusterException, T> instead) {
    return recover(
        first, failure -> failure.code() == code ? instead.begin(failure) : failedFuture(failure));
  }

  /// Processes items in order until one fails. Several callers may share the iterator.
  static <A> CompletableFuture<Done> forEach(Iterator<A> items, Next<A, Done> step) {
    var result = new CompletableFuture<Done>();
    goOn(items, step, result);
    return result;
  }

  /// Processes all items concurrently and waits for all of them.
  static <A, T> CompletableFuture<List<T>> forAll(Collection<A> items, Next<A, T> step) {
    var begun = items.stream().map(item -> begin(() -> step.begin(item))).toList();
    return CompletableFuture.allOf(begun.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> begun.stream().map(CompletableFuture::join).toList());
  }

  /// Loops over steps that complete immediately, because recursion would overflow the stack.
  private static <A> void goOn(
      Iterator<A> items, Next<A, Done> step, CompletableFuture<Done> result) {
    while (items.hasNext()) {
      var item = items.next();
      var begun = then(done(), _ -> step.begin(item));
      if (!begun.isDone() || begun.isCompletedExceptionally()) {
        var _ =
            begun.whenComplete((_, thrown) -> {
              if (thrown == null) {
                goOn(items, step, result);
              } else {
                result.completeExceptionally(thrown);
              }
            });
        return;
      }
    }
    result.complete(Done.DONE);
  }
}
