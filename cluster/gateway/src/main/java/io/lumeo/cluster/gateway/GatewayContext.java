package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.RpcTransport;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// Dependencies shared by a gateway's components.
record GatewayContext(
    EventLoop loop,
    RpcTransport network,
    MasterClient masters,
    DatanodeTracker datanodes,
    SlowDatanodeDetector slowDatanodes,
    SaturationDetector saturation,
    ExtentGeometry geometry,
    ClusterTimeouts timings) {

  /// The maximum payload of a message: 1 MiB with 256 KiB blocks.
  static final int MAX_MESSAGE_BLOCKS = 4;

  /// The payload of a message, which is smaller on a slow path, so that replies keep coming.
  int messageBlocks(long windowBytes) {
    return Math.clamp(windowBytes / geometry.blockBytes() / 4, 1, MAX_MESSAGE_BLOCKS);
  }

  /// Sends a request to the leader, retrying for a few seconds if there is none.
  <R extends Record> CompletableFuture<R> callMaster(ClusterRequest<R> request) {
    return masters.callHedged(request, timings.heartbeat(), timings.lease(), timings.lease());
  }

  <R extends Record> CompletableFuture<R> callReplica(
      ReplicaLocation replica, ClusterRequest<R> request) {
    boolean bulk =
        request instanceof DatanodeRequest.Read read && geometry.isBulk(read.lengthBytes());
    return network(bulk).call(replica.address(), request, replicaCallTimeout());
  }

  RpcTransport network(boolean bulk) {
    return bulk ? network.bulk() : network;
  }

  Duration replicaCallTimeout() {
    return timings.replica().multipliedBy(3);
  }

  /// Runs `retry` after a pause that grows with `attempts` from none up to one heartbeat.
  void retryLater(int attempts, Runnable retry) {
    loop.schedule(timings.heartbeat().multipliedBy(Math.min(attempts, 20)).dividedBy(20), retry);
  }

  /// The time until which a client that asks now waits for another gateway's lease.
  long attachDeadline() {
    return loop.nanos() + 4 * timings.lease().toNanos();
  }

  /// Chains `next` after `first` on the loop.
  <A, B> CompletableFuture<B> then(
      CompletableFuture<A> first, Function<A, CompletableFuture<B>> next) {
    var result = new CompletableFuture<B>();
    loop.onComplete(
        first, value -> forward(next.apply(value), result), result::completeExceptionally);
    return result;
  }

  <T> void forward(CompletableFuture<T> from, CompletableFuture<T> to) {
    loop.onComplete(from, to::complete, to::completeExceptionally);
  }

  /// Starts `work` on the loop, from any thread.
  <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<T>> work) {
    var result = new CompletableFuture<T>();
    loop.execute(() -> forward(work.get(), result));
    return result;
  }

  /// Whether another attempt to attach a volume may succeed.
  static boolean isTemporary(ClusterException failure) {
    return switch (failure.code()) {
      case BUSY, UNREACHABLE, NOT_LEADER, LEASE_LOST -> true;
      default -> false;
    };
  }
}
