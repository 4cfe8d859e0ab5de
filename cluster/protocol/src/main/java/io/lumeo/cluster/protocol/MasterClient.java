package io.lumeo.cluster.protocol;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Sends requests to the leading master: follows its hints, and tries the others in turn. For use
/// on the event loop.
public final class MasterClient {
  private static final Duration PAUSE = Duration.ofMillis(50);

  private final EventLoop loop;
  private final Network network;
  private List<String> addresses;
  private String leader;

  /// Creates a client.
  ///
  /// @param addresses of one or more masters
  public MasterClient(EventLoop loop, Network network, List<String> addresses) {
    this.loop = loop;
    this.network = network;
    this.addresses = List.copyOf(addresses);
    this.leader = addresses.getFirst();
  }

  /// Takes the members that the leader has named.
  public void update(List<String> members) {
    if (!members.isEmpty()) {
      addresses = List.copyOf(members);
    }
  }

  public List<String> addresses() {
    return addresses;
  }

  /// Asks until a leader answers or `timeout` has passed, so the request must be idempotent.
  ///
  /// @param attempt how long to wait for one master
  public <R extends Record> CompletableFuture<R> call(
      Request<R> request, Duration attempt, Duration timeout) {
    var result = new CompletableFuture<R>();
    send(request, attempt, loop.nanos() + timeout.toNanos(), result);
    return result;
  }

  private <R extends Record> void send(
      Request<R> request, Duration attempt, long deadline, CompletableFuture<R> result) {
    var asked = leader;
    loop.when(
        network.call(asked, request, attempt),
        result::complete,
        failure -> {
          if (failure.code() != ClusterException.Code.NOT_LEADER
              && failure.code() != ClusterException.Code.UNREACHABLE) {
            result.completeExceptionally(failure);
            return;
          }
          if (leader.equals(asked)) {
            var hint = failure.leader();
            leader =
                hint != null && !hint.equals(asked)
                    ? hint
                    : addresses.get((addresses.indexOf(asked) + 1) % addresses.size());
          }
          if (loop.nanos() - deadline >= 0) {
            result.completeExceptionally(failure);
          } else {
            loop.schedule(PAUSE, () -> send(request, attempt, deadline, result));
          }
        });
  }
}
