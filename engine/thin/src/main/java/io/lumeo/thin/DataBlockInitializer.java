package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.thin.OriginReader.StagedOriginBlock;
import io.lumeo.thin.blocks.BlockBufferPool;
import io.lumeo.thin.checksum.PageRepairer.CorruptPage;
import io.lumeo.thin.checksum.VerifiedDisk;
import io.lumeo.thin.disk.CorruptDataException;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Initializes newly mapped data blocks of a thin device, around the bytes that a write supplies.
///
/// A copy of a shared block inherits its corrupt pages, with their checksums. So damage neither
/// stops a write next to it nor becomes valid data.
final class DataBlockInitializer {
  private final ThinPool pool;
  private final ThinDeviceState state;
  private final long blockBytes;
  private final BlockDevice data;

  /// Reads the previous content of a virtual block, by the offset in it.
  @FunctionalInterface
  private interface BlockSource {
    void read(long inBlock, MemorySegment target) throws IOException;
  }

  DataBlockInitializer(ThinPool pool, ThinDeviceState state) {
    this.pool = pool;
    this.state = state;
    this.blockBytes = pool.dataBlockBytes();
    this.data = pool.data();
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
    if (mapping != BlockMapping.HOLE || originCovers(blockOffset)) {
      return false;
    }
    long base = block.dataBlock() * blockBytes;
    boolean isZeroed = data.findsHolesQuickly() && isZeroed(data, base, blockBytes);
    if (!isZeroed && pool.options().zeroNewBlocks()) {
      return false;
    }
    // Clients are told that a write to a mapped block needs no further space. A full XFS refuses
    // to allocate even a range that is reserved.
    if (!block.isPreallocated() && !pool.options().reserveSpace()) {
      data.allocate(base, blockBytes);
    }
    resetChecksums(base, isZeroed);
    return true;
  }

  /// Writes `source` into the new block and fills the rest from the shared block, from the external
  /// origin, or with zeroes.
  ///
  /// @param staged the origin's content, if the block is a hole that the origin covers
  void fill(
      long newBlock,
      long mapping,
      @Nullable StagedOriginBlock staged,
      long offset,
      MemorySegment source)
      throws IOException {
    long before = offset % blockBytes;
    if (data instanceof BlockInitializingDevice device && !originCovers(offset - before)) {
      long origin =
          mapping == BlockMapping.HOLE
              ? BlockInitializingDevice.ZEROES
              : BlockMapping.dataBlock(mapping);
      device.provision(newBlock, origin, before, source);
    } else if (mapping != BlockMapping.HOLE) {
      copyShared(newBlock, BlockMapping.dataBlock(mapping), offset, source);
    } else if (staged != null) {
      writeAround(newBlock, staged.content()::read, before, source);
    } else {
      writeAround(newBlock, (_, target) -> target.fill((byte) 0), before, source);
    }
  }

  boolean originCovers(long blockOffset) {
    var origin = state.externalOrigin;
    return origin != null && origin.sizeBytes() > blockOffset;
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

  private void copyShared(long newBlock, long sharedBlock, long offset, MemorySegment source)
      throws IOException {
    long from = sharedBlock * blockBytes;
    long before = offset % blockBytes;
    if (blockBytes <= BlockBufferPool.MAX_BYTES
        && before > 0
        && before + source.byteSize() < blockBytes) {
      data.prefetch(from, blockBytes); // one request
    }
    var corrupt = new ArrayList<CorruptPage>();
    writeAround(newBlock, (at, target) -> readShared(from + at, target, corrupt), before, source);
    if (!corrupt.isEmpty() && data instanceof VerifiedDisk verified) {
      verified.repairs().markCorrupt(corrupt, newBlock * blockBytes - from);
      pool.onFailedIo(offset / blockBytes, sharedBlock);
      pool.onFailedIo(offset / blockBytes, newBlock);
    }
  }

  private void readShared(long offset, MemorySegment target, List<CorruptPage> corrupt)
      throws IOException {
    try {
      data.read(offset, target);
    } catch (CorruptDataException e) {
      if (!(data instanceof VerifiedDisk verified)) {
        throw e;
      }
      corrupt.addAll(verified.repairs().readWithDamage(offset, target));
    }
  }

  private void writeAround(long newBlock, BlockSource previous, long before, MemorySegment source)
      throws IOException {
    long base = newBlock * blockBytes;
    long after = before + source.byteSize();
    var buffer = pool.buffers.acquire();
    try {
      if (blockBytes <= buffer.byteSize()) {
        load(previous, 0, buffer.asSlice(0, before));
        MemorySegment.copy(source, 0, buffer, before, source.byteSize());
        load(previous, after, buffer.asSlice(after, blockBytes - after));
        data.write(base, buffer.asSlice(0, blockBytes));
      } else {
        resetChecksums(base, false); // the pieces may end within a page
        copyPieces(buffer, previous, base, 0, before);
        data.write(base + before, source);
        copyPieces(buffer, previous, base, after, blockBytes);
      }
    } finally {
      pool.buffers.release(buffer);
    }
  }

  private void copyPieces(MemorySegment buffer, BlockSource previous, long base, long from, long to)
      throws IOException {
    for (long at = from; at < to; ) {
      var piece = buffer.asSlice(0, Math.min(buffer.byteSize() - at % buffer.byteSize(), to - at));
      previous.read(at, piece);
      data.write(base + at, piece);
      at += piece.byteSize();
    }
  }

  private static void load(BlockSource previous, long inBlock, MemorySegment target)
      throws IOException {
    if (target.byteSize() > 0) {
      previous.read(inBlock, target);
    }
  }

  private void resetChecksums(long base, boolean isZeroed) throws IOException {
    if (data instanceof VerifiedDisk verified) {
      verified.reset(base, blockBytes, isZeroed);
    }
  }
}
