package io.lumeo.cluster.metadata.tables;

import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.metadata.VolumeMetadata;
import io.lumeo.cluster.metadata.stripes.StripeTableEntry;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The mutable state of an [ExtentMetadata]. Once added to [ClusterMetadataTables], it may be
/// modified only through [ClusterMetadataTables#update].
public final class ExtentRow {
  public static final ExtentRow[] NONE = {};
  public static final long[] NO_REPLICAS = {};

  public final long pid;
  public final long origin;
  public final VolumeLineage lineage;

  public long generation;
  public long pendingGeneration;
  public long version;
  public long provisionIndex;
  public ExtentProvisioningType provisioning;
  public ExtentMetadata.Phase phase = ExtentMetadata.Phase.CLOSED;

  /// Whether the extent is thin because space could not be reserved during copy-on-write.
  public boolean debt;

  /// The replicas, each encoded as a [PackedReplicaState].
  public long[] replicas = NO_REPLICAS;

  /// Null only while the extent is closed and has no pending generation.
  public @Nullable ClusterVolumeRow writer;

  /// The nearest ancestor that still exists.
  public @Nullable ExtentRow parent;

  /// Ascending by pid.
  public ExtentRow[] children = NONE;

  public int refCount;
  private int thickRefCount;
  private int pinnedRefCount;
  private int twoReplicaRefCount;
  private int threeReplicaRefCount;

  public ExtentRow(
      long pid, long origin, VolumeLineage lineage, ExtentProvisioningType provisioning) {
    this.pid = pid;
    this.origin = origin;
    this.lineage = lineage;
    this.provisioning = provisioning;
  }

  public boolean isThin() {
    return provisioning == ExtentProvisioningType.THIN;
  }

  /// Returns the stripe of this fragment; null if the extent is not a fragment or is unreferenced.
  public @Nullable StripeTableEntry stripe() {
    return refCount > 0 ? lineage.stripe : null;
  }

  /// Whether it is closed and no generation is being prepared.
  public boolean isQuiescent() {
    return phase == ExtentMetadata.Phase.CLOSED && pendingGeneration == 0;
  }

  /// Returns the strongest provisioning that a referencing volume requires.
  public ExtentProvisioningType requiredProvisioning() {
    if (pinnedRefCount > 0) {
      return ExtentProvisioningType.PINNED;
    }
    return thickRefCount > 0 ? ExtentProvisioningType.THICK : ExtentProvisioningType.THIN;
  }

  /// Returns the provisioning that the extent will have after the next scan.
  public ExtentProvisioningType admittedProvisioning() {
    return debt ? ExtentProvisioningType.THIN : requiredProvisioning();
  }

  /// Returns the highest replica count that a referencing volume requires.
  public int targetReplicas() {
    if (refCount == 0) {
      return lineage.initialReplicas;
    }
    if (threeReplicaRefCount > 0) {
      return 3;
    }
    return twoReplicaRefCount > 0 ? 2 : 1;
  }

  /// Adds a volume's reference, or removes it if `sign` is negative.
  public void adjustRefCount(VolumeMetadata volume, int sign) {
    var required = volume.requiredProvisioning();
    refCount += sign;
    thickRefCount += required == ExtentProvisioningType.THICK ? sign : 0;
    pinnedRefCount += required == ExtentProvisioningType.PINNED ? sign : 0;
    twoReplicaRefCount += volume.options().replicas() == 2 ? sign : 0;
    threeReplicaRefCount += volume.options().replicas() == 3 ? sign : 0;
  }

  /// Returns the index of a datanode's replica in [#replicas], or -1.
  public int replicaIndex(DatanodeRow node) {
    for (int index = 0; index < replicas.length; index++) {
      if (PackedReplicaState.nodeIndex(replicas[index]) == node.index) {
        return index;
      }
    }
    return -1;
  }

