package io.lumeo.persistentdata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Bulk-loads trees, reads them back and verifies their reference counts.
class BTreeLoaderTest {
  private static final int BLOCKS = 1500;
  private static final BTreeValueType PLAIN = BTreeValueType.plain(Long.BYTES);

  private final MemoryDevice device =
      new MemoryDevice((long) BLOCKS * TransactionManager.BLOCK_BYTES);
  private final BTreeNodeReader reader = new BTreeNodeReader(device, BLOCKS);
  private final ReferenceCounts seen = new ReferenceCounts(BLOCKS);
  private TransactionManager transaction;
  private BTreeLoader loader;

  @BeforeEach
  void begin() throws IOException {
    transaction = TransactionManager.create(device, BLOCKS, 1 << 20);
    loader = new BTreeLoader(transaction, PLAIN);
  }

  @SeededTest(seeds = 10)
  void treesOfEntriesAndSharedLeavesAreWellFormedAndCounted(Random random) throws IOException {
    var levels = List.of(loader.leaves(), loader.leaves(), loader.leaves());
    var expected = levels.stream().map(_ -> new ArrayList<Long>()).toList();
    for (int part = 0; part < 30; part++) {
      var keys =
          random
              .longs(random.nextInt(1 << random.nextInt(11)), part * 2000L, (part + 1) * 2000L)
              .sorted()
              .distinct()
              .boxed()
              .toList();
      var leaves = leaves(keys);
      for (int tree : random.ints(3, 0, levels.size()).distinct().toArray()) {
        expected.get(tree).addAll(keys);
        for (var leaf : leaves) {
          levels.get(tree).add(leaf);
        }
      }
    }
    var roots = new ArrayList<Long>();
    for (var level : levels) {
      roots.add(loader.buildTree(level.finish()));
    }
    var spaceMap = commit();

    for (int tree = 0; tree < roots.size(); tree++) {
      assertThat(keys(roots.get(tree), true, true)).isEqualTo(expected.get(tree));
    }
    assertThat(miscounted(spaceMap)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 1000})
  void aTreeThatLacksItsFirstKeysSharesNearlyAllNodes(int gap) throws IOException {
    var keys = LongStream.range(0, 70_000).map(key -> key * gap).boxed().toList();
    long first = loader.buildTree(leaves(keys));
    long before = loader.nodeCount();
    var fewer = keys.subList(170, keys.size());
    long second = loader.buildTree(leaves(fewer));
    var spaceMap = commit();

    assertThat(loader.nodeCount() - before).isLessThan(before / 10);
    assertThat(keys(first, true, true)).isEqualTo(keys);
    assertThat(keys(second, true, true)).isEqualTo(fewer);
    assertThat(miscounted(spaceMap)).isEmpty();
  }

  @Test
  void offByOneInALargeCountIsDetected() throws IOException {
    long root = 0;
    for (int i = 0; i < 300; i++) {
      root = loader.buildTree(leaves(List.of(7L)));
      seen.increment(root, root + 1);
    }
    transaction.increment(root);

    assertThat(miscounted(commit()))
        .containsExactly(
            "metadata block %d has 300 references but a reference count of 301".formatted(root));
  }

  @Test
  void scanDistinguishesNodesFromOtherBlocks() throws IOException {
    long root = loader.buildTree(List.of());
    var spaceMap = commit();

    assertThat(reader.kindOf(root)).isEqualTo(MetadataBlockKind.BTREE_NODE);
    assertThat(reader.kindOf(BLOCKS - 1)).isNull();
    assertThat(reader.readAny(spaceMap.refCountRoot()).valueBytes()).isEqualTo(Integer.BYTES);
    for (long block : new long[] {spaceMap.refCountRoot(), spaceMap.bitmapRoot(), BLOCKS}) {
      assertThatThrownBy(() -> reader.read(block, 1)).isInstanceOf(StorageException.Damaged.class);
    }
  }

  private List<BTreeLoader.Node> leaves(List<Long> keys) throws IOException {
    var level = loader.leaves();
    for (long key : keys) {
      level.add(key, ~key);
    }
    return level.finish();
  }

  private SpaceMapRoot commit() throws IOException {
    loader.finish();
    var sealed = transaction.seal();
    sealed.write(MemorySegment.ofArray(new byte[TransactionManager.BLOCK_BYTES]));
    sealed.complete();
    return sealed.metadataRoot();
  }

  private List<Long> keys(long block, boolean isRoot, boolean isNewPointer) throws IOException {
    boolean firstVisit = seen.get(block) == 0;
    if (isNewPointer) {
      seen.increment(block, block + 1);
    }
    var node = reader.read(block, 4);
    assertThat(isRoot || !node.isUnderfull()).isTrue();
    var values = Arrays.copyOf(reader.values(), node.entryCount());
    if (node.isLeaf()) {
      var keys = Arrays.copyOf(reader.keys(), node.entryCount());
      assertThat(values).isEqualTo(Arrays.stream(keys).map(key -> ~key).toArray());
      return Arrays.stream(keys).boxed().toList();
    }
    var keys = new ArrayList<Long>();
    for (long child : values) {
      keys.addAll(keys(child, false, firstVisit));
    }
    return keys;
  }

  private List<String> miscounted(SpaceMapRoot spaceMap) throws IOException {
    var problems = new ArrayList<String>();
    var listener =
        new SpaceMapChecker.Listener() {
          @Override
          public void onReference(long block) {
            seen.increment(block, block + 1);
          }

          @Override
          public void onProblem(String problem) {
            problems.add(problem);
          }
        };
    listener.onReference(0);
    var counts =
        SpaceMapChecker.ofMetadata(
            TransactionManager.openWithoutSpaceMap(device, BLOCKS, 1 << 20), spaceMap, listener);
    counts.compare(seen, true);
    assertThat(counts.staleHints()).isZero();
    return problems;
  }
}
