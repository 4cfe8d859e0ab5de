package io.lumeo.thin;

import io.lumeo.block.ExtentState;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.thin.metadata.DeviceState;
import io.lumeo.thin.metadata.Mapping;
import io.lumeo.thin.metadata.PoolMetadata;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Finds the extents in which two snapshots may differ, merging adjacent ones. It compares
/// mappings: virtual blocks that map to the same data block are identical.
///
/// No lock is held. The caller has both snapshots open, so they cannot be deleted, and they are not
/// written, so their trees are stable.
final class SnapshotChanges {
  private final PoolMetadata metadata;
  private final DeviceState snapshot;
  private final long blockBytes;
  private final long end;

  /// The number of virtual blocks that the external origin covers.
  private final long coveredBlocks;

  private final ExtentVisitor visitor;

  /// The pending extent, not yet reported. Everything before its end has been scanned.
  private long runBegin;

  private long runEnd;
  private @Nullable ExtentState runState;
  private boolean wanted = true;

  /// Scans from byte offset `begin`.
  SnapshotChanges(Pool pool, DeviceState snapshot, long begin, ExtentVisitor visitor) {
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
  void tell(@Nullable DeviceState older) throws IOException {
    long first = runEnd / blockBytes;
    if (older == null) {
      addAllFrom(first);
    } else {
      addDifferencesFrom(first, older);
    }
    emit();
  }

  /// Visits the mappings that are older than the snapshot itself.
  void tellInherited() throws IOException {
    metadata.forEachDifference(
        null,
        snapshot,
        runEnd / blockBytes,
        Math.ceilDiv(end, blockBytes),
        (block, _, mapping) ->
            Mapping.time(mapping) >= snapshot.creationTime
                || add(block, block + 1, ExtentState.DATA));
    emit();
  }

  private void addDifferencesFrom(long first, DeviceState older) throws IOException {
    long common = Math.min(older.sizeBytes, end);
    metadata.forEachDifference(
        older,
        snapshot,
        first,
        Math.ceilDiv(common, blockBytes),
        (block, was, is) ->
            Mapping.dataBlock(was) == Mapping.dataBlock(is)
                || add(block, block + 1, shows(block, is) ? ExtentState.DATA : ExtentState.HOLE));
    if (common < end) {
      // Include the older snapshot's last block, which it may have exposed only in part.
      addAllFrom(Math.max(first, common / blockBytes));
    }
  }

  private boolean shows(long virtualBlock, long mapping) {
    return mapping != Mapping.HOLE || virtualBlock < coveredBlocks;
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
    return wanted;
  }

  private void emit() throws IOException {
    if (wanted && runState != null) {
      wanted = visitor.extent(runBegin, runEnd - runBegin, runState);
    }
  }
}
