package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.persistentdata.BTreeNodeReader;
import io.lumeo.persistentdata.BTreeNodeView;
import io.lumeo.persistentdata.MetadataBlockKind;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.PoolShutdownRecord;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.DeviceDetailsLayout;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.repair.MappingTreeNode.NodeBounds;
import io.lumeo.thin.repair.PoolMetadataRecoveryReport.RootCandidate;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Scans all metadata blocks for roots of the top-level tree and ranks them.
///
/// Every commit leaves a root behind until its block is reused, and nodes do not record their
/// commit. The ranking is therefore heuristic; docs/design/repair.md describes the criteria and
/// their limits.
final class MetadataRootFinder {
  private static final Comparator<RankedRoot> BEST_FIRST =
      Comparator.comparing(
              RankedRoot::candidate,
              Comparator.comparing(RootCandidate::noted)
                  .thenComparing(RootCandidate::inSuperblock)
                  .thenComparingLong(candidate -> -candidate.conflicts())
                  .thenComparingInt(RootCandidate::time))
          .thenComparingLong(found -> found.candidate().mappedBlocks() - found.mappedHoles())
          .thenComparingInt(found -> found.candidate().deviceCount())
          .thenComparingLong(found -> -found.mappedHoles())
          .thenComparingLong(RankedRoot::timeTotal)
          .thenComparingLong(found -> -found.candidate().damagedNodes())
          .thenComparingLong(found -> found.candidate().block())
          .reversed();

  /// A candidate with its tie-breakers.
  ///
  /// @param detailsRoot the root of a details tree with the same mapping counts; 0 if there is none
  /// @param timeTotal the total of all mapping times, which grows with each unshared block
  /// @param mappedHoles mappings to blocks that are holes in the data file
  record RankedRoot(RootCandidate candidate, long detailsRoot, long timeTotal, long mappedHoles) {}

  /// The known facts about the last commit.
  ///
  /// @param mappingRoot the root in the possibly damaged superblock
  /// @param shutdownRecord the shutdown record; null if there is no valid one
  /// @param details the commit's device details; null if they are incomplete
  /// @param named the devices in the catalog
  /// @param deleted tests whether a device missing from the catalog was deleted
  record CommitEvidence(
      long mappingRoot,
      @Nullable PoolShutdownRecord shutdownRecord,
      @Nullable Map<ThinDeviceId, ThinDeviceDetails> details,
      Set<ThinDeviceId> named,
      Predicate<ThinDeviceId> deleted) {}

  /// The statistics of a subtree.
  ///
  /// @param reused pointers to intact blocks that a later commit has reused for something else
  private record SubtreeSummary(
      long firstKey,
      long lastKey,
      long mapped,
      long holes,
      int time,
      long timeTotal,
      long damaged,
      long reused) {
    static final SubtreeSummary EMPTY = new SubtreeSummary(Long.MAX_VALUE, -1, 0, 0, 0, 0, 0, 0);
    static final SubtreeSummary DAMAGED = new SubtreeSummary(Long.MAX_VALUE, -1, 0, 0, 0, 0, 1, 0);
    static final SubtreeSummary REUSED = new SubtreeSummary(Long.MAX_VALUE, -1, 0, 0, 0, 0, 1, 1);

    SubtreeSummary plus(SubtreeSummary other) {
      return new SubtreeSummary(
          Math.min(firstKey, other.firstKey),
          Math.max(lastKey, other.lastKey),
          mapped + other.mapped,
          holes + other.holes,
          Math.max(time, other.time),
          timeTotal + other.timeTotal,
          damaged + other.damaged,
          reused + other.reused);
    }
  }

  /// @param timeTotal the total over its devices; of two trees with equal counts, the later has the
  ///   higher total
  private record DetailsTree(long root, long timeTotal) {}

  private final int blocks;
  private final BTreeNodeReader scanner;
  private final MappingTreeReader reader;
  private final ThinDeviceListSalvager trees;
  private final DataHoleMap holes;
  private final PoolProgressMonitor progress;

  private final BitSet intact = new BitSet();
  private final BitSet internal = new BitSet();
  private final BitSet topLevel = new BitSet();
  private final BitSet details = new BitSet();
  private final @Nullable SubtreeSummary[] summaries;
  private final Map<Long, DetailsTree> detailsByFingerprint = new HashMap<>();

