package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.BTree;
import io.lumeo.persistentdata.BlockKind;
import io.lumeo.persistentdata.NodeReader;
import io.lumeo.persistentdata.NodeView;
import io.lumeo.persistentdata.NodeVisitor;
import io.lumeo.persistentdata.ReferenceCounts;
import io.lumeo.persistentdata.StoredCounts;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.persistentdata.ValueType;
import io.lumeo.problem.ProblemSource;
import io.lumeo.thin.Pool;
import io.lumeo.thin.Progress;
import io.lumeo.thin.ThinId;
import io.lumeo.thin.metadata.DetailsLayout;
import io.lumeo.thin.metadata.Mapping;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import io.lumeo.thin.repair.MappingNode.Place;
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
final class MetadataCheck {
  private static final long CACHE_BYTES = 64L << 20;
  private static final int MAX_PROBLEMS = 100;

  /// Markers in [#mappedUnder] for unvisited nodes and for partly unreadable subtrees.
  private static final long NOT_ENTERED = -1;

  private static final long UNKNOWN = -2;

  private final BlockDevice device;
  private final Progress progress;
  private final List<String> problems = new ArrayList<>();
  private long suppressedProblems;

  private ReferenceCounts metadataPointers = new ReferenceCounts(0);
  private ReferenceCounts dataPointers = new ReferenceCounts(0);

  /// Nodes of the top-level and details trees whose child references have been counted.
  private final BitSet entered = new BitSet();

  /// How many mappings lie under each node of a mapping tree.
  private long[] mappedUnder = {};

  /// Whether every node was readable, so that all references were seen.
  private boolean sawEverything = true;

  private long metadataBlocks;
  private long dataBlocks;
  private int time;
  private long visited;
  private long toVisit;

  MetadataCheck(BlockDevice device, Progress progress) {
    this.device = device;
    this.progress = progress;
  }

