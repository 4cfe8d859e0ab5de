package io.lumeo.cluster.protocol;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A client that sends requests to the leader. It follows leader hints, and otherwise tries the
/// masters in turn. Confined to the event loop.
public final class MasterClient {
  private static final Duration RETRY_DELAY = Duration.ofMillis(50);
  private static final Duration HEDGE_RETRY_DELAY = Duration.ofMillis(100);

  private static final Duration MAX_REFUSAL_AGE = Duration.ofSeconds(10);

  private final EventLoop loop;
  private final RpcTransport network;
  private List<String> addresses;
  private String leader;

  /// The last answer of any master, if it knew no leader. A short call may reach only silent
  /// masters, and then has no better explanation.
  private @Nullable Refusal lastRefusal;

  private record Refusal(String address, ClusterException failure, long nanos) {}

  /// Creates a client.
  ///
  /// @param addresses the addresses of one or more masters
  public MasterClient(EventLoop loop, RpcTransport network, List<String> addresses) {
    this.loop = loop;
    this.network = network;
    this.addresses = List.copyOf(addresses);
    this.leader = addresses.getFirst();
  }

  /// Replaces the masters' addresses with those reported by the leader. An empty list is ignored.
  public void updateAddresses(List<String> members) {
    if (!members.isEmpty()) {
      addresses = List.copyOf(members);
    }
  }

  public List<String> addresses() {
    return addresses;
  }

  /// Sends a request to the leader. Retries until a leader replies or `timeout` expires, so the
  /// request must be idempotent. A [MasterFailureSelector] then selects the error.
  ///
  /// @param attemptTimeout how long to wait for one master
  public <R extends Record> CompletableFuture<R> call(
      ClusterRequest<R> request, Duration attemptTimeout, Duration timeout) {
    return new RetryingCall<>(request, null, attemptTimeout, timeout).start();
  }

  /// Like [#call], but hedged: if a master has not replied within the hedge delay, the others are
  /// tried too, one at a time, and the first leader to reply wins. A partitioned leader thus delays
  /// the call only for an election, while a slow leader still gets the full attempt timeout.
  public <R extends Record> CompletableFuture<R> callHedged(
      ClusterRequest<R> request, Duration hedgeDelay, Duration attemptTimeout, Duration timeout) {
    return new RetryingCall<>(request, hedgeDelay, attemptTimeout, timeout).start();
  }

  private String nextAddress(String address) {
    return addresses.get((addresses.indexOf(address) + 1) % addresses.size());
  }

  private static boolean isNonRetriable(ClusterException failure) {
    return failure.code() != ClusterException.Code.NOT_LEADER
        && failure.code() != ClusterException.Code.UNREACHABLE;
  }

  private final class RetryingCall<R extends Record> {
    private final ClusterRequest<R> request;
    private final @Nullable Duration hedgeDelay;
    private final Duration attemptTimeout;
    private final long deadlineNanos;
    private final MasterFailureSelector failures = new MasterFailureSelector();
    private final CompletableFuture<R> result = new CompletableFuture<>();

    RetryingCall(
        ClusterRequest<R> request,
        @Nullable Duration hedgeDelay,
        Duration attemptTimeout,
        Duration timeout) {
      this.request = request;
      this.hedgeDelay = hedgeDelay;
      this.attemptTimeout = attemptTimeout;
      this.deadlineNanos = loop.nanos() + timeout.toNanos();
    }

    CompletableFuture<R> start() {
      var recent = lastRefusal;
      if (recent != null && loop.nanos() - recent.nanos() < MAX_REFUSAL_AGE.toNanos()) {
        failures.add(recent.address(), recent.failure());
      }
      send();
      return result;
    }

    private void send() {
      if (result.isDone()) {
        return; // another master replied during the delay
      }
      var target = leader;
      var reply = network.call(target, request, attemptTimeout);
      loop.onComplete(reply, this::onReply, failure -> onFailure(target, failure));
      if (hedgeDelay != null) {
        var timer = loop.schedule(hedgeDelay, () -> sendHedged(target, reply, target));
        loop.onComplete(reply, _ -> timer.cancel(), _ -> timer.cancel());
      }
    }

    private void onReply(R reply) {
      lastRefusal = null;
      result.complete(reply);
    }

    private void recordFailure(String address, ClusterException failure) {
      failures.add(address, failure);
      var recent = lastRefusal;
      if (failure.code() != ClusterException.Code.UNREACHABLE) {
        boolean isLeaderless = !isNonRetriable(failure) && failure.leader() == null;
        lastRefusal = isLeaderless ? new Refusal(address, failure, loop.nanos()) : null;
      } else if (recent != null && recent.address().equals(address)) {
        lastRefusal = null;
      }
    }

    private void onFailure(String target, ClusterException failure) {
      recordFailure(target, failure);
      if (isNonRetriable(failure) || result.isDone()) {
        result.completeExceptionally(failure);
        return;
      }
      if (leader.equals(target)) {
        var hint = failure.leader();
        leader = hint != null && !hint.equals(target) ? hint : nextAddress(target);
      }
      if (loop.nanos() - deadlineNanos >= 0) {
        result.completeExceptionally(failures.select(failure, addresses));
      } else {
        loop.schedule(RETRY_DELAY, this::send);
      }
    }

    /// Keeps trying other masters until `silent` replies.
    private void sendHedged(String silent, CompletableFuture<R> pendingReply, String previous) {
      var next = nextAddress(previous);
      var other = next.equals(silent) ? nextAddress(next) : next;
      if (pendingReply.isDone() || result.isDone() || other.equals(silent)) {
        return;
      }
      loop.onComplete(
          network.call(other, request, attemptTimeout),
          reply -> {
            leader = other;
            onReply(reply);
          },
          failure -> {
            recordFailure(other, failure);
            // Only the original call may fail the request, because this master may just be faulty.
            // A new leader is busy at first, so retry.
            if (!isNonRetriable(failure) || failure.code() == ClusterException.Code.BUSY) {
              loop.schedule(HEDGE_RETRY_DELAY, () -> sendHedged(silent, pendingReply, other));
            }
          });
    }
  }
}
