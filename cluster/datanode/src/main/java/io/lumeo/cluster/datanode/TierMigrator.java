package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ReplicaState;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/// Moves replicas between the tiers, one at a time, while they are in use.
///
/// A replica leaves the performance tier only when its space is needed: because its disk is nearly
/// full, for a pinned replica, or for one that is much hotter. A replica enters it when it is
/// pinned or [hot][ReplicaHeat].
///
/// Confined to the event loop.
final class TierMigrator {
  /// The delay before a replica whose move has failed is tried again.
  private static final int RETRY_HEARTBEATS = 20;

  private final EventLoop loop;
  private final ExtentGeometry geometry;
  private final Duration retryDelay;
  private final Context context;

  /// The fast disks that are between the two thresholds of demotion.
  private final Set<AsyncDisk> crowded = new HashSet<>();

  private final Set<LocalReplica> failed = new HashSet<>();
  private boolean moving;
  private long promotedBytes;
  private long demotedBytes;

  /// The components that a migrator uses.
  record Context(
      ReplicaTable table,
      DiskSelector placement,
      ReplicaMover mover,
      ReplicaBlockCounter counts,
      ReplicaScrubber scrubber,
      BackgroundIoThrottle background,
      TierThrottle throttle) {}

  private record Move(LocalReplica replica, AsyncDisk from, AsyncDisk to) {}

  /// The order in which replicas leave the performance tier.
  private enum DemotionClass {
    /// Most of its blocks are freed.
    COLD,
    /// Kept for a snapshot: younger replicas share most of its blocks.
    COLD_AND_SHARED,
    /// Hot in the last days. One night's new data does not displace what is used by day.
    ONCE_HOT,
    /// Most of its blocks belong to an older replica on its disk, and would exist twice.
    DEPENDENT
  }

  TierMigrator(EventLoop loop, Datanode.Settings settings, Context context) {
    this.loop = loop;
    this.geometry = settings.geometry();
    this.retryDelay = settings.timings().heartbeat().multipliedBy(RETRY_HEARTBEATS);
    this.context = context;
  }

  /// Begins the next move, unless one is under way.
  void step() {
    if (moving) {
      return;
    }
    var movable = context.table.present().stream().filter(this::isMovable).toList();
    var forPromotion = placePinned(movable).or(() -> placeHottest(movable));
    context.placement.setPromotionPending(forPromotion.isPresent());
    relieveCrowdedDisk(movable).or(() -> forPromotion).ifPresent(this::begin);
  }

  /// The bytes copied to the performance tier since the start.
  long promotedBytes() {
    return promotedBytes;
  }

  /// The bytes copied to the capacity tier since the start.
  long demotedBytes() {
    return demotedBytes;
  }

  private boolean isMovable(LocalReplica replica) {
    return replica.header().state() == ReplicaState.COMPLETE && !failed.contains(replica);
  }

  private Optional<Move> relieveCrowdedDisk(List<LocalReplica> movable) {
    for (var disk : context.placement.fastDisks()) {
      if (context.placement.space(disk).shouldDemote(crowded.contains(disk))) {
        crowded.add(disk);
      } else {
        crowded.remove(disk);
      }
    }
    return crowded.isEmpty()
        ? Optional.empty()
        : demoteFirst(movable, replica -> crowded.contains(replica.disk()));
  }

  private Optional<Move> placePinned(List<LocalReplica> movable) {
    return movable.stream()
        .filter(replica -> replica.header().pinned() && !replica.disk().isPerformance())
        .findFirst()
        .flatMap(pinned ->
            moveTo(pinned, AsyncDisk::isPerformance).or(() -> demoteFirst(movable, _ -> true)));
  }

  /// Only the hottest replica may take free space, or one that was just demoted for it would
  /// return.
  private Optional<Move> placeHottest(List<LocalReplica> movable) {
    long now = loop.nanos();
    return movable.stream()
        .filter(replica -> !replica.disk().isPerformance() && !replica.header().pinned())
        .filter(replica -> replica.heat.isHot(now) && replica.mappedBlocks > 0)
        .max(Comparator.comparingDouble(replica -> replica.heat.shortTerm(now)))
        .filter(this::couldBePromoted)
        .flatMap(hot ->
            moveTo(hot, disk -> disk.isPerformance() && admits(disk, bytesNeeded(hot)))
                .or(() ->
                    demoteFirst(
                        movable,
                        other ->
                            hot.heat.displaces(other.heat, now)
                                && demotionClass(other) != DemotionClass.DEPENDENT)));
  }

