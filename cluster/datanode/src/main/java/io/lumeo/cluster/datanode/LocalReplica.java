package io.lumeo.cluster.datanode;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest.ChangeCursor;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.DatanodeRequest.SessionPosition;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicaState;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A datanode's state for one extent: a replica or its tombstone.
///
/// All changes to its data, header, disk or session are serialized by [#queue]. Reads bypass the
/// queue and check afterwards for conflicting changes.
final class LocalReplica {
  final long pid;
  final AsyncTaskQueue queue;

  /// Null unless a gateway may write.
  @Nullable ReplicaWriteSession session;

  /// The position of the last session, while it still identifies the content.
  @Nullable SessionPosition position;

  /// The latest resync, running or finished.
  @Nullable ResyncRound resync;

  @Nullable Baseline baseline;

  /// Kept only while another datanode copies from here.
  @Nullable ChangedBlockTracker changeTracker;

  /// Its unfinished copy on another disk, while it is moving.
  @Nullable ReplicaCopy move;

  ReplicaHeat heat = new ReplicaHeat();

  /// When the replica was last created, changed or removed, by the loop's clock.
  long touchedNanos;

  // Updated only by the table, which keeps its totals and versions consistent.
  int heldBlocks;
  int sharedBlocks;
  int mappedBlocks;
  long reportVersion;

  /// Rises with each attempt to change its bytes.
  long changes;

  /// A lower bound of the held blocks: 0 after blocks may have been freed, until the next count.
  int minBlocks;

  /// Whether it may have lost blocks since its last count began.
  boolean shrunk;

  private @Nullable AsyncDisk disk;
  private @Nullable ReplicaHeader header;
  private boolean present;
  private long tombstone;

  private long resets;
  private long unflushedChange;

  /// The content equals that of `source` at `cursor`, except in the `unverified` blocks.
  ///
  /// @param commandIndex of the resync that established it
  record Baseline(long commandIndex, String source, ChangeCursor cursor, BitSet unverified) {}

  LocalReplica(EventLoop loop, long pid) {
    this.pid = pid;
    this.queue = new AsyncTaskQueue(loop, 1);
    this.touchedNanos = loop.nanos();
  }

  boolean isPresent() {
    return present;
  }

  /// The current or last disk.
  AsyncDisk disk() {
    return requireNonNull(disk);
  }

  /// The current or last header.
  ReplicaHeader header() {
    return requireNonNull(header);
  }

  /// The key of the volume that wrote the extent, for fair scheduling.
  long volume() {
    var label = header().label();
    return label == null ? AsyncTaskQueue.NO_VOLUME : label.volume();
  }

  /// Takes over the heat of its parent if it replaces it in the same volume. The parent of a clone
  /// is still in use.
  void succeed(LocalReplica parent) {
    if (volume() == parent.volume()) {
      heat = parent.heat;
      parent.heat = new ReplicaHeat();
    }
  }

  /// The index of the latest applied command.
  long commandIndex() {
    return present ? header().commandIndex() : tombstone;
  }

  /// Incremented whenever the replica stops being complete.
  long resets() {
    return resets;
  }

  boolean holds(long generation) {
    return present && header().isComplete() && header().generation() >= generation;
  }

  ReplicaReport report() {
    if (!present) {
      return new ReplicaReport(pid, ReplicaState.ABSENT, 0, tombstone, true, 0, 0, 0, 0);
    }
    var now = header();
    return new ReplicaReport(
        pid,
        now.state(),
        now.generation(),
        now.commandIndex(),
        now.thin(),
        now.provisionIndex(),
        heldBlocks,
        sharedBlocks,
        mappedBlocks,
        now.label(),
        disk().isPerformance() ? Boolean.TRUE : null);
  }

  /// Reads, and retries if the replica moved to another disk meanwhile.
  <T> CompletableFuture<T> read(AsyncDisk.StoreCall<T> call) {
    var from = disk();
    return ClusterFutures.recover(
        from.read(volume(), call),
        failure -> from.equals(disk) ? failedFuture(failure) : read(call));
  }

  CompletableFuture<BitSet> mappedBlocks() {
    return read(store -> store.mappedBlocks(pid));
  }

  /// Records a completed data change.
  void onChanged(boolean durable) {
    unflushedChange = durable ? 0 : disk().changes();
  }

  /// Records a header that differs only in its last write, which no report contains.
  void onHeaderWritten(ReplicaHeader newHeader) {
    header = newHeader;
  }

  /// Makes the changes of its bytes durable; costs nothing if they are.
  CompletableFuture<Ack> flush() {
    return disk().flush(unflushedChange);
  }

  /// Ends the write session and the resync.
  void fence(ClusterException cause) {
    var oldSession = session;
    var oldResync = resync;
    session = null;
    resync = null;
    if (oldSession != null) {
      position = oldSession.position();
      oldSession.end(cause);
    }
    if (oldResync != null) {
      oldResync.end(cause);
    }
  }

  /// If the disk changes, the content must already be durable on `newDisk`.
  void place(AsyncDisk newDisk, ReplicaHeader newHeader) {
    if (!newDisk.equals(disk)) {
      unflushedChange = 0;
    }
    if (!newHeader.isComplete()) {
      resets++;
      changeTracker = null;
    }
    disk = newDisk;
    header = newHeader;
    present = true;
  }

  void markDeleted(long commandIndex) {
    tombstone = Math.max(commandIndex(), commandIndex);
    present = false;
    resets++;
    position = null;
    baseline = null;
    changeTracker = null;
  }

  ClusterException supersededError(long newerIndex) {
    return new ClusterException(
        Code.STALE,
        ("this request was superseded by a newer command (number %d) for extent %d; get the"
                + " current state from the masters")
            .formatted(newerIndex, pid));
  }
}
