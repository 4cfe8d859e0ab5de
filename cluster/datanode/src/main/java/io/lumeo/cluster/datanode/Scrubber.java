package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest.Scrub;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubProgress;
import io.lumeo.cluster.protocol.DatanodeRequest.Verified;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.ReplicaState;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Verifies checksums: of all blocks nightly and on request, and of blocks that failed a read.
/// Damaged replicas are reported to the masters, which repair them.
final class Scrubber {
  private static final System.Logger LOG = System.getLogger(Scrubber.class.getName());

  /// The rate of the nightly scrub, 5 TiB per day. A requested scrub is not throttled.
  private static final long NIGHTLY_BYTES_PER_SECOND = 64 << 20;

  private static final Duration RECENT = Duration.ofHours(1);

  private final EventLoop loop;
  private final Geometry geometry;
  private final ReplicaTable table;
  private final RateLimit limit;
  private boolean running;
  private boolean stopping;
  private long checkedBytes;
  private long damagedBlocks;
  private @Nullable Instant lastFinished;
  private long finishedNanos;

  Scrubber(EventLoop loop, Geometry geometry, ReplicaTable table) {
    this.loop = loop;
    this.geometry = geometry;
    this.table = table;
    this.limit = new RateLimit(loop);
  }

  ScrubProgress scrub(Scrub request) {
    switch (request.action()) {
      case NONE -> {}
      case START -> {
        limit.set(0);
        start();
      }
      case STOP -> stopping = running;
    }
    return new ScrubProgress(running, checkedBytes, damagedBlocks, lastFinished);
  }

  /// Skipped if a scrub has just finished, such as one started by cron at 02:00.
  void startNightly() {
    if (!running && (lastFinished == null || loop.nanos() - finishedNanos > RECENT.toNanos())) {
      limit.set(NIGHTLY_BYTES_PER_SECOND);
      start();
    }
  }

  /// Verifies all blocks of one replica now, and marks it if any is damaged.
  CompletableFuture<Verified> verify(LocalReplica replica) {
    var damaged = new BitSet();
    return replica
        .mappedBlocks()
        .thenCompose(blocks ->
            Steps.forEach(
                    blocks.stream().iterator(),
                    block ->
                        check(replica, block)
                            .thenApply(sound -> {
                              damaged.set(block, !sound);
                              return Done.DONE;
                            }))
                .thenApply(_ ->
                    new Verified(
                        (long) blocks.cardinality() * geometry.blockBytes(),
                        damaged.cardinality())));
  }

  /// Reads a range again while nothing changes it, and marks the replica if it is damaged.
  void suspect(LocalReplica replica, long offset, long lengthBytes) {
    var blocks =
        IntStream.range(
            (int) (offset / geometry.blockBytes()),
            (int) Math.ceilDiv(offset + lengthBytes, geometry.blockBytes()));
    var checked =
        Steps.forEach(
            blocks.iterator(),
            block ->
                isDamaged(replica)
                    ? Steps.done()
                    : check(replica, block).thenApply(_ -> Done.DONE));
    loop.when(checked, _ -> {}, why -> passOver(replica, why));
  }

  private void start() {
    if (running) {
      return;
    }
    running = true;
    stopping = false;
    checkedBytes = 0;
    damagedBlocks = 0;
    loop.when(
        Steps.forEach(table.present().iterator(), this::scrub),
        _ -> finish(),
        _ -> running = false); // the datanode is being stopped
  }

  private void finish() {
    running = false;
    if (stopping) {
      LOG.log(Level.INFO, "the scrub was stopped");
      return;
    }
    lastFinished = loop.now();
    finishedNanos = loop.nanos();
    LOG.log(
        Level.INFO,
        "the scrub checked %d bytes and found %d damaged blocks"
            .formatted(checkedBytes, damagedBlocks));
  }

  private CompletableFuture<Done> scrub(LocalReplica replica) {
    if (stopping || !replica.holds(0)) {
      return Steps.done();
    }
    long damagedBefore = damagedBlocks;
    boolean marked = isDamaged(replica);
    var scrubbed =
        unproved(replica)
            .thenCompose(
                blocks -> Steps.forEach(blocks.stream().iterator(), block -> scrub(replica, block)))
            .thenCompose(_ ->
                marked && damagedBlocks == damagedBefore
                    ? replica.turns.take(() -> mark(replica, ReplicaState.COMPLETE))
                    : Steps.done());
    return Steps.recover(
        scrubbed,
        why -> {
          if (why.code() == Code.UNREACHABLE) {
            throw why;
          }
          passOver(replica, why);
          return Steps.done();
        });
  }

  /// Parents are scrubbed first, so blocks shared with an intact parent are already verified.
  private CompletableFuture<BitSet> unproved(LocalReplica replica) {
    var parent = table.parent(replica);
    boolean trusted = parent != null && parent.header().state() == ReplicaState.COMPLETE;
    var elders =
        parent != null && trusted && !isDamaged(replica) ? List.of(parent.pid) : List.<Long>of();
    return Steps.recover(
        replica.read(store -> BlockCounts.ownBlocks(store, replica.pid, elders)),
        Code.NOT_FOUND,
        _ -> replica.mappedBlocks());
  }

  private CompletableFuture<Done> scrub(LocalReplica replica, int block) {
    return check(replica, block)
        .thenCompose(sound -> {
          checkedBytes += geometry.blockBytes();
          damagedBlocks += sound ? 0 : 1;
          return limit.take(geometry.blockBytes());
        });
  }

  /// Returns true if the block is intact or the replica is no longer complete.
  private CompletableFuture<Boolean> check(LocalReplica replica, int block) {
    return replica.turns.take(() -> {
      if (!replica.holds(0)) {
        return completedFuture(true);
      }
      return replica
          .read(store -> BlockContent.read(store, geometry, replica.pid, block) != null)
          .thenCompose(sound -> {
            if (sound) {
              return completedFuture(true);
            }
            LOG.log(
                Level.ERROR,
                ("checksum error in block %d of extent %d on disk %s; it will be repaired"
                    + " if another replica is intact")
                    .formatted(block, replica.pid, replica.disk().name()));
            return mark(replica, ReplicaState.DAMAGED).thenApply(_ -> false);
          });
    });
  }

  private CompletableFuture<Done> mark(LocalReplica replica, ReplicaState state) {
    return replica.holds(0) && replica.header().state() != state
        ? table.store(replica, replica.header().withState(state))
        : Steps.done();
  }

  private static boolean isDamaged(LocalReplica replica) {
    return replica.header().state() == ReplicaState.DAMAGED;
  }

  private static void passOver(LocalReplica replica, ClusterException why) {
    if (replica.isPresent()) {
      LOG.log(
          Level.WARNING,
          "cannot verify extent %d: %s".formatted(replica.pid, why.getMessage()));
    }
  }
}
