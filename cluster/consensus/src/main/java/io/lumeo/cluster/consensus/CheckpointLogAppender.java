package io.lumeo.cluster.consensus;

import io.lumeo.cluster.consensus.workaround.RaftSnapshotSender;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/// Replicates the log to one follower, and decides when the [RaftSnapshotSender] sends it a
/// snapshot.
final class CheckpointLogAppender extends GrpcLogAppender
    implements FollowerCatchUpTracker.Follower {
  /// The key of the [FollowerCatchUpTracker] in the server's parameters.
  static final String TRACKER_PARAMETER = "lumeo.catch-up-tracker";

  /// The key of the [Verifier].
  static final String VERIFIER_PARAMETER = "lumeo.checkpoint-verifier";

  /// The key of the [RaftSnapshotSender].
  static final String SENDER_PARAMETER = "lumeo.snapshot-sender";

  private static final System.Logger LOGGER =
      System.getLogger(CheckpointLogAppender.class.getName());
  private static final long PROBE_INTERVAL_MILLIS = 50;
  private static final long IDLE_WAIT_MILLIS = 5;
  private static final long MIN_RETRY_DELAY_MILLIS = 1000;
  private static final long MAX_RETRY_DELAY_MILLIS = 60_000;

  /// Runs [CheckpointVerifier#verifyLatest] in the background.
  interface Verifier {
    CompletableFuture<Long> verifyLatest();
  }

  /// Ratis's gRPC transport with this appender. Ratis instantiates it by its name.
  static final class Transport implements RpcType {
    @Override
    public String name() {
      return Transport.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
      var tracker = parameters.getNonNull(TRACKER_PARAMETER, FollowerCatchUpTracker.class);
      var verifier = parameters.getNonNull(VERIFIER_PARAMETER, Verifier.class);
      var sender = parameters.getNonNull(SENDER_PARAMETER, RaftSnapshotSender.class);
      return new GrpcFactory(parameters) {
        @Override
        public LogAppender newLogAppender(
            RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
          return new CheckpointLogAppender(server, leader, follower, tracker, verifier, sender);
        }
      };
    }
  }

  private final FollowerCatchUpTracker tracker;
  private final Verifier verifier;
  private final RaftSnapshotSender sender;
  private volatile long sentSnapshotIndex;

  /// Set while the follower needs a snapshot, and therefore gets no entries.
  private volatile boolean isWaiting;

  // Confined to the appender's thread.
  private @Nullable CompletableFuture<Long> verification;
  private Timestamp nextAttempt = Timestamp.currentTime();
  private long retryDelayMillis = MIN_RETRY_DELAY_MILLIS;

  /// Set while the follower needs a snapshot, but has not responded since.
  private volatile @Nullable Timestamp probingSince;

  private CheckpointLogAppender(
      RaftServer.Division server,
      LeaderState leader,
      FollowerInfo follower,
      FollowerCatchUpTracker tracker,
      Verifier verifier,
      RaftSnapshotSender sender) {
    super(server, leader, follower);
    this.tracker = tracker;
    this.verifier = verifier;
    this.sender = sender;
  }

  /// Sends the snapshot itself, and never returns one for Ratis to send. An offline follower gets
  /// only heartbeats, so that it costs no verification, and no delay when it returns.
  @Override
  public @Nullable SnapshotInfo shouldInstallSnapshot() {
    var snapshot = super.shouldInstallSnapshot();
    if (snapshot == null) {
      verification = null;
      probingSince = null;
      retryDelayMillis = MIN_RETRY_DELAY_MILLIS;
    }
    isWaiting = snapshot != null;
    if (snapshot != null
        && probe()
        && Timestamp.currentTime().compareTo(nextAttempt) >= 0
        && (snapshot.getFiles().size() == 1 || prepareCheckpoint(snapshot))) {
      send(snapshot);
    }
    return null;
  }

  /// Returns true once the follower has responded, and then starts over.
  private boolean probe() {
    var since = Objects.requireNonNullElseGet(probingSince, Timestamp::currentTime);
    boolean hasResponded = getFollower().getLastRpcResponseTime().compareTo(since) >= 0;
    probingSince = hasResponded ? null : since;
    return hasResponded;
  }

  /// Returns true once the checkpoint is verified. The follower deletes its own state on receipt,
  /// and Ratis's digests cover only the transfer.
  private boolean prepareCheckpoint(SnapshotInfo snapshot) {

    sentSnapshotIndex = snapshot.getIndex();
    tracker.onSendingCheckpoint(this);
    var result = Objects.requireNonNullElseGet(verification, verifier::verifyLatest);
    if (!result.isDone()) {
      verification = result;
      return false;
    }
    verification = null;
    if (result.isCompletedExceptionally()) {
      backOff();
      return false;
    }
    return result.join() == snapshot.getIndex();
  }

  private void send(SnapshotInfo snapshot) {
    var follower = getFollower();
    try {
      sender.send(
          follower.getPeer(),
          newInstallSnapshotRequests(UUID.randomUUID().toString(), snapshot),
          this::onSnapshotReply);
      follower.setSnapshotIndex(snapshot.getIndex());
      follower.setAttemptedToInstallSnapshot();
    } catch (IOException e) {
      LOGGER.log(
          System.Logger.Level.WARNING,
          "cannot send a snapshot to {0}, and will try again: {1}",
          follower.getId(),
          e.getMessage());
      backOff();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt(); // Ratis is stopping this appender
    }
  }

  private void onSnapshotReply(InstallSnapshotReplyProto reply) {
    getFollower().updateLastRpcResponseTime();
    if (reply.getResult() == InstallSnapshotResult.NOT_LEADER) {
      var _ = onFollowerTerm(reply.getTerm());
    }
  }

  /// Lets the leader take snapshots and purge its log between two attempts.
  private void backOff() {
    tracker.onTransferFailed(this);
    nextAttempt = Timestamp.currentTime().addTimeMs(retryDelayMillis);
    retryDelayMillis = Math.min(2 * retryDelayMillis, MAX_RETRY_DELAY_MILLIS);
  }

  @Override
  public AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
      throws RaftLogIOException {
    return super.newAppendEntriesRequest(callId, heartbeat || isWaiting);
  }

  /// Returns the time until the next request. Without a stream to the follower, as after an
  /// election or an error, Ratis does not wait even if it has nothing to send, and would spin until
  /// the next heartbeat.
  @Override
  public long getWaitTimeMs() {
    if (isWaiting) {
      return PROBE_INTERVAL_MILLIS;
    }
    long waitMillis = super.getWaitTimeMs();
    return waitMillis > 0 || hasAppendEntries()
        ? waitMillis
        : Math.min(getHeartbeatWaitTimeMs(), IDLE_WAIT_MILLIS);
  }

  @Override
  public boolean isBehind(long entries) {
    return isRunning()
        && getFollower().getMatchIndex()
            < Math.max(sentSnapshotIndex, getRaftLog().getLastCommittedIndex() - entries);
  }

  @Override
  public Duration silence() {
    return Duration.ofMillis(getFollower().getLastRpcResponseTime().elapsedTimeMs());
  }
}
