package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.Network;
import io.lumeo.cluster.protocol.Timings;
import io.lumeo.cluster.protocol.files.FileChange;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// Dependencies shared by the components of a [FileClient]. Confined to its loop.
///
/// @param host the local machine, whose replicas are read first
record Surroundings(
    EventLoop loop,
    Network network,
    MasterClient masters,
    String host,
    Geometry geometry,
    Timings timings) {
  /// Sends a request to the leader, retrying through an election.
  <R extends Record> CompletableFuture<R> ask(FileRequest<R> request) {
    return masters.callHedged(
        request, timings.heartbeat(), timings.down(), timings.down().multipliedBy(3));
  }

  CompletableFuture<FileRequest.Changed> change(FileChange change) {
    return ask(new FileRequest.Change(uniqueNumber(), change));
  }

  long uniqueNumber() {
    return loop.random().nextLong(1, Long.MAX_VALUE);
  }

  CompletableFuture<Done> sleep(Duration time) {
    var result = new CompletableFuture<Done>();
    loop.schedule(time, () -> result.complete(Done.DONE));
    return result;
  }

  /// Returns the result of `work`, or fails with `UNREACHABLE` after `limit`.
  <T> CompletableFuture<T> within(Duration limit, String otherwise, CompletableFuture<T> work) {
    var result = new CompletableFuture<T>();
    var timer =
        loop.schedule(
            limit,
            () -> result.completeExceptionally(new ClusterException(Code.UNREACHABLE, otherwise)));
    loop.when(andFinally(work, timer::cancel), result::complete, result::completeExceptionally);
    return result;
  }

  /// Continues with `success` or `failure`, depending on the outcome of `first`.
  <T> CompletableFuture<T> either(
      CompletableFuture<?> first,
      Supplier<CompletableFuture<T>> success,
      Function<ClusterException, CompletableFuture<T>> failure) {
    var result = new CompletableFuture<T>();
    loop.when(
        first,
        _ -> loop.when(success.get(), result::complete, result::completeExceptionally),
        why -> loop.when(failure.apply(why), result::complete, result::completeExceptionally));
    return result;
  }

  /// Ignores the outcome of work whose failure is harmless.
  void background(CompletableFuture<?> work) {
    loop.when(work, _ -> {}, _ -> {});
  }

  /// Continues with `handler` if `future` fails.
  static <T> CompletableFuture<T> recover(
      CompletableFuture<T> future, Function<ClusterException, CompletableFuture<T>> handler) {
    return future.exceptionallyCompose(thrown -> handler.apply(ClusterException.of(thrown)));
  }

  static <T> CompletableFuture<T> andFinally(CompletableFuture<T> future, Runnable action) {
    return future.whenComplete((_, _) -> action.run());
  }

  /// Ends when all have, and fails if one has.
  static CompletableFuture<Done> all(List<? extends CompletableFuture<?>> parts) {
    return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> Done.DONE);
  }
}
