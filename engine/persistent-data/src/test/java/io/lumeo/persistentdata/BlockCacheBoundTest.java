package io.lumeo.persistentdata;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.BitSet;
import org.junit.jupiter.api.Test;

/// Tests that the cache bounds its clean blocks, and pins dirty blocks only until they are written
/// or freed.
class BlockCacheBoundTest {
  private static final int CAPACITY = 512;
  private static final int BLOCKS = 20 * CAPACITY;

  /// Allows for each frame's object headers.
  private static final long CAPACITY_BYTES = CAPACITY * (TransactionManager.BLOCK_BYTES + 64L);

  /// Whether a cache miss can read from the device.
  private boolean readable = true;

  private final MetadataBlockCache cache = new MetadataBlockCache(this::read, CAPACITY_BYTES);

  private static final class CacheMissException extends IOException {
    private static final long serialVersionUID = 1;
  }

  private MetadataCacheFrame read(long block, MetadataBlockKind kind) throws IOException {
    if (!readable) {
      throw new CacheMissException();
    }
    return frame(block, kind, MetadataCacheFrame.COMMITTED);
  }

  private static MetadataCacheFrame frame(long block, MetadataBlockKind kind, long transaction) {
    var bytes = new byte[MetadataBlockHeader.BYTES];
    MetadataBlockHeader.setBlockNumber(bytes, block);
    return new MetadataCacheFrame(block, kind, bytes, transaction);
  }

  private void scan() throws IOException {
    for (long block = 0; block < BLOCKS; block++) {
      cache.bytes(block, MetadataBlockKind.BTREE_NODE);
    }
  }

  /// Returns the cached blocks.
  private BitSet held() throws IOException {
    readable = false;
    var held = new BitSet();
    for (int block = 0; block < BLOCKS; block++) {
      try {
        cache.bytes(block, MetadataBlockKind.BTREE_NODE);
        held.set(block);
      } catch (CacheMissException _) {
        // Not cached, so not counted.
      }
    }
    readable = true;
    return held;
  }

  @Test
  void aWideScanLeavesNoMoreThanTheBound() throws IOException {
    scan();
    assertThat(held().cardinality()).isBetween(CAPACITY / 2, CAPACITY);
  }

  @Test
  void blocksReadOnceEvictNothing() throws IOException {
    scan();
    var held = held();
    scan();
    assertThat(held()).isEqualTo(held);
  }

  @Test
  void blocksReadTwiceAreAdmitted() throws IOException {
    scan();
    for (int block = 0; block < BLOCKS; block++) {
      cache.bytes(block, MetadataBlockKind.BTREE_NODE);
      cache.bytes(block, MetadataBlockKind.BTREE_NODE);
      assertThat(cache.cachedBytes(block, MetadataBlockKind.BTREE_NODE)).isNotNull();
    }
    assertThat(held().cardinality()).isLessThanOrEqualTo(CAPACITY);
  }

  @Test
  void dirtyBlocksArePinnedOnlyUntilWritten() throws IOException {
    for (long block = 0; block < BLOCKS; block++) {
      cache.add(frame(block, MetadataBlockKind.BTREE_NODE, 1));
    }
    assertThat(cache.dirtyCount()).isEqualTo(BLOCKS);
    assertThat(held().cardinality()).isEqualTo(BLOCKS);

    assertThat(cache.seal()).hasSize(BLOCKS);
    assertThat(cache.dirtyCount()).isZero();
    assertThat(held().cardinality()).isEqualTo(BLOCKS);

    cache.complete();
    assertThat(held().cardinality()).isLessThanOrEqualTo(CAPACITY);
  }

  /// Like a large discard, which frees the nodes that it copied and emptied.
  @Test
  void freedBlocksAreEvicted() throws IOException {
    for (long block = 0; block < BLOCKS; block++) {
      cache.add(frame(block, MetadataBlockKind.BTREE_NODE, 1));
      cache.drop(block);
    }
    assertThat(cache.dirtyCount()).isZero();
    assertThat(held().cardinality()).isZero();
  }
}
