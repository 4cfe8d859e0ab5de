package io.lumeo.cluster.protocol;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A client that sends requests to the leader. It follows leader hints, and otherwise tries the
/// masters in turn. Confined to the event loop.
public final class MasterClient {
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final Duration HEDGE_PAUSE = Duration.ofMillis(100);

  private final EventLoop loop;
  private final Network network;
  private List<String> addresses;
  private String leader;

  /// Creates a client.
  ///
  /// @param addresses the addresses of one or more masters
  public MasterClient(EventLoop loop, Network network, List<String> addresses) {
    this.loop = loop;
    this.network = network;
    this.addresses = List.copyOf(addresses);
    this.leader = addresses.getFirst();
  }

  /// Replaces the masters' addresses with those reported by the leader. An empty list is ignored.
  public void update(List<String> members) {
    if (!members.isEmpty()) {
      addresses = List.copyOf(members);
    }
  }

  public List<String> addresses() {
    return addresses;
  }

  /// Retries until a leader replies or `timeout` expires, so the request must be idempotent.
  ///
  /// @param attempt how long to wait for one master
  public <R extends Record> CompletableFuture<R> call(
      Request<R> request, Duration attempt, Duration timeout) {
    return new Call<>(request, null, attempt, timeout).start();
  }

  /// Like [#call], but hedged: if a master has not replied within the hedge delay, the others are
  /// tried too, one at a time, and the first leader to reply wins. A partitioned leader thus delays
  /// the call only for an election, while a slow leader still gets the full attempt timeout.
  public <R extends Record> CompletableFuture<R> callHedged(
      Request<R> request, Duration hedge, Duration attempt, Duration timeout) {
    return new Call<>(request, hedge, attempt, timeout).start();
  }

  private String after(String address) {
    return addresses.get((addresses.indexOf(address) + 1) % addresses.size());
  }

  private static boolean isFinal(ClusterException failure) {
    return failure.code() != ClusterException.Code.NOT_LEADER
        && failure.code() != ClusterException.Code.UNREACHABLE;
  }

  private final class Call<R extends Record> {
    private final Request<R> request;
    private final @Nullable Duration hedge;
    private final Duration attempt;
    private final long deadlineNanos;
    private final CompletableFuture<R> result = new CompletableFuture<>();

    Call(Request<R> request, @Nullable Duration hedge, Duration attempt, Duration timeout) {
      this.request = request;
      this.hedge = hedge;
      this.attempt = attempt;
      this.deadlineNanos = loop.nanos() + timeout.toNanos();
    }

    CompletableFuture<R> start() {
      send();
      return result;
    }

    private void send() {
      if (result.isDone()) {
        return; // another master replied during the delay
      }
      var asked = leader;
      var answer = network.call(asked, request, attempt);
      loop.when(answer, result::complete, failure -> failed(asked, failure));
      if (hedge != null) {
        var timer = loop.schedule(hedge, () -> askAnother(asked, answer, asked));
        loop.when(answer, _ -> timer.cancel(), _ -> timer.cancel());
      }
    }

    private void failed(String asked, ClusterException failure) {
      if (isFinal(failure) || result.isDone()) {
        result.completeExceptionally(failure);
        return;
      }
      if (leader.equals(asked)) {
        var hint = failure.leader();
        leader = hint != null && !hint.equals(asked) ? hint : after(asked);
      }
      if (loop.nanos() - deadlineNanos >= 0) {
        result.completeExceptionally(failure);
      } else {
        loop.schedule(PAUSE, this::send);
      }
    }

    /// Keeps trying other masters until `silent` replies.
    private void askAnother(String silent, CompletableFuture<R> owed, String previous) {
      var next = after(previous);
      var other = next.equals(silent) ? after(next) : next;
      if (owed.isDone() || result.isDone() || other.equals(silent)) {
        return;
      }
      loop.when(
          network.call(other, request, attempt),
          answer -> {
            leader = other;
            result.complete(answer);
          },
          failure -> {
            // Only the original call may fail the request, because this master may just be faulty.
            // A new leader is busy at first, so retry.
            if (!isFinal(failure) || failure.code() == ClusterException.Code.BUSY) {
              loop.schedule(HEDGE_PAUSE, () -> askAnother(silent, owed, other));
            }
          });
    }
  }
}
