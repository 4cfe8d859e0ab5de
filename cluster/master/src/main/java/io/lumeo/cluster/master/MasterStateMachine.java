package io.lumeo.cluster.master;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Supplier;

/// The state machine of the masters' log: a [ClusterState] that is fenced against stale proposals.
///
/// A new leader commits an empty entry, which starts a new *leader epoch*, and stamps its other
/// entries with that epoch. Entries from earlier epochs are rejected. Raft alone would let a
/// re-elected master commit proposals queued in its previous term, such as ending a lease that
/// another leader has since renewed.
///
/// Confined to the master's event loop.
public final class MasterStateMachine implements ReplicatedLog.StateMachine {
  private final ClusterState state;
  private long leaderEpoch;

  public MasterStateMachine(ExtentGeometry geometry) {
    this(new ClusterState(geometry));
  }

  public MasterStateMachine(ClusterState state) {
    this.state = state;
  }

  /// Returns the state, for queries only. It may lag behind the leader's.
  public ClusterState state() {
    return state;
  }

  /// Returns the new leader epoch for an empty entry, and an [ClusterMetadataCommandResult] for any
  /// other.
  @Override
  public Object apply(byte[] entry) {
    return prepare(entry, LoopCaller.DIRECT).get();
  }

  @Override
  public Supplier<Object> prepare(byte[] entry, LoopCaller loop) {
    if (entry.length == Long.BYTES) {
      return () -> ++leaderEpoch;
    }
    if (ByteBuffer.wrap(entry).getLong() != leaderEpoch) {
      return () ->
          new ClusterMetadataCommandResult.Rejected(
              Code.NOT_LEADER, "the master that proposed this change is no longer the leader");
    }
    var command =
        ClusterMetadataCommandCodec.decode(Arrays.copyOfRange(entry, Long.BYTES, entry.length));
    return command instanceof ClusterMetadataCommand.Batch batch
        ? state.prepare(batch, loop)::get
        : () -> state.apply(command);
  }

  @Override
  public void save(OutputStream snapshot) throws IOException {
    writeEpoch(snapshot);
    state.save(snapshot);
  }

  /// Writes the leader epoch and the state on the heap; see [ClusterState#saveHeap].
  public void saveHeap(OutputStream snapshot, LoopCaller loop) throws IOException {
    writeEpoch(snapshot);
    state.saveHeap(snapshot, loop);
  }

  @Override
  public void load(InputStream snapshot) throws IOException {
    long saved = readEpoch(snapshot);
    state.load(snapshot);
    leaderEpoch = saved;
  }

  /// Replaces the leader epoch and the state with a snapshot; see [ClusterState#load(InputStream,
  /// LoopCaller.Action, LoopCaller)].
  public void load(InputStream snapshot, LoopCaller.Action<IOException> resetStore, LoopCaller loop)
      throws IOException {
    long saved = readEpoch(snapshot);
    state.load(snapshot, resetStore, loop);
    loop.run(() -> leaderEpoch = saved);
  }

  private void writeEpoch(OutputStream snapshot) throws IOException {
    var out = new DataOutputStream(snapshot);
    out.writeLong(leaderEpoch);
    out.writeLong(~leaderEpoch);
  }

  private static long readEpoch(InputStream snapshot) throws IOException {
    var in = new DataInputStream(snapshot);
    long saved = in.readLong();
    if (in.readLong() != ~saved) {
      throw new ClusterException(Code.DAMAGED, "the header of the masters' snapshot is damaged");
    }
    return saved;
  }

  public long leaderEpoch() {
    return leaderEpoch;
  }

  /// Returns the entry that starts a leader epoch.
  public static byte[] emptyEntry() {
    return new byte[Long.BYTES];
  }

  /// Returns the entry for a command that [ClusterMetadataCommandCodec] has encoded.
  public static byte[] encodeEntry(long leaderEpoch, byte[] bytes) {
    return ByteBuffer.allocate(Long.BYTES + bytes.length).putLong(leaderEpoch).put(bytes).array();
  }
}
