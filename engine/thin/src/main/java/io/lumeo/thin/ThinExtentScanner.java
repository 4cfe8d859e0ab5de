package io.lumeo.thin;

import io.lumeo.block.ExtentState;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Reports the extents in a range of a thin device, merging adjacent ones of equal state. It reads
/// mappings in batches so that no lock is held while the visitor runs.
final class ThinExtentScanner {
  /// The number of mappings read per acquisition of the device lock.
  private static final int BATCH_SIZE = 1024;

  private final ThinPool pool;
  private final ThinDeviceState state;
  private final long blockBytes;
  private final long end;
  private final ExtentVisitor visitor;
  private long runBegin;
  private long runEnd;
  private @Nullable ExtentState runState;
  private boolean proceed = true;

  ThinExtentScanner(
      ThinPool pool, ThinDeviceState state, long begin, long end, ExtentVisitor visitor) {
    this.pool = pool;
    this.state = state;
    this.blockBytes = pool.dataBlockBytes();
    this.runBegin = begin;
    this.runEnd = begin;
    this.end = end;
    this.visitor = visitor;
  }

  void scan() throws IOException {
    long endBlock = Math.ceilDiv(end, blockBytes);
    long[] blocks = new long[BATCH_SIZE];
    long[] mappings = new long[BATCH_SIZE];
    long from = runBegin / blockBytes;
    while (proceed && from < endBlock) {
      int count = collect(from, endBlock, blocks, mappings);
      for (int i = 0; i < count && proceed; i++) {
        extendTo(blocks[i] * blockBytes, hole());
        extendTo((blocks[i] + 1) * blockBytes, stateOf(blocks[i], mappings[i]));
      }
      from = count < BATCH_SIZE ? endBlock : blocks[count - 1] + 1;
    }
    if (proceed) {
      extendTo(end, hole());
      emit();
    }
  }

  private int collect(long from, long to, long[] blocks, long[] mappings) throws IOException {
    int[] count = {0};
    pool.metadata()
        .forEachMapping(
            state,
            from,
            to,
            (virtualBlock, mapping) -> {
              blocks[count[0]] = virtualBlock;
              mappings[count[0]++] = mapping;
              return count[0] < BATCH_SIZE;
            });
    return count[0];
  }

  private ExtentState stateOf(long virtualBlock, long mapping) throws IOException {
    return pool.metadata().isShared(state, virtualBlock, mapping)
        ? ExtentState.SHARED
        : ExtentState.DATA;
  }

  /// The state of an unmapped block: a write needs space, and with an external origin the block has
  /// data.
  private ExtentState hole() {
    return state.externalOrigin == null ? ExtentState.HOLE : ExtentState.SHARED;
  }

  private void extendTo(long position, ExtentState next) throws IOException {
    long to = Math.min(position, end);
    if (to <= runEnd) {
      return;
    }
    if (next != runState) {
      emit();
      runBegin = runEnd;
      runState = next;
    }
    runEnd = to;
  }

  private void emit() throws IOException {
    if (proceed && runState != null && runEnd > runBegin) {
      proceed = visitor.extent(runBegin, runEnd - runBegin, runState);
    }
  }
}
