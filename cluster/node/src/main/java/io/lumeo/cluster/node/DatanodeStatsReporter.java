package io.lumeo.cluster.node;

import io.lumeo.cluster.datanode.Datanode.DiskTimes;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.status.DatanodeStats;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/// A network decorator that adds [DatanodeStats] to a datanode's heartbeats. Confined to the event
/// loop.
final class DatanodeStatsReporter implements RpcTransport {
  /// A mean over fewer calls is not representative.
  private static final int MIN_SAMPLES = 200;

  /// The minimum of this many round trips filters out process pauses.
  private static final int ROUND_TRIPS = 30;

  private final EventLoop loop;
  private final RpcTransport network;
  private final String node;
  private final boolean asyncWal;
  private final Map<String, SlidingWindowRate<DiskTimes>> disks = new TreeMap<>();
  private final Deque<Long> roundTripNanos = new ArrayDeque<>();
  private BooleanSupplier throttled = () -> false;

  DatanodeStatsReporter(EventLoop loop, RpcTransport network, String node, boolean asyncWal) {
    this.loop = loop;
    this.network = network;
    this.node = node;
    this.asyncWal = asyncWal;
  }

  void monitor(String disk, Supplier<DiskTimes> times) {
    var recent = new SlidingWindowRate<>(loop, times);
    recent.start();
    disks.put(disk, recent);
  }

  void monitorThrottle(BooleanSupplier isThrottled) {
    throttled = isThrottled;
  }

  @Override
  @SuppressWarnings("unchecked") // the replacement is also a heartbeat
  public <R extends Record> CompletableFuture<R> call(
      String address, ClusterRequest<R> request, Duration timeout) {
    if (!(request instanceof MasterRequest.Heartbeat beat)) {
      return network.call(address, request, timeout);
    }
    long sent = loop.nanos();
    var reply =
        network.call(
            address,
            (ClusterRequest<R>) new MasterRequest.Heartbeat(beat.status(), stats()),
            timeout);
    // The sender reports failures.
    loop.onComplete(reply, _ -> recordRoundTrip(loop.nanos() - sent), _ -> {});
    return reply;
  }

  @Override
  public RpcTransport bulk() {
    return network.bulk();
  }

  private void recordRoundTrip(long nanos) {
    roundTripNanos.addLast(nanos);
    if (roundTripNanos.size() > ROUND_TRIPS) {
      roundTripNanos.removeFirst();
    }
  }

  private DatanodeStats stats() {
    long roundTrip =
        roundTripNanos.size() < ROUND_TRIPS ? 0 : Collections.min(roundTripNanos) / 1000;
    var slowest = new DatanodeStats(node, asyncWal, "", 0, 0, 0, roundTrip);
    for (var disk : disks.entrySet()) {
      var recent = disk.getValue();
      var own =
          new DatanodeStats(
              node,
              asyncWal,
              disk.getKey(),
              meanMicros(recent, DiskTimes::callNanos, DiskTimes::calls),
              meanMicros(recent, DiskTimes::readWaitNanos, DiskTimes::reads),
              meanMicros(recent, DiskTimes::writeWaitNanos, DiskTimes::writes),
              roundTrip);
      slowest = total(own) > total(slowest) ? own : slowest;
    }
    return throttled.getAsBoolean() ? slowest.withThrottled(true) : slowest;
  }

  private static long total(DatanodeStats stats) {
    return stats.diskMicros() + Math.max(stats.readWaitMicros(), stats.writeWaitMicros());
  }

  private static long meanMicros(
      SlidingWindowRate<DiskTimes> recent,
      ToLongFunction<DiskTimes> nanos,
      ToLongFunction<DiskTimes> calls) {
    return recent.increase(calls) < MIN_SAMPLES ? 0 : (long) recent.ratio(nanos, calls) / 1000;
  }
}
