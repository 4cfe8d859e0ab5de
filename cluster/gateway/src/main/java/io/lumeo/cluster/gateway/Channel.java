package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.Request;
import java.util.ArrayDeque;
import java.util.function.Consumer;

/// Sends the requests of one write session to one replica, in order and within its datanode's
/// [Window], and measures their latency.
///
/// One request may always be in flight. Other extents therefore cannot block this one, and a
/// replica is never blamed for a request that was not sent.
final class Channel {
  /// @param bytes the window capacity that the call uses
  record Call(
      Request<Done> request, long bytes, Runnable confirmed, Consumer<ClusterException> failed) {}

  private final Surroundings around;
  private final Replica replica;
  private final Window window;
  private final ArrayDeque<Call> unsent = new ArrayDeque<>();
  private int underWay;
  private boolean awaitsWindow;
  private long silentSinceNanos;
  private Waits waits = Waits.NONE;

  Channel(Surroundings around, Replica replica) {
    this.around = around;
    this.replica = replica;
    this.window = around.datanodes().window(replica);
  }

  void send(Call call) {
    unsent.add(call);
    proceed();
  }

  /// Sends a request that does not depend on any queued request.
  void sendAtOnce(Call call) {
    if (underWay++ == 0) {
      silentSinceNanos = around.loop().nanos();
    }
    window.take(call.bytes());
    around
        .loop()
        .when(
            around.ask(replica, call.request()),
            _ -> {
              measure();
              ended(call, call.confirmed());
            },
            failure -> ended(call, () -> call.failed().accept(failure)));
  }

  void dropUnsent() {
    unsent.clear();
  }

  /// Returns and resets the accumulated latency.
  Waits takeWaits() {
    var taken = waits;
    waits = Waits.NONE;
    return taken;
  }

  private void proceed() {
    while (!unsent.isEmpty() && (underWay == 0 || !window.isFull())) {
      sendAtOnce(unsent.remove());
    }
    if (!unsent.isEmpty() && !awaitsWindow) {
      awaitsWindow = true;
      window.whenOpen(() -> {
        awaitsWindow = false;
        proceed();
      });
    }
  }

  /// Measures from the previous reply, to exclude queueing time.
  private void measure() {
    long now = around.loop().nanos();
    waits = waits.and(now - silentSinceNanos, around.timings());
    silentSinceNanos = now;
  }

  /// Notifies the session first, so that after a failure it can drop requests that would follow a
  /// gap.
  private void ended(Call call, Runnable outcome) {
    outcome.run();
    underWay--;
    window.release(call.bytes());
    proceed();
  }
}
