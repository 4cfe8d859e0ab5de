package io.lumeo.cluster.consensus;

import io.lumeo.cluster.consensus.workaround.SnapshotReceiveInterceptor;
import java.time.Duration;
import java.util.Iterator;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/// Replicates the log to one follower, and adapts Ratis's snapshot transfer to checkpoints that are
/// larger than the heap. [SnapshotReceiveInterceptor] is its counterpart on the follower.
final class CheckpointLogAppender extends GrpcLogAppender
    implements FollowerCatchUpTracker.Follower {
  /// The key of the [FollowerCatchUpTracker] in the server's parameters.
  static final String TRACKER_PARAMETER = "lumeo.catch-up-tracker";

  /// The key of the [Verifier].
  static final String VERIFIER_PARAMETER = "lumeo.checkpoint-verifier";

  private static final long PROBE_INTERVAL_MILLIS = 50;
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
      return new GrpcFactory(parameters) {
        @Override
        public LogAppender newLogAppender(
            RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
          return new CheckpointLogAppender(server, leader, follower, tracker, verifier);
        }
      };
    }
  }

  private final FollowerCatchUpTracker tracker;
  private final Verifier verifier;
  private volatile long sentSnapshotIndex;

  /// Set while the follower needs a snapshot that cannot be sent yet.
  private volatile boolean isWaiting;

  // Confined to the appender's thread.
  private @Nullable CompletableFuture<Long> verification;
  private boolean wasSending;
  private Timestamp nextAttempt = Timestamp.currentTime();
  private long retryDelayMillis = MIN_RETRY_DELAY_MILLIS;

  /// Set while the follower needs a snapshot, but has not responded since.
  private volatile @Nullable Timestamp probingSince;

  private CheckpointLogAppender(
      RaftServer.Division server,
      LeaderState leader,
      FollowerInfo follower,
      FollowerCatchUpTracker tracker,
      Verifier verifier) {
    super(server, leader, follower);
    this.tracker = tracker;
    this.verifier = verifier;
  }

  /// Sends only heartbeats until the follower responds. Ratis takes up to 48 s to abandon a
  /// transfer to an offline follower, and would ignore its return meanwhile.
  @Override
  public @Nullable SnapshotInfo shouldInstallSnapshot() {
    var snapshot = super.shouldInstallSnapshot();
    if (snapshot == null) {
      verification = null;
      retryDelayMillis = MIN_RETRY_DELAY_MILLIS;
    } else if (wasSending && getFollower().getSnapshotIndex() < sentSnapshotIndex) {
      backOff();
    }
    wasSending = false;
    var since = Objects.requireNonNullElseGet(probingSince, Timestamp::currentTime);
    boolean mustProbe =
        snapshot != null && getFollower().getLastRpcResponseTime().compareTo(since) < 0;
    probingSince = mustProbe ? since : null;
    isWaiting =
        mustProbe
            || (snapshot != null && snapshot.getFiles().size() > 1 && !prepareCheckpoint(snapshot));
    return isWaiting ? null : snapshot;
  }

  /// Returns true once the checkpoint is verified. The follower deletes its own state on receipt,
  /// and Ratis's digests cover only the transfer.
  private boolean prepareCheckpoint(SnapshotInfo snapshot) {
    if (Timestamp.currentTime().compareTo(nextAttempt) < 0) {
      return false;
    }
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
    wasSending = result.join() == snapshot.getIndex();
    return wasSending;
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

  @Override
  public long getWaitTimeMs() {
    return isWaiting ? PROBE_INTERVAL_MILLIS : super.getWaitTimeMs();
  }

  @Override
  public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(
      String requestId, SnapshotInfo snapshot) {

    var requests = super.newInstallSnapshotRequests(requestId, snapshot);
    return () -> new BufferReusingIterator(requests.iterator());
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

  /// Moves the chunks into a ring of buffers. Ratis's timer refers to each request for 24 s, even
  /// after its response, which would keep gigabytes on the heap.
  private static final class BufferReusingIterator
      implements Iterator<InstallSnapshotRequestProto> {
    private final Iterator<InstallSnapshotRequestProto> requests;

    /// One more chunk is prepared while the others are in flight.
    private final byte[][] buffers = new byte[RatisSettings.SNAPSHOT_CHUNKS_IN_FLIGHT + 1][0];

    BufferReusingIterator(Iterator<InstallSnapshotRequestProto> requests) {
      this.requests = requests;
    }

    @Override
    public boolean hasNext() {
      return requests.hasNext();
    }

    @Override
    public InstallSnapshotRequestProto next() {
      var request = requests.next().toBuilder();
      int slot = request.getSnapshotChunk().getRequestIndex() % buffers.length;
      var chunk = request.getSnapshotChunkBuilder().getFileChunksBuilder(0);
      var data = chunk.getData();
      if (buffers[slot].length < data.size()) {
        buffers[slot] = new byte[data.size()];
      }
      data.copyTo(buffers[slot], 0);
      chunk.setData(UnsafeByteOperations.unsafeWrap(buffers[slot], 0, data.size()));
      return request.build();
    }
  }
}
