package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.PageChecksums;
import io.lumeo.block.StorageException;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.thin.DataBlockAllocator.Reservation;
import io.lumeo.thin.DiskSpaceWaiter.DiskFullException;
import io.lumeo.thin.OriginReader.StagedOriginBlock;
import io.lumeo.thin.blocks.BlockGeometry;
import io.lumeo.thin.disk.ConcurrentIo;
import io.lumeo.thin.disk.IoScheduler;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One write to a [ThinDevice], which proceeds in batches of blocks. Confined to one thread.
///
/// A batch locks its stripes, reserves the new blocks that it needs, writes, and then maps them.
/// Adjacent data blocks are written with one request, and the others concurrently. While it waits
/// for space or reads an external origin, a write holds no permit, no stripe and no block.
final class ThinDeviceWrite {
  private final ThinPool pool;
  private final ThinDeviceState state;
  private final ThinDevice device;
  private final DataBlockInitializer content;
  private final BlockGeometry grid;
  private final BlockDevice data;
  private final long start;
  private final MemorySegment source;
  private final RangeCheck check;
  private final long end;

  /// The first byte of the device that is still to be written.
  private long position;

  /// The blocks of the external origin that partial first writes need; at most the first and last.
  private final List<StagedOriginBlock> staged = new ArrayList<>(0);

  /// The block that the last batch found missing from [#staged].
  private @Nullable WantedBlock wanted;

  private record WantedBlock(BlockDevice origin, long offset) {}

  /// Revalidates a write under its stripes, because the device may have changed while the write was
  /// blocked.
  @FunctionalInterface
  interface RangeCheck {
    void require(long offset, long lengthBytes) throws IOException;
  }

  /// The part of a batch that lies in one block.
  private static final class Piece {
    private final long offset;
    private final long end;
    private final long mapping;
    private final boolean needsBlock;

    /// Null again once it is mapped.
    private @Nullable Reservation reservation;

    Piece(long offset, long end, long mapping, boolean needsBlock) {
      this.offset = offset;
      this.end = end;
      this.mapping = mapping;
      this.needsBlock = needsBlock;
    }
  }

  /// A request that writes the device's bytes `[offset, end)` unchanged.
  private final class PlainWrite implements ConcurrentIo.Transfer {
    private final long offset;
    private final long dataOffset;
    private long end;

    PlainWrite(long offset, long end, long dataOffset) {
      this.offset = offset;
      this.end = end;
      this.dataOffset = dataOffset;
    }

    @Override
    public void run() throws IOException {
      data.write(dataOffset, bytes(offset, end));
    }
  }

  ThinDeviceWrite(
      ThinPool pool,
      ThinDeviceState state,
      ThinDevice device,
      DataBlockInitializer content,
      long offset,
      MemorySegment source,
      RangeCheck check) {
    this.pool = pool;
    this.state = state;
    this.device = device;
    this.content = content;
    this.grid = pool.grid;
    this.data = pool.data();
    this.start = offset;
    this.source = source;
    this.check = check;
    this.end = offset + source.byteSize();
    this.position = offset;
  }

  /// Writes everything, and waits for space if necessary.
  void run() throws IOException {
    try {
      while (position < end) {
        if (!pool.repeatWhileDiskIsFull(device.writer, () -> writeBatch(true))
            && !stageWantedBlock()) {
          pool.awaitSpace(device.writer);
        }
      }
    } finally {
      pool.deliverEvents();
      for (var block : staged) {
        block.close();
      }
    }
  }

  /// Overwrites in place, up to the first batch that has an unmapped or shared block.
  void overwriteExclusive() throws IOException {
    for (boolean isExclusive = true; isExclusive && position < end; ) {
      isExclusive = pool.repeatWhileDiskIsFull(device.writer, () -> writeBatch(false));
    }
  }

  private boolean stageWantedBlock() throws IOException {
    var block = wanted;
    wanted = null;
    return block != null
        && staged.add(StagedOriginBlock.read(pool, state.id, block.origin(), block.offset()));
  }

