package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.Request;
import java.util.ArrayDeque;
import java.util.function.Consumer;

/// Sends the requests of one write session to one replica, in order and within the [Window] of its
/// datanode, and measures how long the replica takes.
///
/// One request may always be under way. So other extents cannot hold this one up in the gateway,
/// and a replica that is late has been asked.
final class Channel {
  /// @param bytes what it takes of the window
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

  /// Sends a request that depends on none of those that wait.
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

  /// The waits for an answer since the last call.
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

  /// From the answer before, so that the depth of the queue does not count.
  private void measure() {
    long now = around.loop().nanos();
    waits = waits.and(now - silentSinceNanos, around.timings());
    silentSinceNanos = now;
  }

  /// The session hears first: after a failure it drops what would be sent into a gap.
  private void ended(Call call, Runnable outcome) {
    outcome.run();
    underWay--;
    window.release(call.bytes());
    proceed();
  }
}
