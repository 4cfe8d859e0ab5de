package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.persistentdata.BlockKind;
import io.lumeo.persistentdata.NodeReader;
import io.lumeo.persistentdata.NodeView;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.thin.ClosingNote;
import io.lumeo.thin.DataHoles;
import io.lumeo.thin.DeviceDetails;
import io.lumeo.thin.Pool;
import io.lumeo.thin.Progress;
import io.lumeo.thin.ThinId;
import io.lumeo.thin.metadata.DetailsLayout;
import io.lumeo.thin.metadata.Mapping;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.repair.MappingNode.Place;
import io.lumeo.thin.repair.RecoveryReport.Candidate;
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
final class RootSearch {
  private static final Comparator<Found> BEST_FIRST =
      Comparator.comparing(
              Found::candidate,
              Comparator.comparing(Candidate::noted)
                  .thenComparing(Candidate::inSuperblock)
                  .thenComparingLong(candidate -> -candidate.conflicts())
                  .thenComparingInt(Candidate::time))
          .thenComparingLong(found -> found.candidate().mappedBlocks() - found.mappedHoles())
          .thenComparingInt(found -> found.candidate().deviceCount())
          .thenComparingLong(found -> -found.mappedHoles())
          .thenComparingLong(Found::timeSum)
          .thenComparingLong(found -> -found.candidate().damagedNodes())
          .thenComparingLong(found -> found.candidate().block())
          .reversed();

  /// A candidate with its tie-breakers.
  ///
  /// @param detailsRoot the root of a details tree with the same mapping counts; 0 if there is none
  /// @param timeSum the total of all mapping times, which grows with each unshared block
  /// @param mappedHoles mappings to blocks that are holes in the data file
  record Found(Candidate candidate, long detailsRoot, long timeSum, long mappedHoles) {}

  /// The known facts about the last commit.
  ///
  /// @param mappingRoot the root in the possibly damaged superblock
  /// @param note the shutdown record; null if there is no valid one
  /// @param details the commit's device details; null if they are incomplete
  /// @param named the devices in the catalog
  /// @param deleted tests whether a device missing from the catalog was deleted
  record Evidence(
      long mappingRoot,
      @Nullable ClosingNote note,
      @Nullable Map<ThinId, DeviceDetails> details,
      Set<ThinId> named,
      Predicate<ThinId> deleted) {}

  /// The statistics of a subtree.
  ///
  /// @param reused pointers to intact blocks that a later commit has reused for something else
  private record Summary(
      long firstKey,
      long lastKey,
      long mapped,
      long holes,
      int time,
      long timeSum,
      long damaged,
      long reused) {
    static final Summary EMPTY = new Summary(Long.MAX_VALUE, -1, 0, 0, 0, 0, 0, 0);
    static final Summary DAMAGED = new Summary(Long.MAX_VALUE, -1, 0, 0, 0, 0, 1, 0);
    static final Summary REUSED = new Summary(Long.MAX_VALUE, -1, 0, 0, 0, 0, 1, 1);

    Summary plus(Summary other) {
      return new Summary(
          Math.min(firstKey, other.firstKey),
          Math.max(lastKey, other.lastKey),
          mapped + other.mapped,
          holes + other.holes,
          Math.max(time, other.time),
          timeSum + other.timeSum,
          damaged + other.damaged,
          reused + other.reused);
    }
  }

  /// @param timeSum the total over its devices; of two trees with equal counts, the later has the
  ///     higher total
  private record DetailsTree(long root, long timeSum) {}

  private final int blocks;
  private final NodeReader scanner;
  private final MappingReader reader;
  private final DeviceTrees trees;
  private final DataHoles holes;
  private final Progress progress;

  private final BitSet whole = new BitSet();
  private final BitSet internal = new BitSet();
  private final BitSet topLevel = new BitSet();
  private final BitSet details = new BitSet();
  private final @Nullable Summary[] summaries;
  private final Map<Long, DetailsTree> detailsByFingerprint = new HashMap<>();

  RootSearch(BlockDevice device, DataHoles holes, Progress progress) throws IOException {
    this.blocks = (int) PoolMetadata.usableBlocks(device);
    this.scanner = new NodeReader(device, blocks);
    this.reader = new MappingReader(device, blocks);
    this.trees = new DeviceTrees(device, blocks);
    this.holes = holes;
    this.progress = progress;
    this.summaries = new Summary[blocks];
  }

  /// Returns all candidates, best first.
  List<Found> run(Evidence evidence) throws IOException {
    for (int block = 1; block < blocks; block++) {
      tick(0, block);
      classify(block);
    }
    classifyParents();
    for (int root : details.stream().toArray()) {
      tick(1, root);
      indexDetails(root);
    }
    var note = evidence.note();
    if (note != null && isIn(whole, note.mappingRoot())) {
      topLevel.set((int) note.mappingRoot()); // if empty, it looks like a volume's tree
    }
    var found = new ArrayList<Found>();
    for (int root : topLevel.stream().toArray()) {
      tick(2, root);
      found.add(judge(root, evidence));
    }
    found.sort(BEST_FIRST);
    return found;
  }