  /// A promotion duplicates shared blocks, so it must not take a datanode's last free space.
  private boolean couldBePromoted(LocalReplica replica) {
    return moveTo(replica, disk -> !disk.isPerformance()).isPresent()
        && context.placement.fastDisks().stream()
            .anyMatch(disk ->
                context
                    .placement
                    .space(disk)
                    .withoutThinData()
                    .admitsPromotion(bytesNeeded(replica)));
  }

  private boolean admits(AsyncDisk disk, long bytes) {
    return context.placement.space(disk).admitsPromotion(bytes);
  }

  private long bytesNeeded(LocalReplica replica) {
    return (long) replica.mappedBlocks * geometry.blockBytes();
  }

  private Optional<Move> demoteFirst(List<LocalReplica> movable, Predicate<LocalReplica> eligible) {
    long now = loop.nanos();
    return movable.stream()
        .filter(replica -> replica.disk().isPerformance() && !replica.header().pinned())
        .filter(replica -> bytesNeeded(replica) > 0 && eligible.test(replica))
        .min(
            Comparator.comparing(this::demotionClass)
                .thenComparingDouble(replica -> replica.heat.longTerm(now)))
        .flatMap(replica -> moveTo(replica, disk -> !disk.isPerformance()));
  }

  private DemotionClass demotionClass(LocalReplica replica) {
    if (2 * replica.heldBlocks < replica.mappedBlocks) {
      return DemotionClass.DEPENDENT;
    } else if (replica.heat.wasHot(loop.nanos())) {
      return DemotionClass.ONCE_HOT;
    }
    return 2 * replica.sharedBlocks > replica.heldBlocks
        ? DemotionClass.COLD_AND_SHARED
        : DemotionClass.COLD;
  }

  private Optional<Move> moveTo(LocalReplica replica, Predicate<AsyncDisk> eligible) {
    return context
        .placement
        .forTiering(eligible, replica.header())
        .map(to -> new Move(replica, replica.disk(), to));
  }

  /// The next move is chosen only after a recount, because this one changes what is shared.
  private void begin(Move move) {
    moving = true;
    if (move.from.isPerformance()) {
      context.throttle.onDemotionStarted(move.from);
    }
    var moved =
        ClusterFutures.recover(
            context.mover.moveOnline(
                move.replica, move.to, () -> isStillUseful(move), step -> pace(move, step)),
            cause -> onFailure(move.replica, cause));
    loop.onComplete(
        moved.thenCompose(_ -> {
          context.throttle.onDemotionEnded();
          if (move.from.isPerformance() && move.replica.disk().equals(move.to)) {
            move.replica.heat = new ReplicaHeat(); // so that each promotion is earned again
          }
          return context.counts.refresh();
        }),
        _ -> {
          moving = false;
          if (!failed.contains(move.replica)) { // else the cause may hit the next one too
            loop.execute(this::step);
          }
        },
        loop::fatal);
  }

  /// A promotion gives way to a demotion that writers would soon wait for.
  private boolean isStillUseful(Move move) {
    boolean pinned = move.replica.header().pinned();
    return move.from.isPerformance()
        ? !pinned
        : pinned || !context.placement.space(move.to).shouldDemote(false);
  }

  /// A move yields to clients unless they are waiting for it.
  private CompletableFuture<Ack> pace(Move move, ClusterFutures.AsyncSupplier<Integer> step) {
    ClusterFutures.AsyncSupplier<Ack> counted =
        () ->
            step.begin()
                .thenApply(blocks -> {
                  onCopied(move, blocks);
                  return Ack.OK;
                });
    return context.throttle.limits(move.from)
        ? context.background.runUrgently(this, 1, counted)
        : context.background.run(this, counted);
  }

  private void onCopied(Move move, int blocks) {
    long bytes = (long) blocks * geometry.blockBytes();
    if (move.from.isPerformance()) {
      demotedBytes += bytes;
      context.throttle.onDemoted(blocks);
    } else {
      promotedBytes += bytes;
    }
  }

  private CompletableFuture<Ack> onFailure(LocalReplica replica, ClusterException cause) {
    failed.add(replica);
    loop.schedule(retryDelay, () -> failed.remove(replica));
    if (cause.code() == Code.DAMAGED) {
      context.scrubber.verifyRange(replica, 0, geometry.extentBytes());
    }
    return cause.code() == Code.STALE || cause.code() == Code.UNREACHABLE
        ? ClusterFutures.done() // it was overtaken, or the datanode is stopping
        : ReplicaMover.logMoveFailure(replica, cause);
  }
}
