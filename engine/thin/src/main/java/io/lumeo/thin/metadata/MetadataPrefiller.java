package io.lumeo.thin.metadata;

import static io.lumeo.persistentdata.TransactionManager.BLOCK_BYTES;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// Writes the holes of the metadata file ahead of its allocator. Not thread-safe, and nothing else
/// may write the device meanwhile.
///
/// The first write to a preallocated block changes the file's extents, so its sync must commit the
/// file system's journal. With this, one commit for each chunk pays that instead of every one.
public final class MetadataPrefiller {
  /// Lasts for about 16 small commits.
  public static final long CHUNK_BYTES = 512 << 10;

  private final BlockDevice device;
  private long lastChunk = -1;

  public MetadataPrefiller(BlockDevice device) {
    this.device = device;
  }

  /// Writes the holes of a block's chunk, unless the last call had the same. No content changes,
  /// even if the file system mistakes data for a hole.
  public void cover(long block) throws IOException {
    long chunk = block * BLOCK_BYTES / CHUNK_BYTES;
    if (chunk != lastChunk) {
      lastChunk = chunk;
      long offset = chunk * CHUNK_BYTES;
      device.extents(offset, Math.min(CHUNK_BYTES, device.sizeBytes() - offset), this::fill);
    }
  }

  private boolean fill(long offset, long lengthBytes, ExtentState state) throws IOException {
    if (state == ExtentState.HOLE) {
      var content = MemorySegment.ofArray(new byte[(int) lengthBytes]);
      device.readUncached(offset, content); // what a readahead caches would count as data
      device.write(offset, content);
    }
    return true;
  }
}
