package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest.Scrub;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubProgress;
import io.lumeo.cluster.protocol.DatanodeRequest.VerifyReplicaReply;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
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
final class ReplicaScrubber {
  private static final System.Logger LOG = System.getLogger(ReplicaScrubber.class.getName());

  /// The rate of the nightly scrub, 5 TiB per day. A requested scrub has no fixed limit.
  private static final long NIGHTLY_BYTES_PER_SECOND = 64 << 20;

  private static final Duration RECENT = Duration.ofHours(1);

  private final EventLoop loop;
  private final ExtentGeometry geometry;
  private final ReplicaTable table;
  private final AsyncRateLimiter limit;
  private final BackgroundIoThrottle background;
  private boolean running;
  private boolean stopping;
  private long checkedBytes;
  private long damagedBlocks;
  private @Nullable Instant lastFinished;
  private long finishedNanos;

  ReplicaScrubber(
      EventLoop loop,
      ExtentGeometry geometry,
      ReplicaTable table,
      BackgroundIoThrottle background) {
    this.loop = loop;
    this.geometry = geometry;
    this.table = table;
    this.background = background;
    this.limit = new AsyncRateLimiter(loop);
  }

  ScrubProgress scrub(Scrub request) {
    switch (request.action()) {
      case NONE -> {}
      case START -> {
        limit.setRate(0);
        start();
      }
      case STOP -> stopping = running;
    }
    return new ScrubProgress(running, checkedBytes, damagedBlocks, lastFinished);
  }

  long checkedBytes() {
    return checkedBytes;
  }

  /// Skipped if a scrub has just finished, such as one started by cron at 02:00.
  void startNightly() {
    if (!running && (lastFinished == null || loop.nanos() - finishedNanos > RECENT.toNanos())) {
      limit.setRate(NIGHTLY_BYTES_PER_SECOND);
      start();
    }
  }

  /// Verifies all blocks of one replica now, and marks it if any is damaged.
  CompletableFuture<VerifyReplicaReply> verify(LocalReplica replica) {
    var damaged = new BitSet();
    return replica
        .mappedBlocks()
        .thenCompose(blocks ->
            ClusterFutures.forEachSequentially(
                    blocks.stream().iterator(),
                    block ->
                        check(replica, block)
                            .thenApply(intact -> {
                              damaged.set(block, !intact);
                              return Ack.OK;
                            }))
                .thenApply(_ ->
                    new VerifyReplicaReply(
                        (long) blocks.cardinality() * geometry.blockBytes(),
                        damaged.cardinality())));
  }

  /// Reads a range again while nothing changes it, and marks the replica if it is damaged.
  void verifyRange(LocalReplica replica, long offset, long lengthBytes) {
    var blocks =
        IntStream.range(
            (int) (offset / geometry.blockBytes()),
            (int) Math.ceilDiv(offset + lengthBytes, geometry.blockBytes()));
    var checked =
        ClusterFutures.forEachSequentially(
            blocks.iterator(),
            block ->
                isDamaged(replica)
                    ? ClusterFutures.done()
                    : check(replica, block).thenApply(_ -> Ack.OK));
    loop.onComplete(checked, _ -> {}, cause -> logSkipped(replica, cause));
  }

  private void start() {
    if (running) {
      return;
    }
    running = true;
    stopping = false;
    checkedBytes = 0;
    damagedBlocks = 0;
    loop.onComplete(
        ClusterFutures.forEachSequentially(table.present().iterator(), this::scrub),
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

  private CompletableFuture<Ack> scrub(LocalReplica replica) {
    if (stopping || !replica.holds(0)) {
      return ClusterFutures.done();
    }
    long damagedBefore = damagedBlocks;
    boolean marked = isDamaged(replica);
    var scrubbed =
        unverifiedBlocks(replica)
            .thenCompose(blocks ->
                ClusterFutures.forEachSequentially(
                    blocks.stream().iterator(), block -> scrub(replica, block)))
            .thenCompose(_ ->
                marked && damagedBlocks == damagedBefore
                    ? replica.queue.submit(() -> mark(replica, ReplicaState.COMPLETE))
                    : ClusterFutures.done());
    return ClusterFutures.recover(
        scrubbed,
        cause -> {
          if (cause.code() == Code.UNREACHABLE) {
            throw cause;
          }
          logSkipped(replica, cause);
          return ClusterFutures.done();
        });
  }

  /// Parents are scrubbed first, so blocks shared with an intact parent are already verified.
  private CompletableFuture<BitSet> unverifiedBlocks(LocalReplica replica) {
    var parent = table.parent(replica);
    boolean trusted = parent != null && parent.header().state() == ReplicaState.COMPLETE;
    var olderRelatives =
        parent != null && trusted && !isDamaged(replica) ? List.of(parent.pid) : List.<Long>of();
    return ClusterFutures.recover(
        replica.read(store -> ReplicaBlockCounter.ownBlocks(store, replica.pid, olderRelatives)),
        Code.NOT_FOUND,
        _ -> replica.mappedBlocks());
  }

  private CompletableFuture<Ack> scrub(LocalReplica replica, int block) {
    return background
        .run(this, () -> check(replica, block))
        .thenCompose(intact -> {
          checkedBytes += geometry.blockBytes();
          damagedBlocks += intact ? 0 : 1;
          return limit.acquire(geometry.blockBytes());
        });
  }

  /// Returns true if the block is intact or the replica is no longer complete.
  private CompletableFuture<Boolean> check(LocalReplica replica, int block) {
    return replica.queue.submit(() -> {
      if (!replica.holds(0)) {
        return completedFuture(true);
      }
      return replica
          .read(store ->
              ExtentBlockReader.examine(store, geometry, replica.pid, block, _ -> true).isPresent())
          .thenCompose(intact -> {
            if (intact) {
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

  private CompletableFuture<Ack> mark(LocalReplica replica, ReplicaState state) {
    return replica.holds(0) && replica.header().state() != state
        ? table.storeHeader(replica, replica.header().withState(state))
        : ClusterFutures.done();
  }

  private static boolean isDamaged(LocalReplica replica) {
    return replica.header().state() == ReplicaState.DAMAGED;
  }

  private static void logSkipped(LocalReplica replica, ClusterException cause) {
    if (replica.isPresent()) {
      LOG.log(
          Level.WARNING, "cannot verify extent %d: %s".formatted(replica.pid, cause.getMessage()));
    }
  }
}
