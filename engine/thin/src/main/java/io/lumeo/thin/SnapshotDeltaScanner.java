package io.lumeo.thin;

import io.lumeo.block.ExtentState;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Finds the extents in which two snapshots may differ, merging adjacent ones. It compares
/// mappings: virtual blocks that map to the same data block are identical.
///
/// No lock is held. The caller has both snapshots open, so they cannot be deleted, and they are not
/// written, so their trees are stable.
final class SnapshotDeltaScanner {
  private final PoolMetadata metadata;
  private final ThinDeviceState snapshot;
  private final long blockBytes;
  private final long end;

  /// The number of virtual blocks that the external origin covers.
  private final long coveredBlocks;

  private final ExtentVisitor visitor;

  /// The pending extent, not yet reported. Everything before its end has been scanned.
  private long runBegin;

  private long runEnd;
  private @Nullable ExtentState runState;
  private boolean proceed = true;

  /// Scans from byte offset `begin`.
  SnapshotDeltaScanner(ThinPool pool, ThinDeviceState snapshot, long begin, ExtentVisitor visitor) {
    this.metadata = pool.metadata();
    this.snapshot = snapshot;
    this.blockBytes = pool.dataBlockBytes();
    this.end = snapshot.sizeBytes;
    this.visitor = visitor;
    this.runBegin = begin;
    this.runEnd = begin;
    var origin = snapshot.externalOrigin;
    this.coveredBlocks =
        origin == null ? 0 : Math.ceilDiv(Math.min(origin.sizeBytes(), end), blockBytes);
  }

  /// Compares the snapshot with `older`, which has the same external origin, if any. If `older` is
  /// null, compares it with an empty volume.
  void scan(@Nullable ThinDeviceState older) throws IOException {
    long first = runEnd / blockBytes;
    if (older == null) {
      addAllFrom(first);
    } else {
      addDifferencesFrom(first, older);
    }
    emit();
  }

  /// Visits the mappings that are older than a time on the snapshot clock.
  void scanOlderThan(int time) throws IOException {
    metadata.forEachDifference(
        null,
        snapshot,
        runEnd / blockBytes,
        Math.ceilDiv(end, blockBytes),
        (block, _, mapping) ->
            BlockMapping.time(mapping) >= time || add(block, block + 1, ExtentState.DATA));
    emit();
  }

  private void addDifferencesFrom(long first, ThinDeviceState older) throws IOException {
    long common = Math.min(older.sizeBytes, end);
    metadata.forEachDifference(
        older,
        snapshot,
        first,
        Math.ceilDiv(common, blockBytes),
        (block, oldMapping, newMapping) ->
            BlockMapping.dataBlock(oldMapping) == BlockMapping.dataBlock(newMapping)
                || add(
                    block,
                    block + 1,
                    hasData(block, newMapping) ? ExtentState.DATA : ExtentState.HOLE));
    if (common < end) {
      // Include the older snapshot's last block, which it may have exposed only in part.
      addAllFrom(Math.max(first, common / blockBytes));
    }
  }

  private boolean hasData(long virtualBlock, long mapping) {
    return mapping != BlockMapping.HOLE || virtualBlock < coveredBlocks;
  }

  private void addAllFrom(long first) throws IOException {
    if (first < coveredBlocks) {
      add(first, coveredBlocks, ExtentState.DATA);
    }
    metadata.forEachDifference(
        null,
        snapshot,
        Math.max(first, coveredBlocks),
        Math.ceilDiv(end, blockBytes),
        (block, _, _) -> add(block, block + 1, ExtentState.DATA));
  }

  /// Returns whether to continue.
  private boolean add(long firstBlock, long endBlock, ExtentState state) throws IOException {
    long from = Math.max(firstBlock * blockBytes, runEnd);
    long to = Math.min(endBlock * blockBytes, end);
    if (from < to) {
      if (state != runState || from > runEnd) {
        emit();
        runBegin = from;
        runState = state;
      }
      runEnd = to;
    }
    return proceed;
  }

  private void emit() throws IOException {
    if (proceed && runState != null) {
      proceed = visitor.extent(runBegin, runEnd - runBegin, runState);
    }
  }
}
