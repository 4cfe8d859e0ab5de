package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.persistentdata.BTree;
import io.lumeo.persistentdata.BTreeLoader;
import io.lumeo.persistentdata.DiskSpaceMap;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.persistentdata.ValueType;
import io.lumeo.thin.DeviceDetails;
import io.lumeo.thin.ThinId;
import io.lumeo.thin.metadata.DetailsLayout;
import io.lumeo.thin.metadata.MappingValues;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Collection;

/// Writes new metadata from devices and their mappings; the space maps follow from these. Until
/// [#finish] the device holds no valid superblock.
final class MetadataBuilder {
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

  MetadataBuilder(BlockDevice device, int dataBlockSectors, long dataBlocks) throws IOException {
    this.dataBlockSectors = dataBlockSectors;
    transaction = TransactionManager.create(device, PoolMetadata.usableBlocks(device), CACHE_BYTES);
    dataMap = DiskSpaceMap.create(transaction, dataBlocks);
    loader = new BTreeLoader(transaction, new MappingValues(dataMap));
    topLevel = new BTree(transaction, ValueType.plain(Long.BYTES));
    topLevelRoot = topLevel.createEmpty();
  }

  /// Begins the mappings of a device, or some that several devices will have.
  BTreeLoader.Level leaves() {
    return loader.leaves();
  }

  /// Appends a run of `length` mappings.
  void map(BTreeLoader.Level leaves, long virtualBlock, long mapping, long length)
      throws IOException {
    for (long i = 0; i < length; i++) {
      leaves.add(virtualBlock + i, mapping + i * MappingNode.STEP);
      writeIfDue();
    }
  }

  /// Gives a device its mappings; returns how many they are.
  long addDevice(ThinId id, BTreeLoader.Level leaves) throws IOException {
    var nodes = leaves.finish();
    topLevelRoot = topLevel.insert(topLevelRoot, id.value(), loader.tree(nodes));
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

  /// Makes it all durable.
  ///
  /// @param devices the details of just those that were added
  void finish(Collection<DeviceDetails> devices, int snapshotTime, long transactionId)
      throws IOException {
    loader.finish();
    var details = new BTree(transaction, ValueType.plain(DetailsLayout.BYTES));
    long detailsRoot = details.createEmpty();
    for (var device : devices) {
      detailsRoot = details.insert(detailsRoot, device.id().value(), DetailsLayout.write(device));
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
            transaction.blockCount())
        .write(block);
    sealed.write(block);
  }
}
