package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import java.util.ArrayDeque;
import java.util.function.Consumer;

/// Sends the requests of one write session to one replica, in order and within its datanode's
/// [FlowControlWindow], and measures their latency.
///
/// One request may always be in flight. Other extents therefore cannot block this one, and a
/// replica is never blamed for a request that was not sent.
final class ReplicaChannel {
  /// @param bytes the window capacity that the call uses
  record Call(
      ClusterRequest<Ack> request,
      long bytes,
      Runnable confirmed,
      Consumer<ClusterException> failed) {}

  private final GatewayContext context;
  private final ReplicaLocation replica;
  private final FlowControlWindow window;
  private final ArrayDeque<Call> unsent = new ArrayDeque<>();
  private int inFlight;
  private boolean awaitsWindow;
  private long silentSinceNanos;
  private ReplicaLatency latency = ReplicaLatency.NONE;

  ReplicaChannel(GatewayContext context, ReplicaLocation replica) {
    this.context = context;
    this.replica = replica;
    this.window = context.datanodes().window(replica);
  }

  void send(Call call) {
    unsent.add(call);
    sendQueued();
  }

  /// Sends a request that does not depend on any queued request.
  void sendImmediately(Call call) {
    if (inFlight++ == 0) {
      silentSinceNanos = context.loop().nanos();
    }
    window.acquire(call.bytes());
    context
        .loop()
        .onComplete(
            context.callReplica(replica, call.request()),
            _ -> {
              recordLatency();
              onCallFinished(call, call.confirmed());
            },
            failure -> onCallFinished(call, () -> call.failed().accept(failure)));
  }

  void dropUnsent() {
    unsent.clear();
  }

  /// Returns and resets the accumulated latency.
  ReplicaLatency takeLatency() {
    var taken = latency;
    latency = ReplicaLatency.NONE;
    return taken;
  }

  private void sendQueued() {
    while (!unsent.isEmpty() && (inFlight == 0 || !window.isFull())) {
      sendImmediately(unsent.remove());
    }
    if (!unsent.isEmpty() && !awaitsWindow) {
      awaitsWindow = true;
      window.whenOpen(() -> {
        awaitsWindow = false;
        sendQueued();
      });
    }
  }

  /// Measures from the previous reply, to exclude queueing time.
  private void recordLatency() {
    long now = context.loop().nanos();
    latency = latency.plus(now - silentSinceNanos, context.timings());
    silentSinceNanos = now;
  }

  /// Notifies the session first, so that after a failure it can drop requests that would follow a
  /// gap.
  private void onCallFinished(Call call, Runnable outcome) {
    outcome.run();
    inFlight--;
    window.release(call.bytes());
    sendQueued();
  }
}
