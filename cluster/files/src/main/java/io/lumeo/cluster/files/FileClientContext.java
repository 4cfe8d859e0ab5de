package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// Dependencies shared by the components of a [AsyncFileClient]. Confined to its loop.
///
/// @param host the local machine, whose replicas are read first
record FileClientContext(
    EventLoop loop,
    RpcTransport network,
    MasterClient masters,
    String host,
    ExtentGeometry geometry,
    ClusterTimeouts timings,
    OutagePolicy outages) {
  /// Sends a request to the leader. A repeated change keeps its id, so it is applied once.
  <R extends Record> CompletableFuture<R> callMaster(ClusterFileRequest<R> request) {
    return outages.run(() -> tryMaster(request));
  }

  /// Retries only through an election, so that periodic requests do not pile up in an outage.
  <R extends Record> CompletableFuture<R> tryMaster(ClusterFileRequest<R> request) {
    return masters.callHedged(
        request, timings.heartbeat(), timings.down(), timings.down().multipliedBy(3));
  }

  CompletableFuture<ClusterFileRequest.ChangeReply> change(ClusterFileChange change) {
    return callMaster(new ClusterFileRequest.ApplyChange(uniqueNumber(), change));
  }

  /// Runs work that reads so many bytes: off the loop, which also serves volumes, unless they are
  /// few.
  <T> CompletableFuture<T> compute(long lengthBytes, Supplier<T> work) {
    return geometry.isBulk(lengthBytes)
        ? loop.runBlocking(work::get)
        : CompletableFuture.completedFuture(work.get());
  }

  long uniqueNumber() {
    return loop.random().nextLong(1, Long.MAX_VALUE);
  }

  CompletableFuture<Ack> sleep(Duration time) {
    var result = new CompletableFuture<Ack>();
    loop.schedule(time, () -> result.complete(Ack.OK));
    return result;
  }

  /// Returns the result of `work`, or fails with `UNREACHABLE` after `limit`.
  <T> CompletableFuture<T> withTimeout(Duration limit, String message, CompletableFuture<T> work) {
    var result = new CompletableFuture<T>();
    var timer =
        loop.schedule(
            limit,
            () -> result.completeExceptionally(new ClusterException(Code.UNREACHABLE, message)));
    loop.onComplete(
        ClusterFutures.andFinally(work, timer::cancel),
        result::complete,
        result::completeExceptionally);
    return result;
  }

  /// Continues with `success` or `failure`, depending on the outcome of `first`.
  <T> CompletableFuture<T> handle(
      CompletableFuture<?> first,
      Supplier<CompletableFuture<T>> success,
      Function<ClusterException, CompletableFuture<T>> failure) {
    var result = new CompletableFuture<T>();
    loop.onComplete(
        first,
        _ -> loop.onComplete(success.get(), result::complete, result::completeExceptionally),
        cause ->
            loop.onComplete(failure.apply(cause), result::complete, result::completeExceptionally));
    return result;
  }

  /// Ignores the outcome of work whose failure is harmless.
  void ignoreResult(CompletableFuture<?> work) {
    loop.onComplete(work, _ -> {}, _ -> {});
  }
}
