package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.PageChecksums;
import io.lumeo.block.aio.IoCompletion;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.aio.IoQueue.Direction;
import io.lumeo.block.aio.IoResult;
import io.lumeo.thin.blocks.BlockGeometry;
import io.lumeo.thin.blocks.MappedRun;
import io.lumeo.thin.disk.IoScheduler;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/// The asynchronous path of a [ThinDevice]: reads, and overwrites of unshared blocks, in whole
/// pages. Thread-safe.
///
/// Each batch holds a permit and the read locks of its stripes until it completes, as a blocking
/// one does. It waits for its permit without a thread, and is declined instead of waiting for
/// anything else.
final class ThinDeviceSubmitter {
  private final ThinPool pool;
  private final ThinDeviceState state;
  private final ThinDevice device;
  private final ThinDeviceReader reader;
  private final BlockGeometry grid;
  private final BlockDevice data;

  ThinDeviceSubmitter(
      ThinPool pool, ThinDeviceState state, ThinDevice device, ThinDeviceReader reader) {
    this.pool = pool;
    this.state = state;
    this.device = device;
    this.reader = reader;
    this.grid = pool.grid;
    this.data = pool.data();
  }

  /// See [BlockDevice#submit].
  void submit(
      Direction direction, long offset, MemorySegment buffer, IoQueue queue, IoCompletion done) {
    var eligible = IoResult.of(() -> isEligible(direction, offset, buffer));
    if (!eligible.isDone()) {
      done.complete(
          direction == Direction.READ
              ? IoResult.of(() -> device.tryRead(offset, buffer))
              : eligible);
      return;
    }
    var batches = new ArrayList<Batch>(1);
    for (long at = 0, length; at < buffer.byteSize(); at += length) {
      length = grid.lengthOfFirstBatch(offset + at, buffer.byteSize() - at);
      batches.add(new Batch(direction, offset + at, buffer.asSlice(at, length), queue));
    }
    var parts = done.split(batches.size());
    for (var batch : batches) {
      pool.admit(
          state, direction, batch.buffer.byteSize(), queue, permit -> batch.start(permit, parts));
    }
  }

  /// Judges by the first block, without locks, so that few requests wait for a permit in vain.
  private boolean isEligible(Direction direction, long offset, MemorySegment buffer)
      throws IOException {
    if (!data.hasBlockingWrites()
        || buffer.byteSize() == 0
        || !PageChecksums.isAligned(offset, buffer)) {
      return false;
    }
    device.checkRange(offset, buffer.byteSize());
    var metadata = device.requireMetadata();
    long mapping = metadata.lookupCached(state, grid.block(offset));
    return mapping != BlockMapping.UNKNOWN
        && switch (direction) {
          case READ -> !reader.usesCache(offset, buffer.byteSize(), mapping);
          case WRITE ->
              !device.isReadOnly()
                  && mapping != BlockMapping.HOLE
                  && !metadata.isShared(state, grid.block(offset), mapping);
        };
  }

  private final class Batch {
    private final Direction direction;
    private final long offset;
    private final long end;
    private final MemorySegment buffer;
    private final IoQueue queue;
    private final List<MappedRun> runs = new ArrayList<>(1);

    Batch(Direction direction, long offset, MemorySegment buffer, IoQueue queue) {
      this.direction = direction;
      this.offset = offset;
      this.end = offset + buffer.byteSize();
      this.buffer = buffer;
      this.queue = queue;
    }

    void start(IoScheduler.Permit permit, IoCompletion done) {
      var stripes = device.stripes.tryLockShared(grid.block(offset), grid.endBlock(end));
      IoCompletion finish =
          result -> {
            if (stripes != null) {
              stripes.close();
            }
            if (!result.isDone()) {
              permit.cancelTransfer();
            }
            permit.release();
            done.complete(result);
          };
      var found = stripes == null ? IoResult.DECLINED : tryLookUp();
      if (found.isDone()) {
        transfer(permit, finish);
      } else {
        finish.complete(found);
      }
    }

    private IoResult tryLookUp() {
      try {
        return IoResult.of(this::lookUp);
      } catch (RuntimeException | Error e) {
        return IoResult.failed(new IOException(e)); // the locks must be released
      }
    }

    /// Returns false if any block needs the blocking path.
    private boolean lookUp() throws IOException {
      device.checkRange(offset, buffer.byteSize()); // a rollback or shrink may have come first
      var metadata = device.requireMetadata();
      for (long at = offset, length; at < end; at += length) {
        length = grid.lengthInFirstBlock(at, end - at);
        long block = grid.block(at);
        long mapping = metadata.lookupCached(state, block);
        if (mapping == BlockMapping.HOLE
            && direction == Direction.READ
            && state.externalOrigin == null) {
          new MappedRun(at, at + length, mapping, false).appendTo(runs);
        } else if (mapping == BlockMapping.HOLE
            || mapping == BlockMapping.UNKNOWN
            || (direction == Direction.READ
                ? pool.checksums().mayBeStale(metadata, state, block, mapping)
                : !device.isOverwritable(metadata, block, mapping))) {
          return false;
        } else {
          new MappedRun(at, at + length, grid.dataOffset(mapping, at), false).appendTo(runs);
        }
      }
      return direction == Direction.READ || device.areMappingsPreserved();
    }

    private void transfer(IoScheduler.Permit permit, IoCompletion finish) {
      var parts = finish.split(runs.size());
      for (var run : runs) {
        var bytes = run.partOf(buffer, offset);
        if (run.isHole()) {
          bytes.fill((byte) 0);
          parts.complete(IoResult.DONE);
        } else {
          permit.beginTransfer();
          IoCompletion.passOn(
              it -> data.submit(direction, run.dataOffset(), bytes, queue, it),
              result -> complete(parts, result));
        }
      }
    }

    private void complete(IoCompletion parts, IoResult result) {
      if (direction == Direction.WRITE) {
        pool.markDataDirty(state); // even after a failure: a snapshot may capture what was written
      }
      parts.complete(result);
    }
  }
}
