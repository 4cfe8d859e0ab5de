package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;

/// A blocking cluster protocol client for a master's REST routes. It uses the master's certificate
/// and forwards to the leader, so followers return the same results.
///
/// Thread-safe. Must not be called on the event loop.
public final class BlockingClusterClient {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);

  /// Long enough for an election, given a quorum.
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(3);

  private final EventLoop loop;
  private final RpcTransport network;
  private final String self;
  private final MasterClient masters;

  /// Creates a client.
  ///
  /// @param self the address of this master, used to discover the leader
  public BlockingClusterClient(EventLoop loop, RpcTransport network, String self) {
    this.loop = loop;
    this.network = network;
    this.self = self;
    this.masters = new MasterClient(loop, network, List.of(self));
  }

  /// Sends an idempotent request to the leader, retrying if the leader changes.
  ///
  /// @throws ClusterException the leader's error; or `UNREACHABLE` or `NOT_LEADER` after about 15
  ///   s, in which case the outcome is unknown
  public <R extends Record> R callLeader(ClusterRequest<R> request) throws IOException {
    return await(() -> masters.call(request, REQUEST_TIMEOUT, REQUEST_TIMEOUT));
  }

  /// Sends a request to one node without retrying.
  ///
  /// @throws ClusterException if the node rejects it or is unreachable
  public <R extends Record> R callNode(String address, ClusterRequest<R> request)
      throws IOException {
    return await(() -> network.call(address, request, REQUEST_TIMEOUT));
  }

  /// Applies a file change exactly once despite retries, and returns its ID.
  long applyChange(ClusterFileChange change) throws IOException {
    long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    return callLeader(new ClusterFileRequest.ApplyChange(id, change)).id();
  }

  boolean isSelf(String address) {
    return self.equals(address);
  }

  /// The leader's status; without a leader this master's own, marked as stale.
  ClusterStatus status() throws IOException {
    return callLeaderOrSelf(ClusterAdminRequest.GetStatus::new, ELECTION_TIMEOUT);
  }

  /// Returns the leader's response or, without a leader, this master's own, marked as stale. Waits
  /// for a leader that is merely slow.
  ///
  /// @param requestFactory creates the request, given whether a stale response is allowed
  <R extends Record> R callLeaderOrSelf(Function<Boolean, ClusterRequest<R>> requestFactory)
      throws IOException {
    return callLeaderOrSelf(requestFactory, REQUEST_TIMEOUT);
  }

  private <R extends Record> R callLeaderOrSelf(
      Function<Boolean, ClusterRequest<R>> requestFactory, Duration requestTimeout)
      throws IOException {
    try {
      return await(
          () -> masters.call(requestFactory.apply(false), requestTimeout, ELECTION_TIMEOUT));
    } catch (ClusterException e) {
      if (e.code() != Code.NOT_LEADER && e.code() != Code.UNREACHABLE) {
        throw e;
      }
      return callNode(self, requestFactory.apply(true));
    }
  }

  private <R> R await(Supplier<CompletableFuture<R>> call) throws IOException {
    return await(loop, REQUEST_TIMEOUT.multipliedBy(3), call);
  }

  /// Starts `work` on the event loop and waits with a timeout, since a stopped loop never completes
  /// it.
  static <R> R await(EventLoop loop, Duration timeout, Supplier<CompletableFuture<R>> work)
      throws IOException {
    var result = new CompletableFuture<R>();
    loop.execute(
        () -> loop.onComplete(work.get(), result::complete, result::completeExceptionally));
    try {
      return result.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw ClusterException.of(e);
    } catch (TimeoutException _) {
      throw new ClusterException(Code.UNREACHABLE, "the operation timed out; see the node's log");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the cluster");
    }
  }
}
