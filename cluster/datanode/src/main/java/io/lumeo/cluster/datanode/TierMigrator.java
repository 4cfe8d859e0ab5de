package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.status.PerformanceTierSpace;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;

/// Migrates replicas between tiers, one at a time. It promotes pinned replicas to the performance
/// tier and demotes the others to the capacity tier, coldest first.
final class TierMigrator {
  /// A replica is demoted after this time without writes, or immediately if the tier is nearly
  /// full.
  private static final Duration COLD_AFTER = Duration.ofMinutes(10);

  private final EventLoop loop;
  private final ExtentGeometry geometry;
  private final ReplicaTable table;
  private final DiskSelector placement;
  private final ReplicaMover mover;
  private final ReplicaScrubber scrubber;
  private boolean moving;
  private boolean fastDemotion;

  /// Whether a pinned replica does not fit in the performance tier. The tier need not be nearly
  /// full for that, because thick replicas reserve more space than they use.
  private boolean promotionBlocked;

  TierMigrator(
      EventLoop loop,
      ExtentGeometry geometry,
      ReplicaTable table,
      DiskSelector placement,
      ReplicaMover mover,
      ReplicaScrubber scrubber) {
    this.loop = loop;
    this.geometry = geometry;
    this.table = table;
    this.placement = placement;
    this.mover = mover;
    this.scrubber = scrubber;
  }

  /// Begins the next move, unless one is under way.
  void step() {
    var tier = placement.tier();
    if (tier == null || moving) {
      return;
    }
    fastDemotion = PerformanceTierSpace.of(tier).shouldDemoteFaster(fastDemotion);
    promotionBlocked =
        table.present().stream()
            .anyMatch(replica ->
                replica.header().pinned() && isCandidate(replica) && target(replica).isEmpty());
    table.present().stream()
        .filter(replica -> target(replica).isPresent())
        .min(Comparator.comparingLong(replica -> replica.touchedNanos))
        .ifPresent(this::move);
  }

  private Optional<AsyncDisk> target(LocalReplica replica) {
    boolean pinned = replica.header().pinned();
    return isCandidate(replica) && (pinned || shouldDemote(replica))
        ? placement.emptiest(
            disk -> disk.isPerformance() == pinned, replica.header(), geometry.extentBytes())
        : Optional.empty();
  }

  /// Whether a healthy replica is pinned outside the performance tier, or unpinned inside it.
  private static boolean isCandidate(LocalReplica replica) {
    return replica.isPresent()
        && replica.header().state() == ReplicaState.COMPLETE
        && replica.disk().isPerformance() != replica.header().pinned();
  }

  private boolean shouldDemote(LocalReplica replica) {
    if (promotionBlocked) {
      return replica.heldBlocks > 0 || !replica.header().thin();
    }
    boolean cold = loop.nanos() - replica.touchedNanos > COLD_AFTER.toNanos();
    return (cold || fastDemotion) && replica.heldBlocks > 0;
  }

  private void move(LocalReplica replica) {
    moving = true;
    var moved =
        replica.queue.submit(() ->
            target(replica)
                .map(to -> mover.move(replica, to, ReplicaMover.BlockSupplier.NONE))
                .orElseGet(FutureCombinators::done));
    loop.onComplete(
        moved,
        _ -> {
          moving = false;
          loop.execute(this::step);
        },
        cause -> {
          moving = false;
          var _ = ReplicaMover.logMoveFailure(replica, cause);
          if (cause.code() == Code.DAMAGED) {
            scrubber.verifyRange(replica, 0, geometry.extentBytes());
          }
        });
  }
}