  public boolean isCurrentOn(DatanodeRow node) {
    int index = replicaIndex(node);
    return index >= 0 && PackedReplicaState.hasFlag(replicas[index], PackedReplicaState.CURRENT);
  }

  public int currentReplicas() {
    int count = 0;
    for (long replica : replicas) {
      count += PackedReplicaState.hasFlag(replica, PackedReplicaState.CURRENT) ? 1 : 0;
    }
    return count;
  }

  /// Returns the total of held blocks over all replicas.
  public long heldBlocks() {
    long total = 0;
    for (long replica : replicas) {
      total += PackedReplicaState.heldBlocks(replica);
    }
    return total;
  }

  /// Returns the number of mapped blocks. An unreported child uses its parent's count, and a
  /// fragment counts in full even before it is written.
  public int mappedBlocks() {
    var stripe = stripe();
    int max = stripe == null ? 0 : stripe.rows();
    for (long replica : replicas) {
      max = Math.max(max, PackedReplicaState.mappedBlocks(replica));
    }
    return max;
  }

  /// Returns the number of blocks that an additional replica would hold.
  public int copyBlocks(boolean colocatedWithParent) {
    return colocatedWithParent
        ? Arrays.stream(replicas).mapToInt(PackedReplicaState::heldBlocks).max().orElse(0)
        : mappedBlocks();
  }

  /// Accounts a replica that is being copied at its expected size until it is reported.
  public void expectCopy(DatanodeRow node, boolean colocatedWithParent) {
    int index = replicaIndex(node);
    replicas[index] =
        PackedReplicaState.withBlockCounts(
            replicas[index], copyBlocks(colocatedWithParent), 0, mappedBlocks());
  }

  /// Initializes a new child, which maps its parent's blocks and holds none of its own.
  public void inheritMappings(ExtentRow ancestor) {
    for (int index = 0; index < replicas.length; index++) {
      replicas[index] =
          PackedReplicaState.withBlockCounts(replicas[index], 0, 0, ancestor.mappedBlocks());
    }
  }

  /// Assigns the extent to exactly these datanodes. Existing replicas keep their state.
  public void assignTo(List<DatanodeRow> nodes) {
    var next = new long[nodes.size()];
    for (int index = 0; index < next.length; index++) {
      var node = nodes.get(index);
      int old = replicaIndex(node);
      next[index] =
          old >= 0
              ? replicas[old]
              : PackedReplicaState.withFlags(
                  PackedReplicaState.of(node),
                  PackedReplicaState.PROVISION_PENDING,
                  provisionIndex > 0);
    }
    replicas = next;
  }

  public void setFlags(DatanodeRow node, long flags, boolean set) {
    int index = replicaIndex(node);
    replicas[index] = PackedReplicaState.withFlags(replicas[index], flags, set);
  }

  public void setFlagsOnAll(long flags, boolean set) {
    for (int index = 0; index < replicas.length; index++) {
      replicas[index] = PackedReplicaState.withFlags(replicas[index], flags, set);
    }
  }

  public void close() {
    phase = ExtentMetadata.Phase.CLOSED;
    pendingGeneration = 0;
    writer = null;
  }

  public void addChild(ExtentRow child) {
    int index = children.length;
    var next = Arrays.copyOf(children, index + 1);
    for (; index > 0 && next[index - 1].pid > child.pid; index--) {
      next[index] = next[index - 1];
    }
    next[index] = child;
    children = next;
    child.parent = this;
  }

  /// Removes the extent from its tree and attaches its children to its parent.
  void unlink() {
    var ancestor = parent;
    for (var child : children) {
      child.parent = ancestor;
    }
    if (ancestor != null) {
      ancestor.children =
          Stream.concat(Arrays.stream(ancestor.children), Arrays.stream(children))
              .filter(member -> member.pid != pid)
              .sorted(Comparator.comparingLong(member -> member.pid))
              .toArray(ExtentRow[]::new);
    }
  }

  @Override
  public String toString() {
    return "extent " + pid;
  }
}
