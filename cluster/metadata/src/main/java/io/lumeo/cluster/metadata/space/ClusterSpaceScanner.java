package io.lumeo.cluster.metadata.space;

import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.metadata.placement.ReplicaPlacementPolicy;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.PackedReplicaState;
import io.lumeo.cluster.metadata.tables.VolumeLineage;
import java.util.List;
import java.util.Set;

/// Runs one step of the incremental space scan. A step visits only changed state, and is bounded so
/// that it blocks the masters for only milliseconds.
public final class ClusterSpaceScanner {
  private static final int EXTENTS_PER_STEP = 8192;
  private static final int SLOTS_PER_STEP = 131_072;

  private final ClusterMetadataTables tables;
  private final ExtentAccounting accounting;

  public ClusterSpaceScanner(ClusterMetadataTables tables) {
    this.tables = tables;
    accounting = tables.accounting;
  }

  public boolean isDue() {
    return !accounting.pendingScan.isEmpty()
        || !accounting.waitingForSpace.isEmpty()
        || !tables.staleLineages.isEmpty();
  }

  public void run() {
    tables.rows(accounting.pendingScan, 0, EXTENTS_PER_STEP).forEach(this::process);
    if (!accounting.pendingScan.isEmpty()) {
      tables.scanUnfinished = true;
      return;
    }
    boolean hasMoreWork = retryWaitingExtents();
    for (long slots = 0; slots < SLOTS_PER_STEP && !tables.staleLineages.isEmpty(); ) {
      slots += computeSizes(tables.staleLineages.removeFirst());
    }
    tables.scanUnfinished = hasMoreWork || !tables.staleLineages.isEmpty();
  }

  private void process(ExtentRow extent) {
    if (extent.refCount == 0) {
      tables.removeExtent(extent);

    } else {
      provision(extent);
    }
  }

  private void provision(ExtentRow extent) {
    tables.update(
        extent,
        () -> {
          extent.debt = false;
          if (extent.provisioning != extent.requiredProvisioning()) {
            extent.provisioning = extent.requiredProvisioning();
            extent.provisionIndex = tables.nextCommandIndex();
            extent.setFlagsOnAll(PackedReplicaState.PROVISION_PENDING, true);
            extent.setFlagsOnAll(PackedReplicaState.UNREPORTED, false);
            extent.setFlagsOnAll(
                PackedReplicaState.RELEASING, extent.isThin() && extent.generation > 0);
          }
        });
  }

  /// Returns true if it made progress and more extents remain.
  private boolean retryWaitingExtents() {
    var page = tables.rows(accounting.waitingForSpace, tables.scanCursor, EXTENTS_PER_STEP);
    int before = accounting.waitingForSpace.size();
    var placement = new ReplicaPlacementPolicy(tables);
    for (var extent : page) {
      if (accounting.needsPlacement(extent)) {
        var nodes =
            extent.requiredProvisioning() == ExtentProvisioningType.THIN
                ? List.<DatanodeRow>of()
                : placement.forRelocatedReservation(extent);
        if (!Set.copyOf(nodes).equals(Set.copyOf(tables.located(extent)))) {
          tables.updateVersioned(extent, () -> extent.assignTo(nodes));
        }
      }
      if (extent.debt && canRepayDebt(extent)) {
        provision(extent);
      }
    }
    boolean more = page.size() == EXTENTS_PER_STEP;
    tables.scanCursor = more ? page.getLast().pid : 0;
    return more && accounting.waitingForSpace.size() < before;
  }

  /// Debt is not repaid from the reserve, which the next copy-on-write may need.
  private boolean canRepayDebt(ExtentRow extent) {
    var geometry = tables.geometry;
    for (long replica : extent.replicas) {
      var space = accounting.nodeOf(replica).space;
      long heldBytes = (long) PackedReplicaState.heldBlocks(replica) * geometry.blockBytes();
      if (!space.hasCapacity(geometry.extentBytes() - heldBytes, false)
          || (extent.requiredProvisioning() == ExtentProvisioningType.PINNED
              && !space.hasPinCapacity(1))) {
        return false;
      }
    }
    return true;
  }

  /// Returns the number of slots visited.
  private long computeSizes(VolumeLineage lineage) {

    long slots = 0;
    for (var row : lineage.members.values()) {
      row.sharedBytes = 0;
      row.uniqueBytes = 0;
      long mappedBlocks = 0;
      for (var extent : row.slots) {
        if (extent.refCount > 1) {
          row.sharedBytes += accounting.costBytes(extent);
        } else {
          row.uniqueBytes += accounting.costBytes(extent);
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
