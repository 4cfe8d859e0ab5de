package io.lumeo.cluster.metadata.space;

import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.stripes.StripeLedger;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.PidSet;
import io.lumeo.cluster.metadata.tables.Place;
import io.lumeo.cluster.protocol.Geometry;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Indexes and totals over all extents. [#count] removes an extent before it changes and adds it
/// back afterwards, so commands need not know which indexes they affect.
public final class Ledger {
  public final PidSet open = new PidSet();
  public final PidSet recovering = new PidSet();

  /// The repair queues, indexed by the number of current replicas that are up.
  public final List<PidSet> toRepair =
      List.of(new PidSet(), new PidSet(), new PidSet(), new PidSet());

  /// Extents that the next scan will delete, or convert between thin and thick.
  final PidSet unsettled = new PidSet();

  /// Extents with debt, and never-opened extents that need placement. The scan handles them when
  /// space allows.
  final PidSet waiting = new PidSet();

  public final StripeLedger stripes = new StripeLedger(this);

  public int degraded;
  public int unavailable;

  /// The total cost of all extents after the next scan.
  long settledBytes;

  /// The total slot count of all volumes and snapshots.
  public long references;

  private final Geometry geometry;
  private final List<@Nullable NodeRow> nodes = new ArrayList<>();

  public Ledger(Geometry geometry) {
    this.geometry = geometry;
  }

  /// Returns the lowest unused datanode index.
  public int freeIndex() {
    int free = nodes.indexOf(null);
    return free < 0 ? nodes.size() : free;
  }

  public void setNode(int index, @Nullable NodeRow node) {
    while (nodes.size() <= index) {
      nodes.add(null);
    }
    nodes.set(index, node);
  }

  public NodeRow nodeOf(long place) {
    return Objects.requireNonNull(nodes.get(Place.node(place)), "replica refers to an unknown datanode");
  }

  /// Counts the current replicas whose datanodes are up.
  public int upReplicas(ExtentRow extent) {
    int count = 0;
    for (long place : extent.places) {
      count += Place.is(place, Place.CURRENT) && nodeOf(place).up ? 1 : 0;
    }
    return count;
  }

  /// Counts the replicas that need no replacement. For a never-opened extent, they need not be
  /// current.
  public int soundReplicas(ExtentRow extent) {
    int count = 0;
    for (long place : extent.places) {
      boolean complete = extent.generation == 0 || Place.is(place, Place.CURRENT);
      count += complete && nodeOf(place).keepsReplicas() ? 1 : 0;
    }
    return count;
  }

  public long costBytes(ExtentRow extent) {
    return costBytes(extent, extent.provisioning);
  }

  /// Whether a never-opened extent must be placed again.
  boolean lacksPlace(ExtentRow extent) {
    if (extent.generation > 0 || extent.pending > 0) {
      return false;
    }
    boolean thin = extent.wanted() == Provisioning.THIN;
    return soundReplicas(extent) < (thin ? extent.places.length : extent.lineage.replicas);
  }

  /// Adds an extent to the indexes and totals, or removes it if `sign` is negative.
  public void count(ExtentRow extent, int sign) {
    for (long place : extent.places) {
      countReplica(extent, place, sign);
    }
    countPhase(extent, sign);
    countHealth(extent, sign);
    references += (long) sign * extent.referrers;
    boolean garbage = extent.referrers == 0;
    settledBytes += garbage ? 0 : sign * costBytes(extent, extent.admitted());
    if (garbage
        || extent.admitted() != extent.provisioning
        || (extent.debt && extent.wanted() == Provisioning.THIN)) {
      unsettled.count(extent.pid, sign);
    }
  }

  /// The part of [#count] that depends on which datanodes are up and in service.
  public void countHealth(ExtentRow extent, int sign) {
    if (extent.lineage.stripe != null) {
      stripes.changed(extent.lineage.stripe);
      return;
    }
    if (extent.referrers == 0) {
      return;
    }
    if ((extent.debt && extent.wanted() != Provisioning.THIN) || lacksPlace(extent)) {
      waiting.count(extent.pid, sign);
    }
    if (extent.generation == 0) {
      return;
    }
    int up = upReplicas(extent);
    int wanted = extent.lineage.replicas;
    degraded += up < wanted ? sign : 0;
    unavailable += up == 0 ? sign : 0;
    if (extent.places.length != wanted || soundReplicas(extent) != wanted) {
      toRepair.get(Math.min(up, toRepair.size() - 1)).count(extent.pid, sign);
    }
    for (long place : extent.places) {
      var node = nodeOf(place);
      node.soleReplicas += Place.is(place, Place.CURRENT) && up == (node.up ? 1 : 0) ? sign : 0;
    }
  }

  /// Dumps the derived state for [io.lumeo.cluster.metadata.tables.Invariants].
  @Override
  public String toString() {
    return List.of(
            open,
            recovering,
            toRepair,
            unsettled,
            waiting,
            stripes,
            degraded,
            unavailable,
            settledBytes,
            references)
        .toString();
  }

  private void countReplica(ExtentRow extent, long place, int sign) {
    var node = nodeOf(place);
    node.space.count(extent, place, sign);
    node.located.count(extent.pid, sign);
    if (Place.is(place, Place.UNREPORTED)) {
      node.unreported.count(extent.pid, sign);
    }
    if (Place.is(place, Place.CURRENT)
        && Place.is(place, Place.DISOBEDIENT)
        && extent.referrers > 0) {
      node.disobedient.count(extent.pid, sign);
    }
  }

  private void countPhase(ExtentRow extent, int sign) {
    if (extent.writer != null) {
      extent.writer.active.count(extent.pid, sign);
    }
    switch (extent.phase) {
      case OPEN -> open.count(extent.pid, sign);
      case RECOVERING, LOST -> recovering.count(extent.pid, sign);
      case CLOSED -> {}
    }
  }

  private long costBytes(ExtentRow extent, Provisioning provisioning) {
    return provisioning == Provisioning.THIN
        ? extent.heldBlocks() * geometry.blockBytes()
        : extent.places.length * geometry.extentBytes();
  }
}
