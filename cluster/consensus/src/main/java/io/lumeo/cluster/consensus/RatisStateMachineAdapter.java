package io.lumeo.cluster.consensus;

import io.lumeo.cluster.consensus.workaround.ObsoleteLogCleaner;
import io.lumeo.cluster.consensus.workaround.RaftConfigurationFile;
import io.lumeo.cluster.consensus.workaround.SnapshotStagingDirectory;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/// Adapts the state machine to Ratis, passing entries and snapshots to the [ApplyThread] in log
/// order.
final class RatisStateMachineAdapter extends BaseStateMachine {
  private static final System.Logger LOG =
      System.getLogger(RatisStateMachineAdapter.class.getName());

  /// A listener for events of the Raft server.
  interface RaftEventListener {
    /// Called on the loop after an entry is applied. An entry without a command has the result
    /// [Ack].
    void onApplied(ClientId client, long callId, Object result, int sizeBytes);

    /// Called before an entry is applied, and for the last entry in the leader's snapshot.
    void onCommitted(TermIndex entry);

    /// Called when an entry without a command is committed, even if earlier ones wait for the disk.
    void onEmptyEntryCommitted(ClientId client, long callId);

    void onLeaderChanged(String leader);

    /// Called after the leader's snapshot was loaded.
    void onSnapshotInstalled();

    /// Whether a follower needs the latest snapshot and the entries after it.
    boolean isFollowerCatchingUp();

    /// Called after a snapshot was taken or loaded, or could not be written.
    void onSnapshotFinished(@Nullable IOException failure);

    /// The server has shut down.
    void onStopped();

    /// The log cannot be written.
    void onLogFailed(Throwable cause);
  }

  private final ApplyThread applier;
  private final ReplicatedLog.StateMachine state;
  private final RaftEventListener listener;
  private final SnapshotStagingDirectory staging;
  private final RaftConfigurationFile configurationFile;
  private final RaftSnapshotStorage snapshots = new RaftSnapshotStorage();

  RatisStateMachineAdapter(
      ApplyThread applier,
      ReplicatedLog.StateMachine state,
      SnapshotStagingDirectory staging,
      RaftConfigurationFile configurationFile,
      RaftEventListener listener) {
    this.configurationFile = configurationFile;
    this.staging = staging;
    this.applier = applier;
    this.state = state;
    this.listener = listener;
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage)
      throws IOException {
    super.initialize(server, group, storage);
    snapshots.init(storage);
    if (snapshots.discardDraft()) {
      LOG.log(
          Level.WARNING,
          "discarding a partly written snapshot; its entries are still in the Raft log");
    }
    loadLatest();
    var snapshot = getLastAppliedTermIndex();
    long lastLogIndex = RaftLogGapDetector.verify(storage, snapshot);
    ObsoleteLogCleaner.clean(storage, lastLogIndex, snapshot.getIndex());
  }

  Path snapshotDirectory() {
    return snapshots.tempFile().resolveSibling("");
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    var entry = transaction.getLogEntry();
    var data = entry.getStateMachineLogEntry();
    if (data.getLogData().isEmpty()) {
      listener.onEmptyEntryCommitted(ClientId.valueOf(data.getClientId()), data.getCallId());
    }
    return applier.submitEntry(
        entry.getSerializedSize(),
        loop -> {
          listener.onCommitted(TermIndex.valueOf(entry));
          var command = data.getLogData();
          Supplier<Object> rest =
              command.isEmpty() ? () -> Ack.OK : state.prepare(command.toByteArray(), loop);
          loop.run(() -> {
            var result = rest.get();
            updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
            listener.onApplied(
                ClientId.valueOf(data.getClientId()),
                data.getCallId(),
                result,
                entry.getSerializedSize());
          });
          return Message.EMPTY;
        });
  }

  /// Queues Ratis's internal entries behind the preceding commands.
  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    var _ = applier.submitEntry(0, _ -> updateLastAppliedTermIndex(term, index));
  }

  @Override
  public void notifyConfigurationChanged(
      long term, long index, RaftConfigurationProto configuration) {
    configurationFile.update(
        LogEntryProto.newBuilder()
            .setTerm(term)
            .setIndex(index)
            .setConfigurationEntry(configuration)
            .build());
  }

  /// Signals failure with an invalid index: after an exception, Ratis would not reply to the
  /// request, and would accept no other until it timed out.
  @Override
  public long takeSnapshot() {
    if (listener.isFollowerCatchingUp()) {
      return RaftLog.INVALID_LOG_INDEX;
    }
    try {
      long index = writeSnapshot();
      listener.onSnapshotFinished(null);
      return index;
    } catch (IOException e) {
      listener.onSnapshotFinished(e);
      return RaftLog.INVALID_LOG_INDEX;
    }
  }

  /// Entries wait meanwhile, but the loop keeps running.
  private long writeSnapshot() throws IOException {
    var checkpoint = snapshots.newTempCheckpoint();
    TermIndex last;
    try (var out = new BufferedOutputStream(Files.newOutputStream(snapshots.tempFile()), 1 << 16)) {
      last =
          applier.await(loop -> {
            state.saveCheckpoint(out, checkpoint, loop);
            return getLastAppliedTermIndex();
          });
    }
    configurationFile.save();
    snapshots.publish(last);
    return last.getIndex();
  }

  /// Called, perhaps more than once, before the leader's snapshot is installed.
  @Override
  public synchronized void pause() {
    try {
      configurationFile.save();
      staging.forceAll();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (getLifeCycleState() == LifeCycle.State.RUNNING) {
      getLifeCycle().transition(LifeCycle.State.PAUSING);
      getLifeCycle().transition(LifeCycle.State.PAUSED);
    }
  }

  @Override
  public void reinitialize() throws IOException {
    staging.onInstalled();
    loadLatest();
    listener.onCommitted(getLastAppliedTermIndex());
    listener.onSnapshotInstalled();
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    return snapshots.latestWithCheckpoint();
  }

  /// The latest snapshot, if it has a checkpoint.
  Optional<SnapshotInfo> latestCheckpoint() {
    return Optional.ofNullable(getLatestSnapshot()).filter(it -> it.getFiles().size() > 1);
  }

  private synchronized void loadLatest() throws IOException {
    var latest = snapshots.verifiedLatest();
    if (latest.isPresent()) {
      var file = latest.get().getFile().getPath();
      var checkpoint = RaftSnapshotStorage.checkpointOf(file);

      try (var in = new BufferedInputStream(Files.newInputStream(file), 1 << 16)) {
        var _ =
            applier.await(loop -> {
              state.loadCheckpoint(in, checkpoint, loop);
              setLastAppliedTermIndex(latest.get().getTermIndex());
              return Ack.OK;
            });
      }
      listener.onSnapshotFinished(null);
    }
    getLifeCycle().transition(LifeCycle.State.STARTING);
    getLifeCycle().transition(LifeCycle.State.RUNNING);
  }

  @Override
  public StateMachineStorage getStateMachineStorage() {
    return snapshots;
  }

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId self, RaftPeerId leader) {
    listener.onLeaderChanged(leader.toString());
  }

  /// Ratis rejects all further writes. Only a restart reopens the log.
  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
    listener.onLogFailed(cause);
  }

  @Override
  public void close() {
    listener.onStopped();
  }
}