  MetadataRootFinder(BlockDevice device, DataHoleMap holes, PoolProgressMonitor progress)
      throws IOException {
    this.blocks = (int) PoolMetadata.usableBlocks(device);
    this.scanner = new BTreeNodeReader(device, blocks);
    this.reader = new MappingTreeReader(device, blocks);
    this.trees = new ThinDeviceListSalvager(device, blocks);
    this.holes = holes;
    this.progress = progress;
    this.summaries = new SubtreeSummary[blocks];
  }

  /// Returns all candidates, best first.
  List<RankedRoot> run(CommitEvidence evidence) throws IOException {
    for (int block = 1; block < blocks; block++) {
      reportProgress(0, block);
      classify(block);
    }
    classifyParents();
    for (int root : details.stream().toArray()) {
      reportProgress(1, root);
      indexDetails(root);
    }
    var shutdownRecord = evidence.shutdownRecord();
    if (shutdownRecord != null && isIn(intact, shutdownRecord.mappingRoot())) {
      topLevel.set((int) shutdownRecord.mappingRoot()); // if empty, it looks like a volume's tree
    }
    var found = new ArrayList<RankedRoot>();
    for (int root : topLevel.stream().toArray()) {
      reportProgress(2, root);
      found.add(evaluate(root, evidence));
    }
    found.sort(BEST_FIRST);
    return found;
  }

  private void reportProgress(long pass, int block) throws IOException {
    ThinPool.reportProgress(progress, pass * blocks + block, 3L * blocks, "searching the metadata");
  }

  private void classify(int block) {
    try {
      var kind = scanner.kindOf(block);
      if (kind == MetadataBlockKind.BTREE_NODE) {
        var node = scanner.readAny(block);
        internal.set(block, !node.isLeaf());
        if (node.isLeaf() && node.entryCount() > 0) {
          details.set(block, node.valueBytes() == DeviceDetailsLayout.BYTES);
          topLevel.set(block, node.valueBytes() == Long.BYTES && pointsToMetadata(node));
        }
      }
      intact.set(block, kind != null);
    } catch (IOException _) {
      // The block is damaged, which counts against every candidate that references it.
    }
  }

  /// A mapping to any data block but the first is greater than any metadata block.
  private static boolean pointsToMetadata(BTreeNodeView leaf) {
    return IntStream.range(0, leaf.entryCount())
        .mapToLong(leaf::longValue)
        .allMatch(value -> value > 0 && value < TransactionManager.MAX_BLOCKS);
  }

  /// Assigns each internal node, level by level, to the tree that has at least half of its
  /// children.
  private void classifyParents() throws IOException {
    int before;
    do {
      before = internal.cardinality();
      for (int block : internal.stream().toArray()) {
        var children = reader.read(block, NodeBounds.ROOT, null).values;
        for (var tree : List.of(topLevel, details)) {
          if (2 * Arrays.stream(children).filter(child -> isIn(tree, child)).count()
              >= children.length) {
            tree.set(block);
            internal.clear(block);
          }
        }
      }
    } while (internal.cardinality() < before);
  }

  private boolean isIn(BitSet set, long block) {
    return block > 0 && block < blocks && set.get((int) block);
  }

  private void indexDetails(long root) throws IOException {
    long fingerprint = 0;
    long timeTotal = 0;
    for (var device : trees.details(root).devices().values()) {
      fingerprint = fingerprint(fingerprint, device.id(), device.mappedBlocks());
      timeTotal += device.transactionId() + device.creationTime() + device.snapshotTime();
    }
    detailsByFingerprint.merge(
        fingerprint,
        new DetailsTree(root, timeTotal),
        (one, other) -> one.timeTotal() > other.timeTotal() ? one : other);
  }

  /// Hashes device ids and mapping counts, to pair the two trees of a commit.
  private static long fingerprint(long before, ThinDeviceId id, long mappedBlocks) {
    long odd = 0x9E37_79B9_7F4A_7C15L;
    return Long.rotateLeft(((before + id.value() + 1) * odd + mappedBlocks) * odd, Integer.SIZE);
  }

