package io.lumeo.cluster.metadata.space;

import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.placement.Placement;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.Lineage;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Place;
import io.lumeo.cluster.metadata.tables.Tables;
import java.util.List;
import java.util.Set;

/// Runs one step of the incremental space scan. A step visits only changed state, and is bounded so
/// that it blocks the masters for only milliseconds.
public final class SpaceScan {
  private static final int EXTENTS_PER_STEP = 8192;
  private static final int SLOTS_PER_STEP = 131_072;

  private final Tables tables;
  private final Ledger ledger;

  public SpaceScan(Tables tables) {
    this.tables = tables;
    ledger = tables.ledger;
  }

  public boolean isDue() {
    return !ledger.unsettled.isEmpty()
        || !ledger.waiting.isEmpty()
        || !tables.staleLineages.isEmpty();
  }

  public void run() {
    tables.rows(ledger.unsettled, 0, EXTENTS_PER_STEP).forEach(this::settle);
    if (!ledger.unsettled.isEmpty()) {
      tables.scanUnfinished = true;
      return;
    }
    boolean mayHelpMore = helpWaiting();
    for (long slots = 0; slots < SLOTS_PER_STEP && !tables.staleLineages.isEmpty(); ) {
      slots += computeSizes(tables.staleLineages.removeFirst());
    }
    tables.scanUnfinished = mayHelpMore || !tables.staleLineages.isEmpty();
  }

  private void settle(ExtentRow extent) {
    if (extent.referrers == 0) {
      tables.forget(extent);

    } else {
      provision(extent);
    }
  }

  private void provision(ExtentRow extent) {
    tables.change(
        extent,
        () -> {
          extent.debt = false;
          if (extent.provisioning != extent.wanted()) {
            extent.provisioning = extent.wanted();
            extent.provisioned = tables.nextDecision();
            extent.flagAll(Place.DISOBEDIENT, true);
            extent.flagAll(Place.UNREPORTED, false);
            extent.flagAll(Place.RELEASING, extent.isThin() && extent.generation > 0);
          }
        });
  }

  /// Returns true if it made progress and more extents remain.
  private boolean helpWaiting() {
    var page = tables.rows(ledger.waiting, tables.scanCursor, EXTENTS_PER_STEP);
    int before = ledger.waiting.size();
    var placement = new Placement(tables);
    for (var extent : page) {
      if (ledger.lacksPlace(extent)) {
        var nodes =
            extent.wanted() == Provisioning.THIN
                ? List.<NodeRow>of()
                : placement.forStranded(extent);
        if (!Set.copyOf(nodes).equals(Set.copyOf(tables.located(extent)))) {
          tables.revise(extent, () -> extent.locate(nodes));
        }
      }
      if (extent.debt && canPay(extent)) {
        provision(extent);
      }
    }
    boolean more = page.size() == EXTENTS_PER_STEP;
    tables.scanCursor = more ? page.getLast().pid : 0;
    return more && ledger.waiting.size() < before;
  }

  /// Debt is not repaid from the reserve, which the next copy-on-write may need.
  private boolean canPay(ExtentRow extent) {
    var geometry = tables.geometry;
    for (long place : extent.places) {
      var space = ledger.nodeOf(place).space;
      long heldBytes = (long) Place.heldBlocks(place) * geometry.blockBytes();
      if (!space.hasRoom(geometry.extentBytes() - heldBytes, false)
          || (extent.wanted() == Provisioning.PINNED && !space.hasRoomToPin(1))) {
        return false;
      }
    }
    return true;
  }

  /// Returns the number of slots visited.
  private long computeSizes(Lineage lineage) {

    long slots = 0;
    for (var row : lineage.members.values()) {
      row.sharedBytes = 0;
      row.uniqueBytes = 0;
      long mappedBlocks = 0;
      for (var extent : row.slots) {
        if (extent.referrers > 1) {
          row.sharedBytes += ledger.costBytes(extent);
        } else {
          row.uniqueBytes += ledger.costBytes(extent);
        }
        mappedBlocks += extent.mappedBlocks();
      }
      row.mappedBytes =
          Math.min(mappedBlocks * tables.geometry.blockBytes(), row.volume.sizeBytes());
      slots += row.slots.length;
    }
    return slots;
  }
}
