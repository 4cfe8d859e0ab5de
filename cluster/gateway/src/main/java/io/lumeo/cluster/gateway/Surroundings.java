package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.Network;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Timings;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// Dependencies shared by a gateway's components.
record Surroundings(
    EventLoop loop,
    Network network,
    MasterClient masters,
    Datanodes datanodes,
    Stragglers stragglers,
    Geometry geometry,
    Timings timings) {

  /// Sends a request to the leader, retrying for a few seconds if there is none.
  <R extends Record> CompletableFuture<R> askMaster(Request<R> request) {
    return masters.callHedged(request, timings.heartbeat(), timings.lease(), timings.lease());
  }

  <R extends Record> CompletableFuture<R> ask(Replica replica, Request<R> request) {
    return network.call(replica.address(), request, timings.replica().multipliedBy(3));
  }

  /// Runs `retry` after a pause that grows with `attempts` from none up to one heartbeat.
  void later(int attempts, Runnable retry) {
    loop.schedule(timings.heartbeat().multipliedBy(Math.min(attempts, 20)).dividedBy(20), retry);
  }

  /// Chains `next` after `first` on the loop.
  <A, B> CompletableFuture<B> then(
      CompletableFuture<A> first, Function<A, CompletableFuture<B>> next) {
    var result = new CompletableFuture<B>();
    loop.when(first, value -> forward(next.apply(value), result), result::completeExceptionally);
    return result;
  }

  <T> void forward(CompletableFuture<T> from, CompletableFuture<T> to) {
    loop.when(from, to::complete, to::completeExceptionally);
  }

  /// Starts `work` on the loop, from any thread.
  <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<T>> work) {
    var result = new CompletableFuture<T>();
    loop.execute(() -> forward(work.get(), result));
    return result;
  }

  /// Completes when all parts have; fails if one did.
  CompletableFuture<Done> all(List<? extends CompletableFuture<?>> parts) {
    return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> Done.DONE);
  }

  static CompletableFuture<Done> done() {
    return CompletableFuture.completedFuture(Done.DONE);
  }
}
