package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.status.TierSpace;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;

/// Migrates replicas between tiers, one at a time. It promotes pinned replicas to the performance
/// tier and demotes the others to the capacity tier, coldest first.
final class Tiering {
  /// A replica is demoted after this time without writes, or immediately if the tier is nearly
  /// full.
  private static final Duration COLD = Duration.ofMinutes(10);

  private final EventLoop loop;
  private final Geometry geometry;
  private final ReplicaTable table;
  private final Placement placement;
  private final Mover mover;
  private final Scrubber scrubber;
  private boolean moving;
  private boolean hurried;

  Tiering(
      EventLoop loop,
      Geometry geometry,
      ReplicaTable table,
      Placement placement,
      Mover mover,
      Scrubber scrubber) {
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
    hurried = TierSpace.of(tier).sinksFaster(hurried);
    table.present().stream()
        .filter(replica -> target(replica).isPresent())
        .min(Comparator.comparingLong(replica -> replica.touchedNanos))
        .ifPresent(this::move);
  }

  private Optional<ActiveDisk> target(LocalReplica replica) {
    boolean pinned = replica.header().pinned();
    if (!replica.isPresent()
        || replica.header().state() != ReplicaState.COMPLETE
        || replica.disk().isPerformance() == pinned) {
      return Optional.empty();
    }
    boolean cold = loop.nanos() - replica.touchedNanos > COLD.toNanos();
    return pinned || ((cold || hurried) && replica.heldBlocks > 0)
        ? placement.emptiest(
            disk -> disk.isPerformance() == pinned, replica.header(), geometry.extentBytes())
        : Optional.empty();
  }

  private void move(LocalReplica replica) {
    moving = true;
    var moved =
        replica.turns.take(
            () -> target(replica).map(to -> mover.move(replica, to)).orElseGet(Steps::done));
    loop.when(
        moved,
        _ -> {
          moving = false;
          loop.execute(this::step);
        },
        why -> {
          moving = false;
          var _ = Mover.notMoved(replica, why);
          if (why.code() == Code.DAMAGED) {
            scrubber.suspect(replica, 0, geometry.extentBytes());
          }
        });
  }
}