  /// Returns false if nothing was written for lack of new blocks, or of a block of the origin.
  private boolean writeBatch(boolean mayAllocate) throws IOException {
    long before = position;
    long batchEnd = position + grid.lengthOfFirstBatch(position, end - position);
    try (var permit = admit(batchEnd)) {
      if (tryOverwrite(batchEnd, permit) || !mayAllocate) {
        return position > before;
      }
      if (!pool.hasTooMuchDirtyMetadata()) {
        writeToNewBlocks(batchEnd, permit);
        return position > before;
      }
    }
    // Without a permit, because a full disk makes this wait long.
    pool.throttleDirtyMetadata(device.writer);
    try (var permit = admit(batchEnd)) {
      writeToNewBlocks(batchEnd, permit);
    }
    return position > before;
  }

  private IoScheduler.Permit admit(long batchEnd) {
    return pool.admit(state, IoQueue.Direction.WRITE, batchEnd - position);
  }

  /// Needs the stripes only in shared mode. Returns false, with no effect, unless all blocks are
  /// mapped and unshared.
  private boolean tryOverwrite(long batchEnd, IoScheduler.Permit permit) throws IOException {
    try (var _ = lockStripes(batchEnd, false)) {
      var pieces = lookUp(batchEnd);
      if (pieces.stream().anyMatch(piece -> piece.needsBlock)) {
        return false;
      }
      transfer(pieces, permit);
      position = batchEnd;
      return true;
    }
  }

  /// Writes as many blocks as there is space for. Looks them up again, because another writer may
  /// have won the race.
  private void writeToNewBlocks(long batchEnd, IoScheduler.Permit permit) throws IOException {
    try (var _ = lockStripes(batchEnd, true)) {
      var pieces = lookUp(batchEnd);
      if (lacksOriginBlock(pieces)) {
        return;
      }
      try {
        var writable = reserve(pieces);
        if (!writable.isEmpty()) {
          transfer(writable, permit);
          if (device.isSnapshot) {
            pool.checksums().sync(); // a refill; no recovery looks at snapshots
          }
          map(writable);
        }
      } finally {
        for (var piece : pieces) {
          if (piece.reservation != null) {
            pool.allocator.cancel(piece.reservation);
          }
        }
      }
    }
  }

  private boolean lacksOriginBlock(List<Piece> pieces) {
    var origin = state.externalOrigin;
    for (var piece : pieces) {
      long blockOffset = piece.offset - grid.offsetInBlock(piece.offset);
      if (origin != null
          && piece.mapping == BlockMapping.HOLE
          && piece.end - piece.offset < pool.dataBlockBytes()
          && content.originCovers(blockOffset)
          && stagedFor(piece) == null) {
        wanted = new WantedBlock(origin, blockOffset);
        return true;
      }
    }
    return false;
  }

  /// A rollback may have replaced the origin since a block was staged.
  private @Nullable StagedOriginBlock stagedFor(Piece piece) {
    for (var block : staged) {
      if (block.origin().equals(state.externalOrigin)
          && grid.block(block.offset()) == grid.block(piece.offset)) {
        return block;
      }
    }
    return null;
  }

  private StripedBlockLocks.RangeGuard lockStripes(long batchEnd, boolean exclusive) {
    return device.stripes.lockRange(grid.block(position), grid.endBlock(batchEnd), exclusive);
  }

  private List<Piece> lookUp(long batchEnd) throws IOException {
    check.require(position, batchEnd - position);
    var metadata = device.requireMetadata();
    var pieces = new ArrayList<Piece>(1);
    for (long at = position; at < batchEnd; at = pieces.getLast().end) {
      long block = grid.block(at);
      long mapping = metadata.lookup(state, block);
      boolean needsBlock =
          mapping == BlockMapping.HOLE || !device.isOverwritable(metadata, block, mapping);
      pieces.add(
          new Piece(at, at + grid.lengthInFirstBlock(at, batchEnd - at), mapping, needsBlock));
    }
    return pieces;
  }

