package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Decides whether a replica that delays a write session is busy or has failed. Latency cannot
/// tell, so it asks the datanode how much work the replica's disk completes.
///
/// It counts heartbeats, and not time, so that a gateway that was paused does not blame a replica
/// whose replies it has not read yet.
final class ReplicaLagMonitor {
  /// A disk that completes this many reads and writes, or 5 MiB, per second is making progress.
  private static final int BUSY_OPERATIONS_PER_SECOND = 20;

  /// What the datanode last revealed, and the stalls that are tolerated then, as multiples of
  /// `ClusterTimeouts.replica`.
  private enum Condition {
    SILENT(1, 1),
    IDLE(2, 15),
    BUSY(5, 15);

    final int timeouts;

    /// If only one replica would remain.
    final int lastCopyTimeouts;

    Condition(int timeouts, int lastCopyTimeouts) {
      this.timeouts = timeouts;
      this.lastCopyTimeouts = lastCopyTimeouts;
    }
  }

  private final GatewayContext context;
  private final ReplicaLocation replica;
  private final long pid;
  private final long beatsPerTimeout;
  private Condition reported = Condition.SILENT;
  private @Nullable CompletableFuture<Boolean> probe;
  private int unansweredBeats;
  private int stalledBeats;

  ReplicaLagMonitor(GatewayContext context, ReplicaLocation replica, long pid) {
    this.context = context;
    this.replica = replica;
    this.pid = pid;
    this.beatsPerTimeout =
        Math.max(2, context.timings().replica().dividedBy(context.timings().heartbeat()));
  }

  /// Called once a heartbeat.
  ///
  /// @param waiting whether the session has made no progress since the last call
  /// @param behind whether another replica has done what the session is waiting for
  /// @param asked whether the replica has a request. If flow control holds all of them, only the
  ///   datanode's silence counts against it.
  void onHeartbeat(boolean waiting, boolean behind, boolean asked) {
    if (!waiting) {
      reported = Condition.SILENT;
      unansweredBeats = 0;
      stalledBeats = 0;
      return;
    }
    unansweredBeats++;
    stalledBeats = behind && (asked || !isResponsive()) ? stalledBeats + 1 : 0;
    var _ = isBusy();
  }

  /// Whether the datanode answers probes while the session waits.
  boolean isResponsive() {
    return condition() != Condition.SILENT;
  }

  /// Whether the replica has stalled the session for too long.
  ///
  /// @param lastCopy whether evicting it would leave one replica
  /// @param minWait how long to wait in any case, up to the longest timeout, because the replicas
  ///   from whose latency it derives may hang too
  boolean hasTimedOut(boolean lastCopy, Duration minWait) {
    int timeouts = lastCopy ? condition().lastCopyTimeouts : condition().timeouts;
    long beats =
        Math.clamp(
            minWait.dividedBy(context.timings().heartbeat()),
            timeouts * beatsPerTimeout,
            Condition.BUSY.lastCopyTimeouts * beatsPerTimeout);
    // A stall is noticed one heartbeat after it began.
    return stalledBeats >= beats - 1;
  }

  /// Asks the datanode; false if it does not answer.
  CompletableFuture<Boolean> isBusy() {
    if (probe != null && !probe.isDone()) {
      return probe;
    }
    var result = new CompletableFuture<Boolean>();
    probe = result;
    long sentNanos = context.loop().nanos();
    context
        .loop()
        .onComplete(
            context
                .network()
                .call(
                    replica.address(),
                    new DatanodeRequest.GetDiskActivity(pid),
                    context.timings().replica()),
            activity -> {
              boolean busy = explainsDelay(activity, context.loop().nanos() - sentNanos);
              onAnswer(busy ? Condition.BUSY : Condition.IDLE);
              result.complete(busy);
            },
            failure -> {
              if (failure.code() != ClusterException.Code.UNREACHABLE) {
                onAnswer(Condition.IDLE);
              }
              result.complete(false);
            });
    return result;
  }

  /// A probe needs no I/O, so a slow one shows a delay in the network. Only much data explains
  /// that.
  private boolean explainsDelay(DatanodeRequest.DiskActivity activity, long roundTripNanos) {
    long perSecond =
        ReplicaLatency.isSlow(roundTripNanos, context.timings())
            ? activity.bytesPerSecond() / context.geometry().blockBytes()
            : activity.operationsPerSecond();
    return perSecond >= BUSY_OPERATIONS_PER_SECOND;
  }

  private void onAnswer(Condition condition) {
    reported = condition;
    unansweredBeats = 0;
  }

  private Condition condition() {
    return unansweredBeats > beatsPerTimeout ? Condition.SILENT : reported;
  }
}