  /// Runs the check. Throws only if the device is unreadable or the check is canceled.
  CheckReport run() throws IOException {
    Superblock superblock;
    try {
      superblock = PoolMetadata.readSuperblock(device, true);
      metadataBlocks = metadataBlocks(superblock.metadataMap().blockCount());
      dataBlocks = dataBlocks(superblock.dataMap().blockCount());
    } catch (StorageException.Damaged | StorageException.Unsupported e) {
      problem(String.valueOf(e.getMessage()));
      return new CheckReport(problems, false, 0, 0, 0, 0);
    }
    if ((superblock.flags() & ~Superblock.NEEDS_CHECK) != 0) {
      problem("the superblock has unknown flags 0x%x".formatted(superblock.flags()));
    }
    time = superblock.snapshotTime();
    var transaction =
        TransactionManager.openUncounted(
            device, metadataBlocks, Math.min(CACHE_BYTES, 2 * device.sizeBytes()));
    metadataPointers = new ReferenceCounts(metadataBlocks);
    dataPointers = new ReferenceCounts(dataBlocks);
    mappedUnder = new long[(int) metadataBlocks];
    Arrays.fill(mappedUnder, NOT_ENTERED);

    point(0);
    var metadataCounts =
        StoredCounts.ofMetadata(transaction, superblock.metadataMap(), new SpaceMapListener());
    var dataCounts = StoredCounts.ofData(transaction, superblock.dataMap(), new SpaceMapListener());
    toVisit = metadataCounts.allocatedCount();
    int devices = checkTrees(transaction, superblock, "");
    checkHeldRoot(transaction, superblock.heldRoot());
    metadataCounts.compare(metadataPointers, sawEverything);
    dataCounts.compare(dataPointers, sawEverything);
    progress.update(toVisit, toVisit);
    if (suppressedProblems > 0) {
      problems.add("and %d more problems".formatted(suppressedProblems));
    }
    return new CheckReport(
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
      problem(
          "the metadata space map has an invalid size of %d blocks: expected 1 to %d"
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
    if (claimed < 0 || Math.ceilDiv(claimed, StoredCounts.BLOCKS_PER_BITMAP) > metadataBlocks) {
      throw new StorageException.Damaged(
          "the data space map claims %d blocks, more than %d metadata blocks can track"
              .formatted(claimed, metadataBlocks));
    }
    return claimed;
  }

  private void point(long block) {
    if (block < 0 || block >= metadataBlocks) {
      problem(
          "reference to metadata block %d is out of range: there are only %d blocks"
              .formatted(block, metadataBlocks));
    } else {
      metadataPointers.increment(block, block + 1);
    }
  }

  private void problem(String problem) {
    if (problems.size() < MAX_PROBLEMS) {
      problems.add(problem);
    } else {
      suppressedProblems++;
    }
  }

  /// Reports damage without its remedy, which would be to run this check.
  private void damaged(IOException why) {
    sawEverything = false;
    var what = ProblemSource.problemOf(why).detail();
    problem(what + "; its subtree was skipped");
  }

  private final class SpaceMapListener implements StoredCounts.Listener {
    @Override
    public void pointer(long block) {
      point(block);
    }

    @Override
    public void problem(String problem) {
      MetadataCheck.this.problem(problem);
    }
  }

  private void checkHeldRoot(TransactionManager transaction, long held) throws IOException {
    if (held == 0) {
      return;
    }
    point(held);
    try {
      var superblock = Superblock.read(transaction.read(held, BlockKind.SUPERBLOCK), held, false);
      checkTrees(transaction, superblock, "metadata snapshot: ");
    } catch (StorageException.Damaged | StorageException.Unsupported e) {
      sawEverything = false;
      problem("metadata snapshot: " + e.getMessage());
    }
  }

  /// Checks the trees below one superblock. Returns the number of devices.
  private int checkTrees(TransactionManager transaction, Superblock superblock, String where)
      throws IOException {
    var details = new TreeMap<Long, Long>();
    point(superblock.detailsRoot());
    new BTree(transaction, ValueType.plain(DetailsLayout.BYTES))
        .walk(superblock.detailsRoot(), new DetailsReader(details));
    var roots = new TreeMap<Long, Long>();
    point(superblock.mappingRoot());
    new BTree(transaction, ValueType.plain(Long.BYTES))
        .walk(superblock.mappingRoot(), new RootsReader(roots));
    var reader = new MappingReader(device, metadataBlocks);
    for (var root : roots.entrySet()) {
      long mapped = mapped(reader, root.getValue(), Place.ROOT, null);
      compareDevice(root.getKey(), mapped, details, where);
    }
    for (var id : details.keySet()) {
      if (!roots.containsKey(id) && sawEverything) {
        problem("%sthin device %d has details but no mappings".formatted(where, id));
      }
    }
    return roots.size();
  }

  private void compareDevice(long id, long mapped, Map<Long, Long> details, String where) {
    var recorded = details.get(id);
    if (id > ThinId.MAX) {
      problem("%sthin device %d has an id of more than 24 bits".formatted(where, id));
    }
    if (recorded == null) {
      if (sawEverything) {
        problem("%sthin device %d has mappings but no details".formatted(where, id));
      }
    } else if (mapped != UNKNOWN && recorded != mapped) {
      problem(
          "%sthin device %d maps %d blocks, but its details record %d"
              .formatted(where, id, mapped, recorded));
    }
  }

  /// Reads all entries of a tree whose nodes may be shared with the metadata snapshot, and thus
  /// visited twice.
  private abstract class TreeReader implements NodeVisitor {
    abstract void entry(NodeView leaf, int index, boolean firstTime);

    @Override
    public boolean visit(NodeView node, int depth) throws IOException {
      boolean firstTime = !entered.get((int) node.block());
      entered.set((int) node.block());
      if (firstTime) {
        tick();
        if (depth > 0 && node.isUnderfull()) {
          underfull(node.block(), node.entryCount(), node.maxEntries());
        }
      }
      for (int i = 0; i < node.entryCount(); i++) {
        if (node.isLeaf()) {
          entry(node, i, firstTime);
        } else if (firstTime) {
          point(node.child(i));
        }
      }
      return true;
    }

    @Override
    public void damaged(long block, long keyBegin, long keyEnd, IOException why) {
      MetadataCheck.this.damaged(why);
    }
  }

  private final class DetailsReader extends TreeReader {
    private final Map<Long, Long> mappedBlocks;

    DetailsReader(Map<Long, Long> mappedBlocks) {
      this.mappedBlocks = mappedBlocks;
    }

    @Override
    void entry(NodeView leaf, int index, boolean firstTime) {
      var details = DetailsLayout.read(ID_UNKNOWN, leaf.segment(), leaf.valueOffset(index));
      mappedBlocks.put(leaf.key(index), details.mappedBlocks());
      int latest = Math.max(details.creationTime(), details.snapshotTime());
      if (firstTime && (latest > time || details.creationTime() < 0)) {
        problem(
            "thin device %d has time %d, but the pool's snapshot clock is %d"
                .formatted(leaf.key(index), latest, time));
      }
    }
  }

  /// A placeholder for [DetailsLayout], because the key may be too large for an id.
  private static final ThinId ID_UNKNOWN = new ThinId(0);

  private final class RootsReader extends TreeReader {
    private final Map<Long, Long> roots;

    RootsReader(Map<Long, Long> roots) {
      this.roots = roots;
    }

    @Override
    void entry(NodeView leaf, int index, boolean firstTime) {
      roots.put(leaf.key(index), leaf.longValue(index));
      if (firstTime) {
        point(leaf.longValue(index));
      }
    }
  }

  private void tick() throws IOException {
    Pool.stopIfAsked(progress, visited++, Math.max(toVisit, visited), "checking the metadata");
  }

  private void underfull(long block, int entries, int maxEntries) {
    problem("node %d has only %d of %d entries".formatted(block, entries, maxEntries));
  }

  /// Returns the number of mappings under a node, or [#UNKNOWN]. On the first visit it also counts
  /// the subtree's references.
  private long mapped(
      MappingReader reader, long block, Place place, @Nullable MappingNode readAhead)
      throws IOException {
    if (block <= 0 || block >= metadataBlocks) {
      sawEverything = false;
      return UNKNOWN;
    }
    if (mappedUnder[(int) block] != NOT_ENTERED) {
      return mappedUnder[(int) block];
    }
    // Breaks cycles: a descendant that points back here finds this marker.
    mappedUnder[(int) block] = UNKNOWN;
    tick();
    MappingNode node;
    try {
      node = reader.read(block, place, readAhead);
    } catch (IOException e) {
      damaged(e);
      return UNKNOWN;
    }
    if (place.depth() > 0 && node.isUnderfull) {
      underfull(block, node.entryCount, NodeReader.MAX_ENTRIES);
    }
    long mapped = node.isLeaf ? countData(node) : mappedByChildren(reader, node, place);
    mappedUnder[(int) block] = mapped;
    return mapped;
  }

  private long mappedByChildren(MappingReader reader, MappingNode node, Place place)
      throws IOException {
    var children = reader.children(node, this::isToBeEntered);
    long mapped = 0;
    for (int i = 0; i < children.length; i++) {
      point(node.values[i]);
      long below = mapped(reader, node.values[i], place.child(node, i), children[i]);
      mapped = below == UNKNOWN || mapped == UNKNOWN ? UNKNOWN : mapped + below;
    }
    return mapped;
  }

  private boolean isToBeEntered(long block) {
    return block > 0 && block < metadataBlocks && mappedUnder[(int) block] == NOT_ENTERED;
  }

  /// Returns the number of mappings.
  private long countData(MappingNode leaf) {
    for (int i = 0; i < leaf.values.length; i++) {
      long begin = Mapping.dataBlock(leaf.values[i]);
      long end = begin + leaf.lengths[i];
      if (end > dataBlocks) {
        long beyond = Math.max(begin, dataBlocks);
        problem(
            "virtual block %d is mapped to data block %d, but there are only %d data blocks"
                .formatted(leaf.keys[i] + beyond - begin, beyond, dataBlocks));
        end = beyond;
      }
      dataPointers.increment(begin, end);
      if (Mapping.time(leaf.values[i]) > time) {
        problem(
            "virtual block %d was mapped at time %d, but the pool's snapshot clock is %d"
                .formatted(leaf.keys[i], Mapping.time(leaf.values[i]), time));
      }
    }
    return leaf.entryCount;
  }
}
