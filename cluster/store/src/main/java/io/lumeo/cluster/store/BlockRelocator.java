package io.lumeo.cluster.store;

import io.lumeo.block.Invariant;
import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinDevice.Replacement;
import java.io.IOException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;

/// Redirects overwrites of whole blocks to new blocks, which bypass the log, so that their data is
/// written once instead of twice. A block may be overwritten by one write, or by several in one
/// batch. A write of several blocks goes to adjacent ones, with one request to the disk.
///
/// Relocation is optional: without spare space, the overwrite goes through the log. Thread-safe;
/// each call must be part of one [change][GroupCommitter#change].
final class BlockRelocator {
  private static final long UNMAPPED = -1;

  private final ExtentStoreJournal journal;
  private final ChecksummedDevice data;
  private final ExtentStoreSpaceManager space;
  private final long blockBytes;

  /// The largest request, which relocations must not deprive of space.
  private final int headroomBlocks;

  BlockRelocator(
      ExtentStoreJournal journal,
      ChecksummedDevice data,
      ExtentStoreSpaceManager space,
      ExtentGeometry geometry) {
    this.journal = journal;
    this.data = data;
    this.space = space;
    this.blockBytes = geometry.blockBytes();
    this.headroomBlocks = geometry.extentBlocks();
  }

  /// Writes whole blocks to new ones, whether they are holes, shared or overwritten.
  ///
  /// @return the bytes written, which may be none; the rest must be [written][#write] block by
  ///   block
  long writeBlocks(ThinDevice device, long offset, MemorySegment source) throws IOException {
    int blocks = (int) (source.byteSize() / blockBytes);
    if (source
            .elements(MemoryLayout.sequenceLayout(blockBytes, ValueLayout.JAVA_BYTE))
            .anyMatch(ExtentStoreEncoding::isZero)
        || !space.tryClaimSpareBlocks(blocks, headroomBlocks)) {
      return 0;
    }
    try {
      var replaced = device.replace(offset, blocks, offer -> tryFill(offer, source));
      for (var block : replaced) {
        if (block.unsharedBlock() != Replacement.NONE) {
          journal.onRelocated(block.unsharedBlock());
        }
      }
      return replaced.size() * blockBytes;
    } finally {
      space.release(blocks);
    }
  }

  private boolean tryFill(List<Replacement> offer, MemorySegment source) throws IOException {
    for (var block : offer) {
      if (!journal.canFillInPlace(block.dataBlock())
          || (block.unsharedBlock() != Replacement.NONE
              && journal.isReassignedInOpenBatch(block.unsharedBlock()))) {
        return false;
      }
    }
    try {
      for (int begin = 0, end = 1; end <= offer.size(); end++) {
        long first = offer.get(begin).dataBlock();
        if (end == offer.size() || offer.get(end).dataBlock() != first + end - begin) {
          data.fillAdjacent(first, source.asSlice(begin * blockBytes, (end - begin) * blockBytes));
          begin = end;
        }
      }
      return true;
    } catch (StorageException.OutOfSpace _) {
      // Another process has filled the file system. A part may have been written.
      offer.forEach(block -> journal.freeBlocks(block.dataBlock(), block.dataBlock() + 1));
      return false;
    }
  }

  /// Writes a range that lies in one block.
  void write(ThinDevice device, long offset, MemorySegment source) throws IOException {
    if (source.byteSize() < blockBytes) {
      device.write(offset, source);
      relocateIfBuffered(device, offset);
    } else if (!relocate(device, offset, dataBlock(device, offset), to -> data.fill(to, source))) {
      device.write(offset, source);
    }
  }

  /// Relocates the block at `offset` if the open batch has overwritten all its pages.
  void relocateIfBuffered(ThinDevice device, long offset) throws IOException {
    long from = dataBlock(device, offset);
    if (from != UNMAPPED && journal.isFullyBuffered(from)) {
      var _ = relocate(device, offset, from, to -> data.fillFromBatch(to, from));
    }
  }

  /// Writes the content of a new block.
  @FunctionalInterface
  private interface BlockWriter {
    void writeTo(long block) throws IOException;
  }

  /// Returns false if the block stays where it is.
  private boolean relocate(ThinDevice device, long offset, long from, BlockWriter content)
      throws IOException {
    if (from == UNMAPPED || journal.isReassignedInOpenBatch(from)) {
      return false;
    }
    if (!space.tryClaimSpareBlocks(1, headroomBlocks)) {
      return false;
    }
    try {
      boolean relocated = device.relocate(offset, headroomBlocks, to -> tryFill(to, content));
      if (relocated) {
        Invariant.check(
            dataBlock(device, offset) != from,
            "buffered pages are dropped only from an unmapped block",
            from);
        journal.onRelocated(from);
      }
      return relocated;
    } catch (StorageException.OutOfSpace _) {
      return false; // a quota, or another process has filled the file system
    } finally {
      space.release(1);
    }
  }

  /// Declines a recently freed block, which would go through the log too. Such blocks come in long
  /// runs when the allocator catches up with a stream.
  private boolean tryFill(long block, BlockWriter content) throws IOException {
    if (!journal.canFillInPlace(block)) {
      return false;
    }
    try {
      content.writeTo(block);
      return true;
    } catch (StorageException.OutOfSpace e) {
      journal.freeBlocks(block, block + 1); // a part may have been written
      throw e;
    }
  }

  private long dataBlock(ThinDevice device, long offset) throws IOException {
    long[] found = {UNMAPPED};
    device.mappings(
        offset,
        offset + 1,
        (_, dataOffset) -> {
          found[0] = dataOffset / blockBytes;
          return false;
        });
    return found[0];
  }
}
