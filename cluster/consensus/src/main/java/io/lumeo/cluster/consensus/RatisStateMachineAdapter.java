package io.lumeo.cluster.consensus;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/// Adapts the state machine to Ratis, passing entries and snapshots to the event loop in log order.
final class RatisStateMachineAdapter extends BaseStateMachine {
  /// A listener for events of the Raft server.
  interface RaftEventListener {
    /// Called on the loop after an entry is applied. An entry without a command has the result
    /// [Ack].
    void onApplied(ClientId client, long callId, Object result, int sizeBytes);

    void onLeaderChanged(String leader);

    /// Called after a snapshot was taken or loaded, or could not be written.
    void onSnapshotFinished(@Nullable IOException failure);

    /// The server has shut down.
    void onStopped();

    /// The log cannot be written.
    void onLogFailed(Throwable cause);
  }

  private final Executor loop;
  private final ReplicatedLog.StateMachine state;
  private final RaftEventListener listener;
  private final RaftSnapshotStorage snapshots = new RaftSnapshotStorage();

  RatisStateMachineAdapter(
      Executor loop, ReplicatedLog.StateMachine state, RaftEventListener listener) {
    this.loop = loop;
    this.state = state;
    this.listener = listener;
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage)
      throws IOException {
    super.initialize(server, group, storage);
    snapshots.init(storage);
    reinitialize();
  }

  Path snapshotDirectory() {
    return snapshots.tempFile().resolveSibling("");
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    var entry = transaction.getLogEntry();
    var applied = new CompletableFuture<Message>();
    loop.execute(() -> {
      var data = entry.getStateMachineLogEntry();
      var command = data.getLogData();
      var result = command.isEmpty() ? Ack.OK : state.apply(command.toByteArray());
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      listener.onApplied(
          ClientId.valueOf(data.getClientId()),
          data.getCallId(),
          result,
          entry.getSerializedSize());
      applied.complete(Message.EMPTY);
    });
    return applied;
  }

  /// Queues Ratis's internal entries behind the preceding commands.
  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    loop.execute(() -> updateLastAppliedTermIndex(term, index));
  }

  /// Signals failure with an invalid index: after an exception, Ratis would not reply to the
  /// request, and would accept no other until it timed out.
  @Override
  public long takeSnapshot() {
    try {
      long index = writeSnapshot();
      listener.onSnapshotFinished(null);
      return index;
    } catch (IOException e) {
      listener.onSnapshotFinished(e);
      return RaftLog.INVALID_LOG_INDEX;
    }
  }

  /// The loop only writes to the page cache; the calling thread waits for the disk.
  private long writeSnapshot() throws IOException {
    TermIndex last;
    try (var out = new BufferedOutputStream(Files.newOutputStream(snapshots.tempFile()), 1 << 16)) {
      last =
          callOnLoop(() -> {
            state.save(out);
            return getLastAppliedTermIndex();
          });
    }
    snapshots.publish(last);
    return last.getIndex();
  }

  /// Called, perhaps more than once, before the leader's snapshot is installed.
  @Override
  public synchronized void pause() {
    if (getLifeCycleState() == LifeCycle.State.RUNNING) {
      getLifeCycle().transition(LifeCycle.State.PAUSING);
      getLifeCycle().transition(LifeCycle.State.PAUSED);
    }
  }

  @Override
  public synchronized void reinitialize() throws IOException {
    var latest = snapshots.verifiedLatest();
    if (latest.isPresent()) {
      var file = latest.get().getFile().getPath();
      try (var in = new BufferedInputStream(Files.newInputStream(file), 1 << 16)) {
        var _ =
            callOnLoop(() -> {
              state.load(in);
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

  private <T> T callOnLoop(Callable<T> work) throws IOException {
    var task = new FutureTask<>(work);
    loop.execute(task);
    try {
      return task.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw new IllegalStateException("the state machine has failed", e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the event loop");
    }
  }
}
