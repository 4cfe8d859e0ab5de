package io.lumeo.cluster.node;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Network;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Timings;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// A network decorator that tracks whether the masters acknowledge this node's heartbeats, and logs
/// changes. Confined to the event loop.
final class HeartbeatWatch implements Network {
  private static final System.Logger LOG = System.getLogger(HeartbeatWatch.class.getName());

  private final EventLoop loop;
  private final Network network;
  private final Timings timings;
  private final SlidingMinute<Counts> recent;
  private Counts counts = new Counts(0, 0);
  private long answeredNanos;
  private String leader = "";
  private String lastFailure = "none sent yet";
  private boolean warned;
  private boolean identified;
  private List<String> masters = List.of();

  private record Counts(long all, long failed) {}

  HeartbeatWatch(EventLoop loop, Network network, Timings timings) {
    this.loop = loop;
    this.network = network;
    this.timings = timings;
    answeredNanos = loop.nanos();
    recent = new SlidingMinute<>(loop, () -> counts);
    loop.execute(recent::start);
  }

  @Override
  public <R extends Record> CompletableFuture<R> call(
      String address, Request<R> request, Duration timeout) {
    var reply = network.call(address, request, timeout);
    if (request instanceof MasterRequest.Heartbeat || request instanceof MasterRequest.Renew) {
      // A datanode logs this itself.
      var level = request instanceof MasterRequest.Renew ? Level.INFO : Level.DEBUG;
      loop.when(reply, it -> answered(address, it, level), failure -> failed(failure, level));
    }
    return reply;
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
    return leader.isEmpty() || isOverdue() ? List.of(complaint()) : List.of();
  }

  void measure(Metrics metrics) {
    metrics.gauge(
        "heartbeat_failure_ratio",
        "Fraction of heartbeats that failed over the last minute.",
        recent.ratio(Counts::failed, Counts::all));
  }

  private void answered(String address, Record answer, Level level) {
    if (answer instanceof MasterRequest.Members members) {
      masters = members.masters();
    }
    counts = new Counts(counts.all() + 1, counts.failed());
    answeredNanos = loop.nanos();
    if (warned || !address.equals(leader)) {
      LOG.log(level, "heartbeat acknowledged by the leader at {0}", address);
    }
    leader = address;
    identified = true;
    warned = false;
  }

  private void failed(ClusterException failure, Level level) {
    counts = new Counts(counts.all() + 1, counts.failed() + 1);
    lastFailure = String.valueOf(failure.getMessage());
    if (failure.code() == ClusterException.Code.ALREADY_EXISTS) {
      identified = false;
    } else if (failure.code() == ClusterException.Code.REFUSED) {
      identified = true; // it has missed a restore, and must still obey a discard
    }
    if (!warned && isOverdue()) {
      warned = true;
      LOG.log(level, complaint());
    }
  }

  private boolean isOverdue() {
    return loop.nanos() - answeredNanos > timings.down().toNanos();
  }

  private String complaint() {
    return "no leader acknowledges heartbeats: " + lastFailure;
  }
}