  /// Returns the pieces before the first one that got no block.
  private List<Piece> reserve(List<Piece> pieces) throws IOException {
    var needy = pieces.stream().filter(piece -> piece.needsBlock).toList();
    if (needy.isEmpty()) {
      return pieces;
    }
    var reserved =
        pool.allocator.reserve(
            state,
            grid.block(needy.getFirst().offset),
            needy.stream().map(piece -> piece.mapping == BlockMapping.HOLE).toList());
    for (int i = 0; i < reserved.size(); i++) {
      needy.get(i).reservation = reserved.get(i);
    }
    return reserved.size() == needy.size()
        ? pieces
        : pieces.subList(0, pieces.indexOf(needy.get(reserved.size())));
  }

  private void transfer(List<Piece> pieces, IoScheduler.Permit permit) throws IOException {
    try {
      var transfers = plan(pieces);
      permit.beginTransfer();
      if (data.hasBlockingWrites() && ConcurrentIo.canShare(source)) {
        ConcurrentIo.runAll(transfers, pool.executor());
      } else {
        for (var transfer : transfers) {
          transfer.run();
        }
      }
      permit.release();
    } catch (StorageException.OutOfSpace e) {
      for (var piece : pieces) {
        if (piece.reservation != null) {
          pool.puncher.punchUnused(
              piece.reservation.dataBlock()); // the next attempt takes other blocks
        }
      }
      throw new DiskFullException(e);
    } catch (IOException e) {
      for (var piece : pieces) {
        if (piece.mapping != BlockMapping.HOLE) {
          pool.onFailedIo(grid.block(piece.offset), BlockMapping.dataBlock(piece.mapping));
        }
      }
      throw e;
    } finally {
      pool.markDataDirty(state); // even after a failure: a snapshot may capture what was written
    }
  }

  private List<ConcurrentIo.Transfer> plan(List<Piece> pieces) throws IOException {
    var transfers = new ArrayList<ConcurrentIo.Transfer>(1);
    for (var piece : pieces) {
      var reserved = piece.reservation;
      var bytes = bytes(piece.offset, piece.end);
      if (piece.mapping != BlockMapping.HOLE
          && (reserved != null || !PageChecksums.isAligned(piece.offset, bytes))) {
        pool.checksums()
            .beforePartialWrite(pool.metadata(), state, grid.block(piece.offset), piece.mapping);
      }
      if (reserved == null) {
        addPlainWrite(transfers, piece, BlockMapping.dataBlock(piece.mapping));
      } else if (content.preparePlainWrite(reserved, piece.mapping, piece.offset, bytes)) {
        addPlainWrite(transfers, piece, reserved.dataBlock());
      } else {
        var origin = stagedFor(piece);
        transfers.add(
            () -> content.fill(reserved.dataBlock(), piece.mapping, origin, piece.offset, bytes));
      }
    }
    return transfers;
  }

  private void addPlainWrite(List<ConcurrentIo.Transfer> transfers, Piece piece, long dataBlock) {
    long dataOffset = dataBlock * pool.dataBlockBytes() + grid.offsetInBlock(piece.offset);
    if (!transfers.isEmpty()
        && transfers.getLast() instanceof PlainWrite previous
        && previous.dataOffset + previous.end - previous.offset == dataOffset) {
      previous.end = piece.end;
    } else {
      transfers.add(new PlainWrite(piece.offset, piece.end, dataOffset));
    }
  }

  /// Stops early if metadata space has run out in the meantime.
  private void map(List<Piece> pieces) throws IOException {
    for (var piece : pieces) {
      var reserved = piece.reservation;
      if (reserved != null) {
        long block = grid.block(piece.offset);
        boolean isMapped =
            reserved.additional()
                ? pool.updates.provision(block, reserved)
                : pool.updates.unshare(block, reserved, BlockMapping.dataBlock(piece.mapping));
        if (!isMapped) {
          return;
        }
        piece.reservation = null;
      }
      position = piece.end;
    }
  }

  private MemorySegment bytes(long from, long to) {
    return source.asSlice(from - start, to - from);
  }
}
