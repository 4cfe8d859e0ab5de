package io.lumeo.persistentdata;

import io.lumeo.block.BlockDevice;
import java.io.Flushable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;

/// A transaction that has ended in memory but is not yet durable. Call [#write] without the
/// metadata lock, then [#complete] under the lock.
public final class SealedTransaction {
  /// The maximum size of one write, in blocks.
  private static final int MAX_RUN = 256;

  private final TransactionManager manager;
  private final BlockDevice device;
  private final SpaceMapRoot metadataRoot;
  private final List<MetadataCacheFrame> frames;

  /// @param frames sorted by block number
  SealedTransaction(
      TransactionManager manager,
      BlockDevice device,
      SpaceMapRoot metadataRoot,
      List<MetadataCacheFrame> frames) {
    this.manager = manager;
    this.device = device;
    this.metadataRoot = metadataRoot;
    this.frames = frames;
  }

  /// The metadata space map after this transaction, for the superblock.
  public SpaceMapRoot metadataRoot() {
    return metadataRoot;
  }

  /// Returns the number of blocks to write, excluding the superblock.
  public int blockCount() {
    return frames.size();
  }

  /// Returns the highest block to write; 0 if there is only the superblock.
  public long lastBlock() {
    return frames.isEmpty() ? 0 : frames.getLast().block();
  }

  /// Makes the transaction durable: writes the sealed blocks and flushes, then writes the
  /// superblock and flushes. The superblock's first sector is the commit point: a crash before it
  /// is durable leaves the previous transaction, a later crash this one.
  ///
  /// @param superblock [TransactionManager#BLOCK_BYTES] filled by the caller; this method sets the
  ///   checksum
  /// @throws IOException if a write or flush fails
  public void write(MemorySegment superblock) throws IOException {
    write(superblock, () -> {});
  }

  /// Like [#write(MemorySegment)], for a transaction that refers to data on other devices.
  ///
  /// @param referenced makes that data durable, while the sealed blocks are on their way
  public void write(MemorySegment superblock, Flushable referenced) throws IOException {
    if (frames.isEmpty()) {
      referenced.flush();
    } else {
      writeFrames();
      device.startWriteback();
      referenced.flush();
      device.flush();
    }
    MetadataBlockChecksum.seal(superblock, 0, MetadataBlockKind.SUPERBLOCK);
    device.write(0, superblock.asSlice(0, TransactionManager.BLOCK_BYTES));
    device.flush();
  }

  /// Writes the frames in ascending order, coalescing adjacent blocks.
  private void writeFrames() throws IOException {
    int maxRun = Math.min(frames.size(), MAX_RUN);
    try (var arena = Arena.ofConfined()) {
      var run = arena.allocate((long) maxRun * TransactionManager.BLOCK_BYTES);
      for (int begin = 0, end; begin < frames.size(); begin = end) {
        end = begin + 1;
        while (end < frames.size()
            && end - begin < maxRun
            && frames.get(end).block() == frames.get(end - 1).block() + 1) {
          end++;
        }
        writeRun(frames.subList(begin, end), run);
      }
    }
  }

  private void writeRun(List<MetadataCacheFrame> neighbors, MemorySegment run) throws IOException {
    long length = 0;
    for (var frame : neighbors) {
      MetadataBlockChecksum.seal(frame.segment(), frame.block(), frame.kind());
      MemorySegment.copy(frame.segment(), 0, run, length, TransactionManager.BLOCK_BYTES);
      length += TransactionManager.BLOCK_BYTES;
    }
    device.write(
        neighbors.getFirst().block() * TransactionManager.BLOCK_BYTES, run.asSlice(0, length));
  }

  /// Releases the blocks that the transaction freed and unpins its frames. Call under the metadata
  /// lock, after [#write] has returned.
  public void complete() {
    manager.complete(this);
  }
}