  private RankedRoot evaluate(long root, CommitEvidence evidence) throws IOException {
    var listing = trees.roots(root);
    var devices = new HashMap<ThinDeviceId, SubtreeSummary>();
    var all = SubtreeSummary.EMPTY;
    long fingerprint = 0;
    for (var device : listing.devices().entrySet()) {
      var summary = summary(device.getValue(), NodeBounds.ROOT);
      devices.put(device.getKey(), summary);
      all = all.plus(summary);
      fingerprint = fingerprint(fingerprint, device.getKey(), summary.mapped());
    }
    var paired = detailsByFingerprint.get(fingerprint);
    long damaged = all.damaged() + listing.damage().size();
    boolean unconfirmed = paired == null && damaged == 0 && !devices.isEmpty();
    long conflicts = all.reused() + conflicts(devices, evidence) + (unconfirmed ? 1 : 0);
    boolean inSuperblock = root == evidence.mappingRoot() && listing.isComplete();
    var shutdownRecord = evidence.shutdownRecord();
    long detailsRoot = paired == null ? 0 : paired.root();
    boolean noted = false;
    if (shutdownRecord != null
        && shutdownRecord.mappingRoot() == root
        && listing.isComplete()
        && all.reused() == 0) {
      noted = true;
      detailsRoot = shutdownRecord.detailsRoot();
    }
    return new RankedRoot(
        new RootCandidate(
            root,
            inSuperblock,
            noted,
            conflicts,
            all.time(),
            devices.size(),
            all.mapped(),
            damaged),
        detailsRoot,
        all.timeTotal(),
        all.holes());
  }

  /// Counts the devices that are missing, unexpected, or of a different size than the last commit
  /// recorded.
  private static long conflicts(
      Map<ThinDeviceId, SubtreeSummary> devices, CommitEvidence evidence) {
    var recorded = evidence.details();
    var expected = recorded == null ? evidence.named() : recorded.keySet();
    long conflicts = expected.stream().filter(id -> !devices.containsKey(id)).count();
    for (var device : devices.entrySet()) {
      var details = recorded == null ? null : recorded.get(device.getKey());
      var found = device.getValue();
      if (details == null) {
        boolean gone = recorded != null || evidence.deleted().test(device.getKey());
        conflicts += gone && !expected.contains(device.getKey()) ? 1 : 0;
      } else if (found.damaged() == 0 && found.mapped() != details.mappedBlocks()) {
        conflicts++;
      }
    }
    return conflicts;
  }

  private SubtreeSummary summary(long block, NodeBounds bounds) {
    if (!isIn(intact, block)) {
      return SubtreeSummary.DAMAGED;
    }
    var known = summaries[(int) block];
    if (known == null) {
      summaries[(int) block] = SubtreeSummary.REUSED; // breaks cycles
      known = summarize(block, new NodeBounds(0, Long.MAX_VALUE, bounds.depth()));
      summaries[(int) block] = known;
    }
    return bounds.contains(known.firstKey(), known.lastKey()) ? known : SubtreeSummary.REUSED;
  }

  private SubtreeSummary summarize(long block, NodeBounds bounds) {
    MappingTreeNode node;
    try {
      node = reader.read(block, bounds, null);
    } catch (IOException _) {
      return SubtreeSummary.REUSED; // the scan found it intact, so it is of another kind
    }
    // A single entry may as well be a mapping to the first data block.
    if (node.entryCount > 1 && isIn(topLevel, block)) {
      return SubtreeSummary.REUSED;
    }
    var total = SubtreeSummary.EMPTY;
    for (int i = 0; i < node.keys.length; i++) {
      total =
          total.plus(
              node.isLeaf
                  ? ofRun(node.keys[i], node.lengths[i], node.values[i])
                  : summary(node.values[i], bounds.child(node, i)));
    }
    return total;
  }

  private SubtreeSummary ofRun(long key, long length, long mapping) {
    int time = BlockMapping.time(mapping);
    long inHoles = holes.countHoles(BlockMapping.dataBlock(mapping), length);
    return new SubtreeSummary(key, key + length - 1, length, inHoles, time, length * time, 0, 0);
  }
}
