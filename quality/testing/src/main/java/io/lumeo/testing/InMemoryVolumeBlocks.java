package io.lumeo.testing;

import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;

/// The content of a simulated thin volume: one fill value per block. Unwritten blocks read as
/// zeroes. Thread-safe.
final class InMemoryVolumeBlocks {
  static final int BLOCK_BYTES = 64 << 10;

  /// Gives every write unique content.
  private static final AtomicLong LAST = new AtomicLong();

  private final TreeMap<Long, Long> blocks;

  /// The blocks that have not changed since the volume was created.
  private final TreeSet<Long> inherited = new TreeSet<>();

  InMemoryVolumeBlocks() {
    this.blocks = new TreeMap<>();
  }

  InMemoryVolumeBlocks(InMemoryVolumeBlocks other) {
    synchronized (other) {
      this.blocks = new TreeMap<>(other.blocks);
      inherited.addAll(blocks.keySet());
    }
  }

  synchronized void overwrite(VolumeRange part) {
    var content = LAST.incrementAndGet();
    for (long at = part.offset(); at < part.end(); at += BLOCK_BYTES) {
      blocks.put(at / BLOCK_BYTES, content);
      inherited.remove(at / BLOCK_BYTES);
    }
  }

  synchronized void empty(VolumeRange part) {
    blocks.subMap(part.offset() / BLOCK_BYTES, part.end() / BLOCK_BYTES).clear();
    inherited.retainAll(blocks.keySet());
  }

  /// Writes a block that was read from another volume.
  synchronized void write(long offset, ByteBuffer block) {
    blocks.put(offset / BLOCK_BYTES, block.getLong(block.position()));
    inherited.remove(offset / BLOCK_BYTES);
  }

  synchronized ByteBuffer read(long offset) {
    var block = ByteBuffer.allocate(BLOCK_BYTES);
    long content = blocks.getOrDefault(offset / BLOCK_BYTES, 0L);
    while (content != 0 && block.hasRemaining()) {
      block.putLong(content);
    }
    return block.clear();
  }

  synchronized SnapshotDelta since(InMemoryVolumeBlocks base) {
    var written = new ArrayList<VolumeRange>();
    var emptied = new ArrayList<VolumeRange>();
    blocks.forEach((block, content) -> {
      if (!content.equals(base.blocks.get(block))) {
        written.add(extent(block));
      }
    });
    for (var block : base.blocks.keySet()) {
      if (!blocks.containsKey(block)) {
        emptied.add(extent(block));
      }
    }
    return new SnapshotDelta(tidy(written), tidy(emptied));
  }

  synchronized List<VolumeRange> inherited() {
    return tidy(inherited.stream().map(InMemoryVolumeBlocks::extent).toList());
  }

  /// Changes a block without updating the mappings, as a failing disk does.
  synchronized void corrupt(long offset) {
    blocks.put(offset / BLOCK_BYTES, LAST.incrementAndGet());
  }

  /// The fill values by block number.
  synchronized Map<Long, Long> contents() {
    return new TreeMap<>(blocks);
  }

  /// Changes a block in place if it has the expected fill value.
  synchronized void replace(long offset, long expected, long content) {
    blocks.replace(offset / BLOCK_BYTES, expected, content);
  }

  private static VolumeRange extent(long block) {
    return new VolumeRange(block * BLOCK_BYTES, BLOCK_BYTES);
  }

  private static List<VolumeRange> tidy(List<VolumeRange> extents) {
    return VolumeRange.normalize(extents, Long.MAX_VALUE);
  }

  @Override
  public synchronized boolean equals(Object other) {
    return other instanceof InMemoryVolumeBlocks blocksOfOther
        && blocks.equals(blocksOfOther.blocks);
  }

  @Override
  public synchronized int hashCode() {
    return blocks.hashCode();
  }
}
