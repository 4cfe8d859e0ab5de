package io.lumeo.persistentdata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Tests the tree diff against a comparison of all entries.
class BTreeDiffTest {
  private static final MiniPool.Geometry SHAPE = MiniPool.Geometry.of(8000, 1 << 20);
  private static final long ABSENT = -1;

  private final MemoryDevice device =
      new MemoryDevice(SHAPE.metadataBlocks() * TransactionManager.BLOCK_BYTES);

  private record Difference(long key, long older, long newer) {}

  private static List<Difference> differences(
      MiniPool pool, int older, int newer, long begin, long end, int limit) throws IOException {
    var found = new ArrayList<Difference>();
    pool.tree.forEachDifference(
        pool.roots.get(older),
        pool.roots.get(newer),
        begin,
        end,
        ABSENT,
        (key, was, is) -> {
          found.add(new Difference(key, was, is));
          return found.size() < limit;
        });
    return found;
  }

  private static List<Difference> naively(MiniPool pool, int older, int newer, long begin, long end)
      throws IOException {
    var was = pool.entries(older, begin, end);
    var is = pool.entries(newer, begin, end);
    var keys = new TreeSet<>(was.keySet());
    keys.addAll(is.keySet());
    return keys.stream()
        .filter(key -> !Objects.equals(was.get(key), is.get(key)))
        .map(
            key -> new Difference(key, was.getOrDefault(key, ABSENT), is.getOrDefault(key, ABSENT)))
        .toList();
  }

  /// Uses trees of every depth, and snapshots that diverge by overwrites, removals and insertions
  /// at the start, middle and end.
  @SeededTest(seeds = 3, nightly = 10)
  void diffMatchesAFullComparison(Random random) throws IOException {
    var pool = MiniPool.create(device, SHAPE);
    pool.addTree();
    int range = 1 << (4 + random.nextInt(13));
    fill(pool, 0, range / 4, random.nextInt(range));
    for (int step = 0; step < 8; step++) {
      int tree = random.nextInt(pool.roots.size());
      if (pool.roots.size() < 4) {
        pool.addSnapshot(tree);
      }
      for (int i = random.nextInt(4); i >= 0; i--) {
        change(pool, tree, random, range);
      }
      if (random.nextBoolean()) {
        pool.commit();
      }
      compare(pool, random, range);
    }
  }

  private static void fill(MiniPool pool, int tree, long first, int count) throws IOException {
    for (long key = first; key < first + count; key++) {
      pool.put(tree, key);
    }
  }

  private static void change(MiniPool pool, int tree, Random random, int range) throws IOException {
    long first = random.nextInt(range);
    switch (random.nextInt(4)) {
      case 0 -> fill(pool, tree, first, 1 + random.nextInt(3));
      case 1 -> fill(pool, tree, first, random.nextInt(1 + range / 8));
      case 2 -> pool.removeRange(tree, first, first + random.nextInt(1 + range / 4));
      default -> pool.remove(tree, first);
    }
  }

  private static void compare(MiniPool pool, Random random, int range) throws IOException {
    for (int older = 0; older < pool.roots.size(); older++) {
      int newer = random.nextInt(pool.roots.size());
      var all = naively(pool, older, newer, 0, Long.MAX_VALUE);
      assertThat(differences(pool, older, newer, 0, Long.MAX_VALUE, Integer.MAX_VALUE))
          .isEqualTo(all);
      long begin = random.nextInt(range);
      long end = begin + random.nextInt(range);
      var some = naively(pool, older, newer, begin, end);
      int limit = 1 + random.nextInt(10);
      assertThat(differences(pool, older, newer, begin, end, Integer.MAX_VALUE)).isEqualTo(some);
      assertThat(differences(pool, older, newer, begin, end, limit))
          .isEqualTo(some.subList(0, Math.min(limit, some.size())));
    }
  }

  @Test
  void disjointTreesDifferInAllEntries() throws IOException {
    var pool = MiniPool.create(device, SHAPE);
    pool.addTree();
    pool.addTree();
    assertThat(differences(pool, 0, 1, 0, Long.MAX_VALUE, 1)).isEmpty();
    fill(pool, 0, 0, 700);
    fill(pool, 1, 500, 700);
    assertThat(differences(pool, 0, 1, 0, Long.MAX_VALUE, Integer.MAX_VALUE)).hasSize(1200);
  }

  /// A forged leaf at a level where its siblings are internal nodes.
  @Test
  void damagedTreesAreRejected() throws IOException {
    var pool = MiniPool.create(device, SHAPE);
    pool.addTree();
    fill(pool, 0, 0, 2000);
    pool.addSnapshot(0);
    fill(pool, 0, 1990, 1);
    pool.commit();
    long root = pool.roots.getFirst();
    var node = MemorySegment.ofArray(new byte[TransactionManager.BLOCK_BYTES]);
    device.read(root * TransactionManager.BLOCK_BYTES, node);
    // Its last child is itself: a cycle.
    var bytes = (byte[]) node.heapBase().orElseThrow();
    BTreeNode.setLongValue(bytes, BTreeNode.entryCount(bytes) - 1, root);
    MetadataBlockChecksum.seal(node, root, MetadataBlockKind.BTREE_NODE);
    device.write(root * TransactionManager.BLOCK_BYTES, node);
    var damaged = MiniPool.open(device, SHAPE);
    assertThatThrownBy(() -> differences(damaged, 1, 0, 0, Long.MAX_VALUE, Integer.MAX_VALUE))
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("block " + root);
  }
}
