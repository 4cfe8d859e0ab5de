package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.EventLoop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Keeps writers from filling a fast disk before a demotion has freed space on it.
///
/// While the disk is nearly full, each block that the demotion copies lets unpinned replicas
/// allocate one there. They then grow at the speed of the capacity tier, as they would without the
/// disk. No other write waits, and none waits unless a demotion is running.
///
/// Confined to the event loop.
final class TierThrottle {
  /// How long the status shows that writers have waited.
  private static final Duration RECENT = Duration.ofMinutes(1);

  /// Lets a single writer use all the blocks of a step.
  private static final int MAX_CREDIT_BLOCKS = 2 * ReplicaCopy.STEP_BLOCKS;

  private final EventLoop loop;
  private final DiskSelector placement;
  private final Duration maxWait;

  /// The source of the current or last demotion, while it is nearly full.
  private @Nullable AsyncDisk nearlyFull;

  private @Nullable AsyncDisk demoting;
  private long creditBlocks;
  private @Nullable CompletableFuture<Ack> waiting;
  private long waitedNanos;
  private long recentUntilNanos;

  TierThrottle(EventLoop loop, DiskSelector placement, ClusterTimeouts timings) {
    this.loop = loop;
    this.placement = placement;
    this.maxWait = timings.targetLatency();
    this.recentUntilNanos = loop.nanos();
  }

  void onDemotionStarted(AsyncDisk from) {
    demoting = from;
    creditBlocks = 0;
  }

  void onDemoted(int blocks) {
    creditBlocks = Math.min(creditBlocks + blocks, MAX_CREDIT_BLOCKS);
    if (creditBlocks >= 0) {
      release();
    }
  }

  void onDemotionEnded() {
    demoting = null;
    release();
  }

  /// Whether new blocks of unpinned replicas on this disk must be [charged][#charge].
  boolean limits(AsyncDisk disk) {
    if (!disk.equals(demoting)) {
      return false;
    }
    nearlyFull = placement.space(disk).shouldThrottle(disk.equals(nearlyFull)) ? disk : null;
    return nearlyFull != null;
  }

  /// Records allocated blocks, and completes when their writer may continue. The wait is far below
  /// the gateway's timeouts, even if the demotion hangs.
  CompletableFuture<Ack> charge(long blocks) {
    creditBlocks -= blocks;
    if (blocks == 0 || creditBlocks >= 0 || demoting == null) {
      return ClusterFutures.done();
    }
    if (waiting == null) {
      long began = loop.nanos();
      var timeout = loop.schedule(maxWait, this::release);
      recentUntilNanos = began + RECENT.toNanos();
      waiting = new CompletableFuture<>();
      loop.onComplete(
          waiting,
          _ -> {
            timeout.cancel();
            waitedNanos += loop.nanos() - began;
          },
          loop::fatal);
    }
    return waiting;
  }

  /// Whether a writer has waited within the last minute.
  boolean hasThrottledRecently() {
    return recentUntilNanos - loop.nanos() > 0;
  }

  /// The total time during which writers have waited.
  long waitedNanos() {
    return waitedNanos;
  }

  private void release() {
    var released = waiting;
    waiting = null;
    if (released != null) {
      released.complete(Ack.OK);
    }
  }
}
