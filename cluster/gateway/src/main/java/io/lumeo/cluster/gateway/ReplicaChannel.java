package io.lumeo.cluster.gateway;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.flow.FlowControlWindow;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/// Sends the requests of one write session to one replica, in order and within its datanode's
/// [FlowControlWindow], and measures their latency.
///
/// Large writes use the bulk connection. To keep the order, the channel changes its connection only
/// while nothing is in flight: a small write follows large ones, and a large one waits for small
/// ones.
final class ReplicaChannel {
  /// Enough queued requests to use the volume's turns in the window.
  private static final int BACKLOG = 4;

  /// @param bytes the window capacity that the call uses
  record Call(
      ClusterRequest<Ack> request,
      long bytes,
      long submittedNanos,
      Runnable confirmed,
      Consumer<ClusterException> failed) {
    /// The channel retains it, because a write that is sent twice may be flushed before the second
    /// call ends.
    Payload data() {
      return request instanceof DatanodeRequest.Write write ? write.data() : Payload.EMPTY;
    }
  }

  private final GatewayContext context;
  private final String volume;
  private final ReplicaLocation replica;
  private final ArrayDeque<Call> unsent = new ArrayDeque<>();
  private boolean bulk;
  private int inFlight;
  private int orderedInFlight;
  private boolean awaitsWindow;
  private long releasesAtLastCheck = -1;
  private long silentSinceNanos;
  private ReplicaLatency latency = ReplicaLatency.NONE;

  /// @param volume the uuid, by which the window is shared
  ReplicaChannel(GatewayContext context, String volume, ReplicaLocation replica) {
    this.context = context;
    this.volume = volume;
    this.replica = replica;
  }

  void send(Call call) {
    call.data().retain();
    unsent.add(call);
    awaitWindow();
  }

  /// Sends a small request that does not depend on any other.
  void sendImmediately(Call call) {
    transmit(call, false, () -> {});
  }

  boolean isBackedUp() {
    return unsent.size() >= BACKLOG;
  }

  /// The latency of the last write to this datanode, of any extent, or the current wait for a reply
  /// if that is longer.
  Duration pathLatency() {
    return Collections.max(List.of(window().latency(), window().stallTime()));
  }

  boolean awaitsReply() {
    return inFlight > 0;
  }

  /// Sends one request regardless of the window, if that has not moved since the last call. It may
  /// be held by extents on a stalled disk, while this extent is on another.
  void bypassStalledWindow() {
    long releases = window().releases();
    if (releases == releasesAtLastCheck && inFlight == 0) {
      sendNext();
    }
    releasesAtLastCheck = releases;
  }

  void dropUnsent() {
    unsent.forEach(call -> call.data().release());
    unsent.clear();
  }

  /// Returns and resets the accumulated latency.
  ReplicaLatency takeLatency() {
    var taken = latency;
    latency = ReplicaLatency.NONE;
    return taken;
  }

  private void awaitWindow() {
    if (!awaitsWindow && selectConnection()) {
      awaitsWindow = true;
      window()
          .whenOpen(
              volume,
              unsent.element().submittedNanos(),
              () -> {
                awaitsWindow = false;
                sendNext();
                awaitWindow();
              });
    }
  }

  /// Returns whether there is a request that can be sent in order.
  private boolean selectConnection() {
    if (unsent.isEmpty()) {
      return false;
    }
    boolean large = context.geometry().isBulk(unsent.element().bytes());
    if (orderedInFlight == 0) {
      bulk = large;
    }
    return bulk || !large;
  }

  private FlowControlWindow window() {
    return context.datanodes().window(replica, bulk);
  }

  private void sendNext() {
    if (selectConnection()) {
      var call = unsent.remove();
      var permit = window().acquire(volume, call.bytes());
      if (!bulk) {
        context.datanodes().window(replica, true).yieldTo(volume);
      }
      orderedInFlight++;
      transmit(
          call,
          bulk,
          () -> {
            orderedInFlight--;
            call.data().release();
            permit.release();
            awaitWindow();
          });
    }
  }

  /// After a failure, the session is notified before `release`, so that it can drop the requests
  /// that would follow a gap.
  private void transmit(Call call, boolean viaBulk, Runnable release) {
    if (inFlight++ == 0) {
      silentSinceNanos = context.loop().nanos();
    }
    context
        .loop()
        .onComplete(
            context.network(viaBulk).call(replica.address(), call.request(), timeout()),
            _ -> {
              recordLatency();
              inFlight--;
              release.run();
              call.confirmed().run();
            },
            failure -> {
              call.failed().accept(failure);
              inFlight--;
              release.run();
            });
  }

  /// Backs off on a slow path, where resending would only lengthen the queue.
  private Duration timeout() {
    long minNanos = context.replicaCallTimeout().toNanos();
    return Duration.ofNanos(Math.clamp(3 * window().latency().toNanos(), minNanos, 4 * minNanos));
  }

  /// Measures from the previous reply, to exclude queueing time.
  private void recordLatency() {
    long now = context.loop().nanos();
    latency = latency.plus(now - silentSinceNanos, context.timings());
    silentSinceNanos = now;
  }
}
