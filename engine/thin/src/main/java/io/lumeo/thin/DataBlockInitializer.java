package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// Initializes newly mapped data blocks of a thin device, and reads the previous content of virtual
/// blocks, mapped or not.
final class DataBlockInitializer {
  private final ThinPool pool;
  private final ThinDeviceState state;
  private final long blockBytes;
  private final BlockDevice data;

  DataBlockInitializer(ThinPool pool, ThinDeviceState state) {
    this.pool = pool;
    this.state = state;
    this.blockBytes = pool.dataBlockBytes();
    this.data = pool.data();
  }

  /// Reads an unmapped range: from the external origin up to its end, otherwise zeroes.
  void readHole(long offset, MemorySegment target) throws IOException {
    var origin = state.externalOrigin;
    long covered =
        origin == null ? 0 : Math.clamp(origin.sizeBytes() - offset, 0, target.byteSize());
    if (origin != null && covered > 0) {
      origin.read(offset, target.asSlice(0, covered));
    }
    target.asSlice(covered).fill((byte) 0);
  }

  /// Returns whether a new block needs only `source` written to it, and then allocates the rest.
  boolean preparePlainWrite(
      DataBlockAllocator.Reservation block, long mapping, long offset, MemorySegment source)
      throws IOException {
    long blockOffset = offset - offset % blockBytes;
    if (data instanceof BlockInitializingDevice && !originCovers(blockOffset)) {
      return false;
    }
    if (source.byteSize() == blockBytes) {
      return true;
    }
    long base = block.dataBlock() * blockBytes;
    if (!canSkipZeroing(base, mapping, blockOffset)) {
      return false;
    }
    // Clients are told that a write to a mapped block needs no further space. A full XFS refuses
    // to allocate even a range that is reserved.
    if (!block.isPreallocated() && !pool.options().reserveSpace()) {
      data.allocate(base, blockBytes);
    }
    return true;
  }

  /// Writes `source` into the new block and fills the rest from the shared block, from the external
  /// origin, or with zeroes.
  void fill(long newBlock, long mapping, long offset, MemorySegment source) throws IOException {
    long base = newBlock * blockBytes;
    long before = offset % blockBytes;
    long after = before + source.byteSize();
    if (data instanceof BlockInitializingDevice device && !originCovers(offset - before)) {
      long origin =
          mapping == BlockMapping.HOLE
              ? BlockInitializingDevice.ZEROES
              : BlockMapping.dataBlock(mapping);
      device.provision(newBlock, origin, before, source);
      return;
    }
    var buffer = pool.buffers.acquire();
    try {
      if (blockBytes <= buffer.byteSize()) {
        if (mapping != BlockMapping.HOLE && before > 0 && after < blockBytes) {
          data.prefetch(BlockMapping.dataBlock(mapping) * blockBytes, blockBytes); // one request
        }
        load(mapping, offset - before, 0, buffer.asSlice(0, before));
        MemorySegment.copy(source, 0, buffer, before, source.byteSize());
        load(mapping, offset - before, after, buffer.asSlice(after, blockBytes - after));
        data.write(base, buffer.asSlice(0, blockBytes));
      } else {
        copyPieces(buffer, mapping, offset - before, base, 0, before);
        data.write(base + before, source);
        copyPieces(buffer, mapping, offset - before, base, after, blockBytes);
      }
    } finally {
      pool.buffers.release(buffer);
    }
  }

  /// Whether the bytes around a partial first write need not be written: zeroing is off, or the
  /// block is a hole in the data file.
  private boolean canSkipZeroing(long base, long mapping, long blockOffset) throws IOException {
    return mapping == BlockMapping.HOLE
        && !originCovers(blockOffset)
        && (!pool.options().zeroNewBlocks() || isZeroed(data, base, blockBytes));
  }

  boolean originCovers(long blockOffset) {
    var origin = state.externalOrigin;
    return origin != null && origin.sizeBytes() > blockOffset;
  }

  private void copyPieces(
      MemorySegment buffer, long mapping, long blockOffset, long base, long from, long to)
      throws IOException {
    for (long at = from; at < to; ) {
      var piece = buffer.asSlice(0, Math.min(buffer.byteSize(), to - at));
      load(mapping, blockOffset, at, piece);
      data.write(base + at, piece);
      at += piece.byteSize();
    }
  }

  /// Reads the block's previous content at offset `inBlock`.
  void load(long mapping, long blockOffset, long inBlock, MemorySegment target) throws IOException {
    if (target.byteSize() == 0) {
      return;
    }
    if (mapping == BlockMapping.HOLE) {
      readHole(blockOffset + inBlock, target);
    } else {
      data.read(BlockMapping.dataBlock(mapping) * blockBytes + inBlock, target);
    }
  }

  /// Whether a range of the data device is known to read as zeroes, so that a new block there need
  /// not be zeroed.
  static boolean isZeroed(BlockDevice data, long offset, long lengthBytes) throws IOException {
    boolean[] zeroed = {true};
    data.extents(
        offset,
        lengthBytes,
        (_, _, extent) -> {
          zeroed[0] = extent == ExtentState.HOLE || extent == ExtentState.ZERO;
          return zeroed[0];
        });
    return zeroed[0];
  }
}
