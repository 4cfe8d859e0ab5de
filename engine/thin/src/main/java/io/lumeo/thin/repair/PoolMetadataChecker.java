package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.BTree;
import io.lumeo.persistentdata.BTreeNodeReader;
import io.lumeo.persistentdata.BTreeNodeView;
import io.lumeo.persistentdata.BTreeNodeVisitor;
import io.lumeo.persistentdata.BTreeValueType;
import io.lumeo.persistentdata.MetadataBlockKind;
import io.lumeo.persistentdata.ReferenceCounts;
import io.lumeo.persistentdata.SpaceMapChecker;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.problem.ProblemDescribingException;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.DeviceDetailsLayout;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import io.lumeo.thin.repair.MappingTreeNode.NodeBounds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Checks a pool's on-disk metadata. It verifies that every node is intact and correctly placed,
/// that each metadata block's count equals the pointers to it, that each data block's count equals
/// the leaves that map it, and that the device details match the mappings.
///
/// The check continues after damage: an unreadable node is one problem, and only its subtree is
/// skipped. It finds the trees from the superblock, so the space maps may be damaged too. A shared
/// node is visited once, and its mapping count is cached.
///
/// In addition to the checks of `thin_check`, it reports conditions that would mislead the next
/// writer: an unknown version or features, invalid sizes, wrong space map totals and mapping times
/// in the future.
final class PoolMetadataChecker {
  private static final long CACHE_BYTES = 64L << 20;
  private static final int MAX_PROBLEMS = 100;

  /// Markers in [#mappedUnder] for unvisited nodes and for partly unreadable subtrees.
  private static final long UNVISITED = -1;

  private static final long UNKNOWN = -2;

  private final BlockDevice device;
  private final PoolProgressMonitor progress;
  private final List<String> problems = new ArrayList<>();
  private long suppressedProblems;

  private ReferenceCounts metadataPointers = new ReferenceCounts(0);
  private ReferenceCounts dataPointers = new ReferenceCounts(0);

  /// Nodes of the top-level and details trees whose child references have been counted.
  private final BitSet entered = new BitSet();

  /// How many mappings lie under each node of a mapping tree.
  private long[] mappedUnder = {};

  /// Whether every node was readable, so that all references were seen.
  private boolean scanComplete = true;

  private long metadataBlocks;
  private long dataBlocks;
  private int time;
  private long visited;
  private long toVisit;

  PoolMetadataChecker(BlockDevice device, PoolProgressMonitor progress) {
    this.device = device;
    this.progress = progress;
  }

  /// Runs the check. Throws only if the device is unreadable or the check is canceled.
  PoolMetadataCheckReport run() throws IOException {
    Superblock superblock;
    try {
      superblock = PoolMetadata.readSuperblock(device, true);
      metadataBlocks = metadataBlocks(superblock.metadataMap().blockCount());
      dataBlocks = dataBlocks(superblock.dataMap().blockCount());
    } catch (StorageException.Damaged | StorageException.Unsupported e) {
      addProblem(String.valueOf(e.getMessage()));
      return new PoolMetadataCheckReport(problems, false, 0, 0, 0, 0);
    }
    if ((superblock.flags() & ~Superblock.NEEDS_CHECK) != 0) {
      addProblem("the superblock has unknown flags 0x%x".formatted(superblock.flags()));
    }
    time = superblock.snapshotTime();
    var transaction =
        TransactionManager.openWithoutSpaceMap(
            device, metadataBlocks, Math.min(CACHE_BYTES, 2 * device.sizeBytes()));
    metadataPointers = new ReferenceCounts(metadataBlocks);
    dataPointers = new ReferenceCounts(dataBlocks);
    mappedUnder = new long[(int) metadataBlocks];
    Arrays.fill(mappedUnder, UNVISITED);

    addReference(0);
    var metadataCounts =
        SpaceMapChecker.ofMetadata(transaction, superblock.metadataMap(), new SpaceMapListener());
    var dataCounts =
        SpaceMapChecker.ofData(transaction, superblock.dataMap(), new SpaceMapListener());
    toVisit = metadataCounts.allocatedCount();
    int devices = checkTrees(transaction, superblock, "");
    checkHeldRoot(transaction, superblock.heldRoot());
    metadataCounts.compare(metadataPointers, scanComplete);
    dataCounts.compare(dataPointers, scanComplete);
    progress.update(toVisit, toVisit);
    if (suppressedProblems > 0) {
      problems.add("and %d more problems".formatted(suppressedProblems));
    }
    return new PoolMetadataCheckReport(
        problems,
        superblock.needsCheck(),
        metadataCounts.allocatedCount(),
        dataCounts.allocatedCount(),
        devices,
        metadataCounts.staleHints() + dataCounts.staleHints());
  }

