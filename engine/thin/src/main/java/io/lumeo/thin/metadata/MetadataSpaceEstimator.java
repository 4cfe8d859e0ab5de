package io.lumeo.thin.metadata;

import io.lumeo.persistentdata.BTreeCostModel;
import io.lumeo.persistentdata.DiskSpaceMap;
import io.lumeo.persistentdata.TransactionManager;

/// Estimates how many metadata blocks must be free so that neither an update nor its commit runs
/// out midway.
///
/// Each estimate is the worst case: every node on the path is shared and must be copied, every copy
/// increments all its targets, each of those counts is in a different leaf of an overflow tree, and
/// every node is split or merged. It includes the cost of sealing the running transaction, so as
/// long as each update is checked first, there is always space to seal.
///
/// See `docs/design/metadata-space.md` for the derivation.
final class MetadataSpaceEstimator {
  private static final BTreeCostModel MAPPINGS = BTreeCostModel.ofValues(Long.BYTES);
  private static final BTreeCostModel ROOTS = BTreeCostModel.ofValues(Long.BYTES);
  private static final BTreeCostModel DETAILS = BTreeCostModel.ofValues(DeviceDetailsLayout.BYTES);

  private final TransactionManager transaction;
  private final DiskSpaceMap dataMap;
  private final long devices;
  private final long changedDevices;

  /// Whether devices may share mapping tree nodes.
  private final boolean shared;

  private final boolean hasMetadataSnapshot;

  /// @param devices the number of devices
  /// @param changedDevices the number modified by the running transaction
  /// @param hasMetadataSnapshot whether a metadata snapshot shares the top-level and details trees
  MetadataSpaceEstimator(
      TransactionManager transaction,
      DiskSpaceMap dataMap,
      long devices,
      long changedDevices,
      boolean hasMetadataSnapshot) {
    this.transaction = transaction;
    this.dataMap = dataMap;
    this.devices = devices;
    this.changedDevices = changedDevices;
    this.shared = transaction.sharedBlockCount() > 0;
    this.hasMetadataSnapshot = hasMetadataSnapshot;
  }

  /// The cost of provisioning or unsharing one virtual block.
  long toMap() {
    long mapped = maxMappedBlocks();
    var cost = new Cost();
    cost.deviceNodes = ROOTS.toReplace(devices, 1);
    cost.nodes = MAPPINGS.toAdd(mapped, mapped + 1, 1, 1);
    cost.dataIncrements = 1;
    cost.dataDecrements = 1;
    if (shared) {
      cost.copyShared(MAPPINGS.levels(mapped), 1);
    }
    return cost.blocks(1);
  }

  /// The cost of adding `added` devices, empty or as snapshots of `origins` origins, in one
  /// transaction.
  long toAddDevices(long added, long origins) {
    long emptyRoot = 1;
    var cost = new Cost();
    cost.deviceNodes =
        ROOTS.toAdd(devices, devices + added, added, added + origins)
            + DETAILS.toAdd(devices, devices + added, added, added);
    cost.nodes = emptyRoot;
    cost.metadataIncrements = added;
    return cost.blocks(added + origins);
  }

  /// The cost of unmapping up to `blocks` virtual blocks of a device.
  long toFree(long blocks) {
    return toFree(blocks, shared);
  }

  private long toFree(long blocks, boolean shared) {
    long mapped = maxMappedBlocks();
    long levels = MAPPINGS.levels(mapped);
    // A range is removed in passes: entire subtrees from the top down, then the edges. Each pass
    // copies a path and the siblings to merge with.
    long passes = Math.min(blocks, 2 * levels);
    long copies = passes * (2 * levels - 1);
    var cost = new Cost();
    cost.deviceNodes = ROOTS.toReplace(devices, 1);
    cost.nodes = copies;
    cost.metadataDecrements = MAPPINGS.nodes(Math.min(blocks, mapped));
    cost.dataDecrements = Math.min(blocks, dataMap.allocatedCount());
    if (shared) {
      cost.copyShared(copies, 2 * passes);
    }
    return cost.blocks(1);
  }

  /// The cost of deleting a device with `mapped` blocks. Its mapping tree is not copied.
  long toDelete(long mapped) {
    var cost = new Cost();
    cost.deviceNodes = ROOTS.toRemove(devices, 1) + DETAILS.toRemove(devices, 1);
    cost.metadataDecrements = Math.min(MAPPINGS.nodes(mapped), transaction.blockCount());
    cost.dataDecrements = Math.min(mapped, dataMap.allocatedCount());
    return cost.blocks(0);
  }

  /// The cost of the smallest step that frees space: unmapping one block, or deleting a device that
  /// maps at most one. Assumes shared nodes, because the caller may be creating the first snapshot.
  long toFreeMinimum() {
    return Math.max(toFree(1, true), toDelete(1));
  }

  /// The cost of releasing the metadata snapshot, which may hold the last reference to any data
  /// block.
  long toReleaseMetadataSnapshot() {
    var cost = new Cost();
    cost.metadataDecrements = transaction.blockCount();
    cost.dataDecrements = dataMap.allocatedCount();
    return cost.blocks(0);
  }

  /// The cost of extending the data device to `blocks`.
  long toExtendData(long blocks) {
    var cost = new Cost();
    cost.nodes = dataMap.blocksToExtend(blocks) + dataMap.blocksToCommit(blocks);
    return cost.blocks(0);
  }

  /// An upper bound on one device's mapped blocks for sizing its tree, limited by the leaves that
  /// fit in the metadata.
  private long maxMappedBlocks() {
    return Math.min(dataMap.allocatedCount(), MAPPINGS.minEntries(transaction.blockCount()));
  }

  /// The cost of an update, by category.
  private final class Cost {
    /// Nodes copied or created: in the top-level and details trees, and in all others.
    long deviceNodes;

    long nodes;

    /// Reference count updates of metadata blocks and data blocks.
    long metadataIncrements;

    long metadataDecrements;
    long dataIncrements;
    long dataDecrements;

    /// Adds the cost of copying shared mapping tree nodes, of which `leaves` are leaves.
    void copyShared(long copies, long leaves) {
      metadataIncrements += copies * BTreeCostModel.MAX_CHILDREN;
      metadataDecrements += copies;
      dataIncrements += leaves * BTreeCostModel.MAX_CHILDREN;
    }

    /// Returns the total, including sealing the transaction with `changed` more modified devices.
    long blocks(long changed) {
      long details = DETAILS.toReplace(devices, changedDevices + changed);
      long heldCopies = hasMetadataSnapshot ? deviceNodes + details : 0;
      return deviceNodes
          + details
          + nodes
          + transaction.blocksToUpdateCounts(
              metadataIncrements + heldCopies * BTreeCostModel.MAX_CHILDREN,
              metadataDecrements + heldCopies)
          + dataMap.blocksToUpdateCounts(dataIncrements, dataDecrements)
          + dataMap.blocksToCommit(dataMap.blockCount())
          + transaction.blocksToSeal();
    }
  }
}
