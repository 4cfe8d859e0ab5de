package io.lumeo.cluster.metadata.space;

import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.metadata.stripes.StripeHealthIndex;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentIdSet;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.PackedReplicaState;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Indexes and totals over all extents. [#account] removes an extent before it changes and adds it
/// back afterwards, so commands need not know which indexes they affect.
public final class ExtentAccounting {
  public final ExtentIdSet open = new ExtentIdSet();
  public final ExtentIdSet recovering = new ExtentIdSet();

  /// The repair queues, indexed by the number of current replicas that are up.
  public final List<ExtentIdSet> toRepair =
      List.of(new ExtentIdSet(), new ExtentIdSet(), new ExtentIdSet(), new ExtentIdSet());

  /// Extents that the next scan will delete, or convert between thin and thick.
  final ExtentIdSet pendingScan = new ExtentIdSet();

  /// Extents with debt, and never-opened extents that need placement. The scan handles them when
  /// space allows.
  final ExtentIdSet waitingForSpace = new ExtentIdSet();

  public final StripeHealthIndex stripes = new StripeHealthIndex(this);

  public int degraded;
  public int unavailable;

  /// The total cost of all extents after the next scan.
  long projectedBytes;

  /// The total slot count of all volumes and snapshots.
  public long references;

  private final ExtentGeometry geometry;
  private final List<@Nullable DatanodeRow> nodes = new ArrayList<>();

  public ExtentAccounting(ExtentGeometry geometry) {
    this.geometry = geometry;
  }

  /// Returns the lowest unused datanode index.
  public int freeIndex() {
    int free = nodes.indexOf(null);
    return free < 0 ? nodes.size() : free;
  }

  public void setNode(int index, @Nullable DatanodeRow node) {
    while (nodes.size() <= index) {
      nodes.add(null);
    }
    nodes.set(index, node);
  }

  public DatanodeRow nodeOf(long replica) {
    return Objects.requireNonNull(
        nodes.get(PackedReplicaState.nodeIndex(replica)), "replica refers to an unknown datanode");
  }

  /// Counts the current replicas whose datanodes are up.
  public int upReplicas(ExtentRow extent) {
    int count = 0;
    for (long replica : extent.replicas) {
      count +=
          PackedReplicaState.hasFlag(replica, PackedReplicaState.CURRENT) && nodeOf(replica).up
              ? 1
              : 0;
    }
    return count;
  }

  /// Counts the replicas that need no replacement. For a never-opened extent, they need not be
  /// current.
  public int healthyReplicas(ExtentRow extent) {
    int count = 0;
    for (long replica : extent.replicas) {
      boolean complete =
          extent.generation == 0 || PackedReplicaState.hasFlag(replica, PackedReplicaState.CURRENT);
      count += complete && nodeOf(replica).keepsReplicas() ? 1 : 0;
    }
    return count;
  }

  public long costBytes(ExtentRow extent) {
    return costBytes(extent, extent.provisioning);
  }

  /// Whether a never-opened extent must be placed again.
  boolean needsPlacement(ExtentRow extent) {
    if (extent.generation > 0 || extent.pendingGeneration > 0) {
      return false;
    }
    boolean thin = extent.requiredProvisioning() == ExtentProvisioningType.THIN;
    return extent.replicas.length > extent.targetReplicas()
        || healthyReplicas(extent) < (thin ? extent.replicas.length : extent.targetReplicas());
  }

  /// Adds an extent to the indexes and totals, or removes it if `sign` is negative.
  public void account(ExtentRow extent, int sign) {
    for (long replica : extent.replicas) {
      accountReplica(extent, replica, sign);
    }
    accountPhase(extent, sign);
    accountHealth(extent, sign);
    references += (long) sign * extent.refCount;
    boolean garbage = extent.refCount == 0;
    projectedBytes += garbage ? 0 : sign * costBytes(extent, extent.admittedProvisioning());
    if (garbage
        || extent.admittedProvisioning() != extent.provisioning
        || (extent.debt && extent.requiredProvisioning() == ExtentProvisioningType.THIN)) {
      pendingScan.update(extent.pid, sign);
    }
  }

  /// The part of [#account] that depends on which datanodes are up and in service.
  public void accountHealth(ExtentRow extent, int sign) {
    if (extent.lineage.stripe != null) {
      stripes.markDirty(extent.lineage.stripe);
      return;
    }
    if (extent.refCount == 0) {
      return;
    }
    if ((extent.debt && extent.requiredProvisioning() != ExtentProvisioningType.THIN)
        || needsPlacement(extent)) {
      waitingForSpace.update(extent.pid, sign);
    }
    if (extent.generation == 0) {
      return;
    }
    int up = upReplicas(extent);
    int wanted = extent.targetReplicas();
    degraded += up < wanted ? sign : 0;
    unavailable += up == 0 ? sign : 0;
    if (extent.replicas.length != wanted || healthyReplicas(extent) != wanted) {
      toRepair.get(Math.min(up, toRepair.size() - 1)).update(extent.pid, sign);
    }
    for (long replica : extent.replicas) {
      var node = nodeOf(replica);
      node.soleReplicas +=
          PackedReplicaState.hasFlag(replica, PackedReplicaState.CURRENT) && up == (node.up ? 1 : 0)
              ? sign
              : 0;
    }
  }

  /// Dumps the derived state for
  /// [io.lumeo.cluster.metadata.tables.ClusterMetadataInvariantChecker].
  @Override
  public String toString() {
    return List.of(
            open,
            recovering,
            toRepair,
            pendingScan,
            waitingForSpace,
            stripes,
            degraded,
            unavailable,
            projectedBytes,
            references)
        .toString();
  }

  private void accountReplica(ExtentRow extent, long replica, int sign) {
    var node = nodeOf(replica);
    node.space.account(extent, replica, sign);
    node.located.update(extent.pid, sign);
    if (PackedReplicaState.hasFlag(replica, PackedReplicaState.UNREPORTED)) {
      node.unreported.update(extent.pid, sign);
    }
    if (PackedReplicaState.hasFlag(replica, PackedReplicaState.CURRENT)
        && PackedReplicaState.hasFlag(replica, PackedReplicaState.PROVISION_PENDING)
        && extent.refCount > 0) {
      node.provisionPending.update(extent.pid, sign);
    }
  }

  private void accountPhase(ExtentRow extent, int sign) {
    if (extent.writer != null) {
      extent.writer.active.update(extent.pid, sign);
    }
    switch (extent.phase) {
      case OPEN -> open.update(extent.pid, sign);
      case RECOVERING, LOST -> recovering.update(extent.pid, sign);
      case CLOSED -> {}
    }
  }

  private long costBytes(ExtentRow extent, ExtentProvisioningType provisioning) {
    return provisioning == ExtentProvisioningType.THIN
        ? extent.heldBlocks() * geometry.blockBytes()
        : extent.replicas.length * geometry.extentBytes();
  }
}