  private void tick(long pass, int block) throws IOException {
    Pool.stopIfAsked(progress, pass * blocks + block, 3L * blocks, "searching the metadata");
  }

  private void classify(int block) {
    try {
      var kind = scanner.kindOf(block);
      if (kind == BlockKind.BTREE_NODE) {
        var node = scanner.readAny(block);
        internal.set(block, !node.isLeaf());
        if (node.isLeaf() && node.entryCount() > 0) {
          details.set(block, node.valueBytes() == DetailsLayout.BYTES);
          topLevel.set(block, node.valueBytes() == Long.BYTES && pointsToMetadata(node));
        }
      }
      whole.set(block, kind != null);
    } catch (IOException _) {
      // The block is damaged, which counts against every candidate that references it.
    }
  }

  /// A mapping to any data block but the first is greater than any metadata block.
  private static boolean pointsToMetadata(NodeView leaf) {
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
        var children = reader.read(block, Place.ROOT, null).values;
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
    long timeSum = 0;
    for (var device : trees.details(root).devices().values()) {
      fingerprint = fingerprint(fingerprint, device.id(), device.mappedBlocks());
      timeSum += device.transactionId() + device.creationTime() + device.snapshotTime();
    }
    detailsByFingerprint.merge(
        fingerprint,
        new DetailsTree(root, timeSum),
        (one, other) -> one.timeSum() > other.timeSum() ? one : other);
  }

  /// Hashes device ids and mapping counts, to pair the two trees of a commit.
  private static long fingerprint(long before, ThinId id, long mappedBlocks) {
    long odd = 0x9E37_79B9_7F4A_7C15L;
    return Long.rotateLeft(((before + id.value() + 1) * odd + mappedBlocks) * odd, Integer.SIZE);
  }

  private Found judge(long root, Evidence evidence) throws IOException {
    var listing = trees.roots(root);
    var devices = new HashMap<ThinId, Summary>();
    var all = Summary.EMPTY;
    long fingerprint = 0;
    for (var device : listing.devices().entrySet()) {
      var summary = summary(device.getValue(), Place.ROOT);
      devices.put(device.getKey(), summary);
      all = all.plus(summary);
      fingerprint = fingerprint(fingerprint, device.getKey(), summary.mapped());
    }
    var paired = detailsByFingerprint.get(fingerprint);
    long damaged = all.damaged() + listing.damage().size();
    boolean unconfirmed = paired == null && damaged == 0 && !devices.isEmpty();
    long conflicts = all.reused() + conflicts(devices, evidence) + (unconfirmed ? 1 : 0);
    boolean inSuperblock = root == evidence.mappingRoot() && listing.isWhole();
    var note = evidence.note();
    long detailsRoot = paired == null ? 0 : paired.root();
    boolean noted = false;
    if (note != null && note.mappingRoot() == root && listing.isWhole() && all.reused() == 0) {
      noted = true;
      detailsRoot = note.detailsRoot();
    }
    return new Found(
        new Candidate(
            root,
            inSuperblock,
            noted,
            conflicts,
            all.time(),
            devices.size(),
            all.mapped(),
            damaged),
        detailsRoot,
        all.timeSum(),
        all.holes());
  }

  /// Counts the devices that are missing, unexpected, or of a different size than the last commit
  /// recorded.
  private static long conflicts(Map<ThinId, Summary> devices, Evidence evidence) {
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

  private Summary summary(long block, Place place) {
    if (!isIn(whole, block)) {
      return Summary.DAMAGED;
    }
    var known = summaries[(int) block];
    if (known == null) {
      summaries[(int) block] = Summary.REUSED; // breaks cycles
      known = summarize(block, new Place(0, Long.MAX_VALUE, place.depth()));
      summaries[(int) block] = known;
    }
    return place.holds(known.firstKey(), known.lastKey()) ? known : Summary.REUSED;
  }

  private Summary summarize(long block, Place place) {
    MappingNode node;
    try {
      node = reader.read(block, place, null);
    } catch (IOException _) {
      return Summary.REUSED; // the scan found it intact, so it is of another kind
    }
    // A single entry may as well be a mapping to the first data block.
    if (node.entryCount > 1 && isIn(topLevel, block)) {
      return Summary.REUSED;
    }
    var sum = Summary.EMPTY;
    for (int i = 0; i < node.keys.length; i++) {
      sum =
          sum.plus(
              node.isLeaf
                  ? ofRun(node.keys[i], node.lengths[i], node.values[i])
                  : summary(node.values[i], place.child(node, i)));
    }
    return sum;
  }

  private Summary ofRun(long key, long length, long mapping) {
    int time = Mapping.time(mapping);
    long inHoles = holes.within(Mapping.dataBlock(mapping), length);
    return new Summary(key, key + length - 1, length, inHoles, time, length * time, 0, 0);
  }
}
