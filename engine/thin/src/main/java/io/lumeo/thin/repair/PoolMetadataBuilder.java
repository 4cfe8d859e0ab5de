package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.persistentdata.BTree;
import io.lumeo.persistentdata.BTreeLoader;
import io.lumeo.persistentdata.BTreeValueType;
import io.lumeo.persistentdata.DiskSpaceMap;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.metadata.DeviceDetailsLayout;
import io.lumeo.thin.metadata.MappingValueType;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Collection;

/// Builds new pool metadata from devices and their mappings, and derives the space maps. The device
/// has no valid superblock until [#finish].
final class PoolMetadataBuilder {
  private static final long CACHE_BYTES = 32L << 20;

  /// Bounds the memory for nodes that are not written yet: 32 MiB.
  private static final int NODES_PER_WRITE = 8192;

  private final TransactionManager transaction;
  private final DiskSpaceMap dataMap;
  private final BTreeLoader loader;
  private final int dataBlockSectors;
  private final BTree topLevel;
  private long topLevelRoot;
  private long nodesWritten;

  PoolMetadataBuilder(BlockDevice device, int dataBlockSectors, long dataBlocks)
      throws IOException {
    this.dataBlockSectors = dataBlockSectors;
    transaction = TransactionManager.create(device, PoolMetadata.usableBlocks(device), CACHE_BYTES);
    dataMap = DiskSpaceMap.create(transaction, dataBlocks);
    loader = new BTreeLoader(transaction, new MappingValueType(dataMap));
    topLevel = new BTree(transaction, BTreeValueType.plain(Long.BYTES));
    topLevelRoot = topLevel.createEmpty();
  }

  /// Starts the mappings of a device, or a set of mappings that several devices will share.
  BTreeLoader.Level leaves() {
    return loader.leaves();
  }

  /// Appends a run of `length` mappings.
  void map(BTreeLoader.Level leaves, long virtualBlock, long mapping, long length)
      throws IOException {
    for (long i = 0; i < length; i++) {
      leaves.add(virtualBlock + i, mapping + i * MappingTreeNode.STEP);
      writeIfDue();
    }
  }

  /// Adds a device with the given mappings and returns their count.
  long addDevice(ThinDeviceId id, BTreeLoader.Level leaves) throws IOException {
    var nodes = leaves.finish();
    topLevelRoot = topLevel.insert(topLevelRoot, id.value(), loader.buildTree(nodes));
    writeIfDue();
    return nodes.stream().mapToLong(BTreeLoader.Node::entryCount).sum();
  }

  private void writeIfDue() throws IOException {
    if (loader.nodeCount() - nodesWritten >= NODES_PER_WRITE) {
      nodesWritten = loader.nodeCount();
      var sealed = transaction.seal();
      sealed.write(MemorySegment.ofArray(new byte[Superblock.BLOCK_BYTES]));
      sealed.complete();
    }
  }

  /// Commits the metadata.
  ///
  /// @param devices the details of exactly the added devices
  /// @param checksumStamp 0 unless the pool's checksums are known to describe its data
  void finish(
      Collection<ThinDeviceDetails> devices,
      int snapshotTime,
      long transactionId,
      long checksumStamp)
      throws IOException {
    loader.finish();
    var details = new BTree(transaction, BTreeValueType.plain(DeviceDetailsLayout.BYTES));
    long detailsRoot = details.createEmpty();
    for (var device : devices) {
      detailsRoot =
          details.insert(detailsRoot, device.id().value(), DeviceDetailsLayout.write(device));
    }
    var dataRoot = dataMap.commit();
    var sealed = transaction.seal();
    var block = MemorySegment.ofArray(new byte[Superblock.BLOCK_BYTES]);
    new Superblock(
            0,
            snapshotTime,
            transactionId,
            0,
            dataRoot,
            sealed.metadataRoot(),
            topLevelRoot,
            detailsRoot,
            dataBlockSectors,
            transaction.blockCount(),
            checksumStamp)
        .write(block);
    sealed.write(block);
  }
}
