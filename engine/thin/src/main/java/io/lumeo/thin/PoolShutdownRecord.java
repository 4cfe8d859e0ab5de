package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.persistentdata.MetadataBlockChecksum;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/// A record of the roots of the last commit before a pool was closed, used to repair a lost
/// superblock.
///
/// Other tools can modify a pool without updating the catalog, and may leave the old roots intact.
/// The record therefore includes checksums of the blocks that they write first: a commit takes the
/// lowest free blocks, and a restore or repair starts after the superblock.
///
/// @param checksums by metadata block
public record PoolShutdownRecord(long mappingRoot, long detailsRoot, Map<Long, Integer> checksums) {
  /// The number of free blocks to checksum; more than a small commit writes.
  public static final int FREE_BLOCKS = 16;

  private static final int FIRST_BLOCKS = 8;

  public PoolShutdownRecord {
    checksums = Map.copyOf(checksums);
  }

  /// Creates the record for a commit.
  ///
  /// @param freeBlocks the lowest [#FREE_BLOCKS] blocks that the commit leaves free
  public static PoolShutdownRecord of(
      BlockDevice device, long mappingRoot, long detailsRoot, Collection<Long> freeBlocks)
      throws IOException {
    var blocks = new TreeSet<>(freeBlocks);
    blocks.addAll(List.of(mappingRoot, detailsRoot));
    for (long block = 1; block <= FIRST_BLOCKS; block++) {
      blocks.add(block);
    }
    return new PoolShutdownRecord(mappingRoot, detailsRoot, read(device, blocks));
  }

  /// Returns whether the blocks still have the recorded checksums.
  public boolean matches(BlockDevice device) {
    try {
      return checksums.equals(read(device, checksums.keySet()));
    } catch (IOException _) {
      return false; // a block that cannot be read may have been changed
    }
  }

  private static Map<Long, Integer> read(BlockDevice device, Collection<Long> blocks)
      throws IOException {
    var content = MemorySegment.ofArray(new byte[Superblock.BLOCK_BYTES]);
    var found = new TreeMap<Long, Integer>();
    for (long block : blocks) {
      if (block > 0 && block < PoolMetadata.usableBlocks(device)) {
        device.read(block * Superblock.BLOCK_BYTES, content);
        found.put(block, MetadataBlockChecksum.stored(content));
      }
    }
    return found;
  }
}
