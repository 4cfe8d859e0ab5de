package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.Network;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.files.FileChange;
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

/// How the routes of a master ask the cluster: by its protocol, as commands do, with the master's
/// certificate. So a follower answers what the leader would.
///
/// Thread-safe. Calls block, and must not be made on the event loop.
public final class ClusterCalls {
  private static final Duration ATTEMPT = Duration.ofSeconds(15);

  /// An election is over by then, if there is a majority.
  private static final Duration ELECTION = Duration.ofSeconds(3);

  private final EventLoop loop;
  private final Network network;
  private final String self;
  private final MasterClient masters;

  /// Creates one.
  ///
  /// @param self the address of this master, which names the leader
  public ClusterCalls(EventLoop loop, Network network, String self) {
    this.loop = loop;
    this.network = network;
    this.self = self;
    this.masters = new MasterClient(loop, network, List.of(self));
  }

  /// Asks the leader, again if it changes: the request must be idempotent.
  ///
  /// @throws ClusterException what the leader answered; or `UNREACHABLE` or `NOT_LEADER` after
  ///   about 15 s, and then a change may or may not have been made
  public <R extends Record> R leader(Request<R> request) throws IOException {
    return await(() -> masters.call(request, ATTEMPT, ATTEMPT));
  }

  /// Asks one node, once.
  public <R extends Record> R node(String address, Request<R> request) throws IOException {
    return await(() -> network.call(address, request, ATTEMPT));
  }

  /// Makes a change of files once, however often it must be asked for, and gives its id.
  long change(FileChange change) throws IOException {
    long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    return leader(new FileRequest.Change(id, change)).id();
  }

  boolean isSelf(String address) {
    return self.equals(address);
  }

  /// The leader's status; without a leader this master's own, marked as stale.
  ClusterStatus status() throws IOException {
    return leaderElseSelf(AdminRequest.Status::new, ELECTION);
  }

  /// The leader's answer; without a leader this master's own, marked as stale. A leader that is
  /// only slow is waited for.
  ///
  /// @param question is told whether the answer may be stale
  <R extends Record> R leaderElseSelf(Function<Boolean, Request<R>> question) throws IOException {
    return leaderElseSelf(question, ATTEMPT);
  }

  private <R extends Record> R leaderElseSelf(
      Function<Boolean, Request<R>> question, Duration attempt) throws IOException {
    try {
      return await(() -> masters.call(question.apply(false), attempt, ELECTION));
    } catch (ClusterException e) {
      if (e.code() != Code.NOT_LEADER && e.code() != Code.UNREACHABLE) {
        throw e;
      }
      return node(self, question.apply(true));
    }
  }

  private <R> R await(Supplier<CompletableFuture<R>> call) throws IOException {
    return await(loop, ATTEMPT.multipliedBy(3), call);
  }

  /// Begins `work` on the loop and waits for it. A loop that has ended completes nothing.
  static <R> R await(EventLoop loop, Duration patience, Supplier<CompletableFuture<R>> work)
      throws IOException {
    var result = new CompletableFuture<R>();
    loop.execute(() -> loop.when(work.get(), result::complete, result::completeExceptionally));
    try {
      return result.get(patience.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw ClusterException.of(e);
    } catch (TimeoutException _) {
      throw new ClusterException(
          Code.UNREACHABLE, "the node has not ended that in time; see its log");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the cluster");
    }
  }
}