  /// Returns the number of metadata blocks to check. An implausible size in the space map is
  /// ignored, because the trees can be found without it.
  private long metadataBlocks(long claimed) throws StorageException {
    long blocks = PoolMetadata.usableBlocks(device);
    if (claimed < 1 || claimed > TransactionManager.MAX_BLOCKS) {
      addProblem(
          "the metadata space map has an invalid size of %d blocks: must be between 1 and %d"
              .formatted(claimed, TransactionManager.MAX_BLOCKS));
      return blocks;
    }
    if (claimed > blocks) {
      throw new StorageException.Damaged(
          "the metadata device is truncated: it has %d blocks but the pool needs %d"
              .formatted(blocks, claimed));
    }
    return claimed;
  }

  private long dataBlocks(long claimed) throws StorageException {
    if (claimed < 0 || Math.ceilDiv(claimed, SpaceMapChecker.BLOCKS_PER_BITMAP) > metadataBlocks) {
      throw new StorageException.Damaged(
          "the data space map claims %d blocks, more than %d metadata blocks can track"
              .formatted(claimed, metadataBlocks));
    }
    return claimed;
  }

  private void addReference(long block) {
    if (block < 0 || block >= metadataBlocks) {
      addProblem(
          "reference to metadata block %d is out of range: there are only %d blocks"
              .formatted(block, metadataBlocks));
    } else {
      metadataPointers.increment(block, block + 1);
    }
  }

  private void addProblem(String problem) {
    if (problems.size() < MAX_PROBLEMS) {
      problems.add(problem);
    } else {
      suppressedProblems++;
    }
  }

  /// Reports damage without its remedy, which would be to run this check.
  private void reportDamage(IOException cause) {
    scanComplete = false;
    var detail = ProblemDescribingException.problemOf(cause).detail();
    addProblem(detail + "; its subtree was skipped");
  }

  private final class SpaceMapListener implements SpaceMapChecker.Listener {
    @Override
    public void onReference(long block) {
      addReference(block);
    }

    @Override
    public void onProblem(String problem) {
      PoolMetadataChecker.this.addProblem(problem);
    }
  }

  private void checkHeldRoot(TransactionManager transaction, long held) throws IOException {
    if (held == 0) {
      return;
    }
    addReference(held);
    try {
      var superblock =
          Superblock.read(transaction.read(held, MetadataBlockKind.SUPERBLOCK), held, false);
      checkTrees(transaction, superblock, "metadata snapshot: ");
    } catch (StorageException.Damaged | StorageException.Unsupported e) {
      scanComplete = false;
      addProblem("metadata snapshot: " + e.getMessage());
    }
  }

  /// Checks the trees below one superblock. Returns the number of devices.
  private int checkTrees(TransactionManager transaction, Superblock superblock, String prefix)
      throws IOException {
    var details = new TreeMap<Long, Long>();
    addReference(superblock.detailsRoot());
    new BTree(transaction, BTreeValueType.plain(DeviceDetailsLayout.BYTES))
        .walk(superblock.detailsRoot(), new DetailsReader(details));
    var roots = new TreeMap<Long, Long>();
    addReference(superblock.mappingRoot());
    new BTree(transaction, BTreeValueType.plain(Long.BYTES))
        .walk(superblock.mappingRoot(), new RootsReader(roots));
    var reader = new MappingTreeReader(device, metadataBlocks);
    for (var root : roots.entrySet()) {
      long mapped = countMappings(reader, root.getValue(), NodeBounds.ROOT, null);
      compareDevice(root.getKey(), mapped, details, prefix);
    }
    for (var id : details.keySet()) {
      if (!roots.containsKey(id) && scanComplete) {
        addProblem("%sthin device %d has details but no mappings".formatted(prefix, id));
      }
    }
    return roots.size();
  }

  private void compareDevice(long id, long mapped, Map<Long, Long> details, String prefix) {
    var recorded = details.get(id);
    if (id > ThinDeviceId.MAX) {
      addProblem("%sthin device %d has an id of more than 24 bits".formatted(prefix, id));
    }
    if (recorded == null) {
      if (scanComplete) {
        addProblem("%sthin device %d has mappings but no details".formatted(prefix, id));
      }
    } else if (mapped != UNKNOWN && recorded != mapped) {
      addProblem(
          "%sthin device %d maps %d blocks, but the device list records %d"
              .formatted(prefix, id, mapped, recorded));
    }
  }

  /// Reads all entries of a tree whose nodes may be shared with the metadata snapshot, and thus
  /// visited twice.
  private abstract class TreeReader implements BTreeNodeVisitor {
    abstract void entry(BTreeNodeView leaf, int index, boolean firstTime);

    @Override
    public boolean visit(BTreeNodeView node, int depth) throws IOException {
      boolean firstTime = !entered.get((int) node.block());
      entered.set((int) node.block());
      if (firstTime) {
        reportProgress();
        if (depth > 0 && node.isUnderfull()) {
          reportUnderfull(node.block(), node.entryCount(), node.maxEntries());
        }
      }
      for (int i = 0; i < node.entryCount(); i++) {
        if (node.isLeaf()) {
          entry(node, i, firstTime);
        } else if (firstTime) {
          addReference(node.child(i));
        }
      }
      return true;
    }

