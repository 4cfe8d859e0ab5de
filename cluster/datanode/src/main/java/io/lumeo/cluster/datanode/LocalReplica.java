package io.lumeo.cluster.datanode;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest.Mark;
import io.lumeo.cluster.protocol.DatanodeRequest.Position;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicaState;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// What this datanode has of one extent: a replica, or the tombstone of one.
///
/// Whatever changes its bytes, header, disk or session does so in one of its [#turns]. Reads take
/// no turn; they check afterwards that nothing came between.
final class LocalReplica {
  final long pid;
  final Turns turns;

  /// Null unless a gateway may write.
  @Nullable WriteSession session;

  /// How far the last session came, as long as that says what the content is.
  @Nullable Position position;

  /// The last sync, running or ended.
  @Nullable SyncRound sync;

  @Nullable Baseline baseline;

  /// Kept only while another datanode copies from here.
  @Nullable ChangeLog changeLog;

  /// When it was last made, changed or removed, by the loop's clock.
  long touchedNanos;

  // These are changed by the table, which keeps its sums and versions in step.
  int heldBlocks;
  int sharedBlocks;
  int mappedBlocks;
  long reportVersion;

  /// What it holds at least: 0 from when it may have lost blocks until it is counted again.
  int leastBlocks;

  /// Whether it may have lost blocks since its last count began.
  boolean shrunk;

  private @Nullable ActiveDisk disk;
  private @Nullable ReplicaHeader header;
  private boolean present;
  private long tombstone;

  private long resets;
  private long unflushedChange;

  /// The content equals that of `source` at `mark`, except in the blocks of `doubtful`.
  record Baseline(String source, Mark mark, BitSet doubtful) {}

  LocalReplica(EventLoop loop, long pid) {
    this.pid = pid;
    this.turns = new Turns(loop, 1);
    this.touchedNanos = loop.nanos();
  }

  boolean isPresent() {
    return present;
  }

  /// Where it is, or was last.
  ActiveDisk disk() {
    return requireNonNull(disk);
  }

  /// What it is, or was last.
  ReplicaHeader header() {
    return requireNonNull(header);
  }

  /// The highest decision that it has obeyed.
  long decision() {
    return present ? header().decision() : tombstone;
  }

  /// Rises when it stops being complete.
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
        now.decision(),
        now.thin(),
        now.provisioned(),
        heldBlocks,
        sharedBlocks,
        mappedBlocks,
        now.label());
  }

  /// Reads, again if the replica has moved to another disk meanwhile.
  <T> CompletableFuture<T> read(ActiveDisk.Call<T> call) {
    var from = disk();
    return Steps.recover(
        from.read(call), failure -> from.equals(disk) ? failedFuture(failure) : read(call));
  }

  CompletableFuture<BitSet> mappedBlocks() {
    return read(store -> store.mappedBlocks(pid));
  }

  /// Notes that a change of its bytes has completed.
  void changed(boolean durable) {
    unflushedChange = durable ? 0 : disk().changes();
  }

  /// Makes the changes of its bytes durable; costs nothing if they are.
  CompletableFuture<Done> flush() {
    return disk().flush(unflushedChange);
  }

  /// Ends its session and its sync.
  void fence(ClusterException why) {
    var oldSession = session;
    var oldSync = sync;
    session = null;
    sync = null;
    if (oldSession != null) {
      position = oldSession.position();
      oldSession.end(why);
    }
    if (oldSync != null) {
      oldSync.end(why);
    }
  }

  /// Whatever it holds must be durable on `newDisk`, unless it is there already.
  void place(ActiveDisk newDisk, ReplicaHeader newHeader) {
    if (!newDisk.equals(disk)) {
      unflushedChange = 0;
    }
    if (!newHeader.isComplete()) {
      resets++;
      changeLog = null;
    }
    disk = newDisk;
    header = newHeader;
    present = true;
  }

  void bury(long decision) {
    tombstone = Math.max(decision(), decision);
    present = false;
    resets++;
    position = null;
    baseline = null;
    changeLog = null;
  }

  ClusterException superseded(long by) {
    return new ClusterException(
        Code.STALE,
        "decision %d about extent %d has superseded this request; ask the masters again"
            .formatted(by, pid));
  }
}
