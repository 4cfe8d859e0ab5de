package io.lumeo.cluster.node.rocksdb;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.MetadataLimits;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A master's state machine with its files in RocksDB. A Raft snapshot is the heap's image and a
/// checkpoint at the same index. The image ends with a [SnapshotTrailer], which binds the two.
public record RocksDbStateMachine(
    MasterStateMachine machine, RocksDbStore store, String clusterUuid)
    implements ReplicatedLog.StateMachine, Closeable {
  /// Creates an empty state for the log in `raftDirectory`.
  ///
  /// @param onFailure see [RocksDbStore#RocksDbStore]
  /// @throws IOException if RocksDB cannot be loaded
  public static RocksDbStateMachine create(
      Path raftDirectory, String clusterUuid, Consumer<Throwable> onFailure) throws IOException {
    return of(
        new RocksDbStore(
            raftDirectory.resolve(clusterUuid).resolve(ConsensusProvider.WORK_DIRECTORY),
            onFailure),
        clusterUuid);
  }

  /// Creates an empty state that owns an empty store.
  public static RocksDbStateMachine of(RocksDbStore store, String clusterUuid) {
    return new RocksDbStateMachine(
        new MasterStateMachine(
            new ClusterState(ExtentGeometry.STANDARD, MetadataLimits.STANDARD, store)),
        store,
        clusterUuid);
  }

  @Override
  public Object apply(byte[] command) {
    return machine.apply(command);
  }

  @Override
  public void save(OutputStream snapshot) throws IOException {
    machine.save(snapshot);
  }

  @Override
  public void load(InputStream snapshot) throws IOException {
    machine.load(snapshot);
  }

  @Override
  public Supplier<Object> prepare(byte[] command, LoopCaller loop) {
    return machine.prepare(command, loop);
  }

  @Override
  public void saveCheckpoint(OutputStream snapshot, Path checkpoint, LoopCaller loop)
      throws IOException {
    machine.saveHeap(snapshot, loop);
    store.checkpoint(checkpoint);
    SnapshotTrailer.write(snapshot, clusterUuid, checkpoint);
  }

  @Override
  public void loadCheckpoint(InputStream snapshot, Path checkpoint, LoopCaller loop)
      throws IOException {
    try {
      machine.load(snapshot, () -> store.restore(checkpoint), loop);
    } catch (ClusterException e) {
      throw e.code() == ClusterException.Code.DAMAGED
          ? new StorageException.Damaged(String.valueOf(e.getMessage()), e)
          : e;
    }
    SnapshotTrailer.verify(snapshot, clusterUuid, checkpoint);
  }

  @Override
  public void verifyCheckpoint(Path checkpoint) throws IOException {
    store.verify(checkpoint);
  }

  @Override
  public void close() throws IOException {
    store.close();
  }
}
