package io.lumeo.thin.metadata;

import io.lumeo.persistentdata.DiskSpaceMap;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.persistentdata.TreeCost;

/// Estimates how many metadata blocks must be free so that neither an update nor its commit runs
/// out midway.
///
/// Each estimate is the worst case: every node on the path is shared and must be copied, every copy
/// increments all its targets, each of those counts is in a different leaf of an overflow tree, and
/// every node is split or merged. It includes the cost of sealing the running transaction, so as
/// long as each update is checked first, there is always space to seal.
///
/// See `docs/design/metadata-space.md` for the derivation.
final class MetadataRoom {
  private static final TreeCost MAPPINGS = TreeCost.ofValues(Long.BYTES);
  private static final TreeCost ROOTS = TreeCost.ofValues(Long.BYTES);
  private static final TreeCost DETAILS = TreeCost.ofValues(DetailsLayout.BYTES);

  private final TransactionManager transaction;
  private final DiskSpaceMap dataMap;
  private final long devices;
  private final long changedDevices;

  /// Whether devices may share mapping tree nodes.
  private final boolean shared;

  private final boolean held;

  /// @param devices the number of devices
  /// @param changedDevices the number modified by the running transaction
  /// @param held whether a metadata snapshot shares the top-level and details trees
  MetadataRoom(
      TransactionManager transaction,
      DiskSpaceMap dataMap,
      long devices,
      long changedDevices,
      boolean held) {
    this.transaction = transaction;
    this.dataMap = dataMap;
    this.devices = devices;
    this.changedDevices = changedDevices;
    this.shared = transaction.sharedBlockCount() > 0;
    this.held = held;
  }

  /// The cost of provisioning or unsharing one virtual block.
  long toMap() {
    long mapped = mostMapped();
    var need = new Need();
    need.deviceNodes = ROOTS.toReplace(devices, 1);
    need.nodes = MAPPINGS.toAdd(mapped, mapped + 1, 1, 1);
    need.dataUp = 1;
    need.dataDown = 1;
    if (shared) {
      need.copyShared(MAPPINGS.levels(mapped), 1);
    }
    return need.blocks(1);
  }

  /// The cost of adding `added` devices, empty or as snapshots of `origins` origins, in one
  /// transaction.
  long toAddDevices(long added, long origins) {
    long emptyRoot = 1;
    var need = new Need();
    need.deviceNodes =
        ROOTS.toAdd(devices, devices + added, added, added + origins)
            + DETAILS.toAdd(devices, devices + added, added, added);
    need.nodes = emptyRoot;
    need.pointersUp = added;
    return need.blocks(added + origins);
  }

  /// The cost of unmapping up to `blocks` virtual blocks of a device.
  long toFree(long blocks) {
    return toFree(blocks, shared);
  }

  private long toFree(long blocks, boolean shared) {
    long mapped = mostMapped();
    long levels = MAPPINGS.levels(mapped);
    // A range is removed in passes: entire subtrees from the top down, then the edges. Each pass
    // copies a path and the siblings to merge with.
    long passes = Math.min(blocks, 2 * levels);
    long copies = passes * (2 * levels - 1);
    var need = new Need();
    need.deviceNodes = ROOTS.toReplace(devices, 1);
    need.nodes = copies;
    need.pointersDown = MAPPINGS.nodes(Math.min(blocks, mapped));
    need.dataDown = Math.min(blocks, dataMap.allocatedCount());
    if (shared) {
      need.copyShared(copies, 2 * passes);
    }
    return need.blocks(1);
  }

  /// The cost of deleting a device with `mapped` blocks. Its mapping tree is not copied.
  long toDelete(long mapped) {
    var need = new Need();
    need.deviceNodes = ROOTS.toRemove(devices, 1) + DETAILS.toRemove(devices, 1);
    need.pointersDown = Math.min(MAPPINGS.nodes(mapped), transaction.blockCount());
    need.dataDown = Math.min(mapped, dataMap.allocatedCount());
    return need.blocks(0);
  }

  /// The cost of the smallest step that frees space: unmapping one block, or deleting a device that
  /// maps at most one. Assumes shared nodes, because the caller may be creating the first snapshot.
  long toFreeAnything() {
    return Math.max(toFree(1, true), toDelete(1));
  }

  /// The cost of releasing the metadata snapshot, which may hold the last reference to any data
  /// block.
  long toReleaseHeld() {
    var need = new Need();
    need.pointersDown = transaction.blockCount();
    need.dataDown = dataMap.allocatedCount();
    return need.blocks(0);
  }

  /// The cost of extending the data device to `blocks`.
  long toExtendData(long blocks) {
    var need = new Need();
    need.nodes = dataMap.blocksToExtend(blocks) + dataMap.blocksToCommit(blocks);
    return need.blocks(0);
  }

  /// An upper bound on one device's mapped blocks for sizing its tree, limited by the leaves that
  /// fit in the metadata.
  private long mostMapped() {
    return Math.min(dataMap.allocatedCount(), MAPPINGS.fewestEntries(transaction.blockCount()));
  }

  /// The cost of an update, by category.
  private final class Need {
    /// Nodes copied or created: in the top-level and details trees, and in all others.
    long deviceNodes;

    long nodes;

    /// Reference count updates of metadata blocks and data blocks.
    long pointersUp;

    long pointersDown;
    long dataUp;
    long dataDown;

    /// Adds the cost of copying shared mapping tree nodes, of which `leaves` are leaves.
    void copyShared(long copies, long leaves) {
      pointersUp += copies * TreeCost.MAX_CHILDREN;
      pointersDown += copies;
      dataUp += leaves * TreeCost.MAX_CHILDREN;
    }

    /// Returns the total, including sealing the transaction with `changed` more modified devices.
    long blocks(long changed) {
      long details = DETAILS.toReplace(devices, changedDevices + changed);
      long heldCopies = held ? deviceNodes + details : 0;
      return deviceNodes
          + details
          + nodes
          + transaction.blocksToCount(
              pointersUp + heldCopies * TreeCost.MAX_CHILDREN, pointersDown + heldCopies)
          + dataMap.blocksToCount(dataUp, dataDown)
          + dataMap.blocksToCommit(dataMap.blockCount())
          + transaction.blocksToSeal();
    }
  }
}
