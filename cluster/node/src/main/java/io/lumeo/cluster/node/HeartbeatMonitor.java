package io.lumeo.cluster.node;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.RpcTransport;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// A network decorator that tracks whether the masters acknowledge this node's heartbeats, and logs
/// changes. Confined to the event loop.
final class HeartbeatMonitor implements RpcTransport {
  private static final System.Logger LOG = System.getLogger(HeartbeatMonitor.class.getName());

  private final EventLoop loop;
  private final RpcTransport network;
  private final ClusterTimeouts timings;
  private final SlidingWindowRate<HeartbeatCounts> recent;
  private HeartbeatCounts counts = new HeartbeatCounts(0, 0);
  private long lastResponseNanos;
  private String leader = "";
  private String lastFailure = "no heartbeat has been sent yet";
  private boolean warned;
  private boolean identified;
  private List<String> masters = List.of();

  private record HeartbeatCounts(long all, long failed) {}

  HeartbeatMonitor(EventLoop loop, RpcTransport network, ClusterTimeouts timings) {
    this.loop = loop;
    this.network = network;
    this.timings = timings;
    lastResponseNanos = loop.nanos();
    recent = new SlidingWindowRate<>(loop, () -> counts);
    loop.execute(recent::start);
  }

  @Override
  public <R extends Record> CompletableFuture<R> call(
      String address, ClusterRequest<R> request, Duration timeout) {
    var reply = network.call(address, request, timeout);
    if (request instanceof MasterRequest.Heartbeat
        || request instanceof MasterRequest.RenewLeases) {
      // A datanode logs this itself.
      var level = request instanceof MasterRequest.RenewLeases ? Level.INFO : Level.DEBUG;
      loop.onComplete(
          reply, it -> onResponse(address, it, level), failure -> onFailure(failure, level));
    }
    return reply;
  }

  @Override
  public RpcTransport bulk() {
    return network.bulk();
  }

  /// Returns the master addresses last sent by the leader to this datanode; initially empty.
  List<String> masters() {
    return masters;
  }

  /// Whether a leader has accepted this process as the only one with its identity.
  boolean isIdentified() {
    return identified;
  }

  List<String> problems() {
    return leader.isEmpty() || isOverdue() ? List.of(failureMessage()) : List.of();
  }

  void measure(NodeMetricsBuilder metrics) {
    metrics.gauge(
        "heartbeat_failure_ratio",
        "Fraction of heartbeats that failed over the last minute.",
        recent.ratio(HeartbeatCounts::failed, HeartbeatCounts::all));
  }

  private void onResponse(String address, Record response, Level level) {
    if (response instanceof MasterRequest.HeartbeatReply members) {
      masters = members.masters();
    }
    counts = new HeartbeatCounts(counts.all() + 1, counts.failed());
    lastResponseNanos = loop.nanos();
    if (warned || !address.equals(leader)) {
      LOG.log(level, "heartbeat acknowledged by the leader at {0}", address);
    }
    leader = address;
    identified = true;
    warned = false;
  }

  private void onFailure(ClusterException failure, Level level) {
    counts = new HeartbeatCounts(counts.all() + 1, counts.failed() + 1);
    lastFailure = String.valueOf(failure.getMessage());
    if (failure.code() == ClusterException.Code.ALREADY_EXISTS) {
      identified = false;
    } else if (failure.code() == ClusterException.Code.REFUSED) {
      identified = true; // it has missed a restore, and must still obey a discard
    }
    if (!warned && isOverdue()) {
      warned = true;
      LOG.log(level, failureMessage());
    }
  }

  private boolean isOverdue() {
    return loop.nanos() - lastResponseNanos > timings.down().toNanos();
  }

  private String failureMessage() {
    return "no leader acknowledges heartbeats: " + lastFailure;
  }
}