    @Override
    public void onDamage(long block, long keyBegin, long keyEnd, IOException cause) {
      PoolMetadataChecker.this.reportDamage(cause);
    }
  }

  private final class DetailsReader extends TreeReader {
    private final Map<Long, Long> mappedBlocks;

    DetailsReader(Map<Long, Long> mappedBlocks) {
      this.mappedBlocks = mappedBlocks;
    }

    @Override
    void entry(BTreeNodeView leaf, int index, boolean firstTime) {
      var details = DeviceDetailsLayout.read(ID_UNKNOWN, leaf.segment(), leaf.valueOffset(index));
      mappedBlocks.put(leaf.key(index), details.mappedBlocks());
      int latest = Math.max(details.creationTime(), details.snapshotTime());
      if (firstTime && (latest > time || details.creationTime() < 0)) {
        addProblem(
            "thin device %d has time %d, but the pool's snapshot clock is %d"
                .formatted(leaf.key(index), latest, time));
      }
    }
  }

  /// A placeholder for [DeviceDetailsLayout], because the key may be too large for an id.
  private static final ThinDeviceId ID_UNKNOWN = new ThinDeviceId(0);

  private final class RootsReader extends TreeReader {
    private final Map<Long, Long> roots;

    RootsReader(Map<Long, Long> roots) {
      this.roots = roots;
    }

    @Override
    void entry(BTreeNodeView leaf, int index, boolean firstTime) {
      roots.put(leaf.key(index), leaf.longValue(index));
      if (firstTime) {
        addReference(leaf.longValue(index));
      }
    }
  }

  private void reportProgress() throws IOException {
    ThinPool.reportProgress(
        progress, visited++, Math.max(toVisit, visited), "checking the metadata");
  }

  private void reportUnderfull(long block, int entries, int maxEntries) {
    addProblem("node %d has only %d of %d entries".formatted(block, entries, maxEntries));
  }

  /// Returns the number of mappings under a node, or [#UNKNOWN]. On the first visit it also counts
  /// the subtree's references.
  private long countMappings(
      MappingTreeReader reader, long block, NodeBounds bounds, @Nullable MappingTreeNode readAhead)
      throws IOException {
    if (block <= 0 || block >= metadataBlocks) {
      scanComplete = false;
      return UNKNOWN;
    }
    if (mappedUnder[(int) block] != UNVISITED) {
      return mappedUnder[(int) block];
    }
    // Breaks cycles: a descendant that points back here finds this marker.
    mappedUnder[(int) block] = UNKNOWN;
    reportProgress();
    MappingTreeNode node;
    try {
      node = reader.read(block, bounds, readAhead);
    } catch (IOException e) {
      reportDamage(e);
      return UNKNOWN;
    }
    if (bounds.depth() > 0 && node.isUnderfull) {
      reportUnderfull(block, node.entryCount, BTreeNodeReader.MAX_ENTRIES);
    }
    long mapped = node.isLeaf ? countData(node) : mappedByChildren(reader, node, bounds);
    mappedUnder[(int) block] = mapped;
    return mapped;
  }

  private long mappedByChildren(MappingTreeReader reader, MappingTreeNode node, NodeBounds bounds)
      throws IOException {
    var children = reader.children(node, this::isUnvisited);
    long mapped = 0;
    for (int i = 0; i < children.length; i++) {
      addReference(node.values[i]);
      long below = countMappings(reader, node.values[i], bounds.child(node, i), children[i]);
      mapped = below == UNKNOWN || mapped == UNKNOWN ? UNKNOWN : mapped + below;
    }
    return mapped;
  }

  private boolean isUnvisited(long block) {
    return block > 0 && block < metadataBlocks && mappedUnder[(int) block] == UNVISITED;
  }

  /// Returns the number of mappings.
  private long countData(MappingTreeNode leaf) {
    for (int i = 0; i < leaf.values.length; i++) {
      long begin = BlockMapping.dataBlock(leaf.values[i]);
      long end = begin + leaf.lengths[i];
      if (end > dataBlocks) {
        long beyond = Math.max(begin, dataBlocks);
        addProblem(
            "virtual block %d is mapped to data block %d, but there are only %d data blocks"
                .formatted(leaf.keys[i] + beyond - begin, beyond, dataBlocks));
        end = beyond;
      }
      dataPointers.increment(begin, end);
      if (BlockMapping.time(leaf.values[i]) > time) {
        addProblem(
            "virtual block %d was mapped at time %d, but the pool's snapshot clock is %d"
                .formatted(leaf.keys[i], BlockMapping.time(leaf.values[i]), time));
      }
    }
    return leaf.entryCount;
  }
}
