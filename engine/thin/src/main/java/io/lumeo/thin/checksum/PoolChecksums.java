package io.lumeo.thin.checksum;

import static io.lumeo.block.PageChecksums.PAGE_BYTES;
import static io.lumeo.thin.checksum.ChecksumTable.UNKNOWN;

import io.lumeo.block.CombinedCrc;
import io.lumeo.block.PageChecksums;
import io.lumeo.block.StorageException;
import java.io.Flushable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Keeps a pool's checksums consistent with its data through crashes. Thread-safe.
///
/// Checksums are written lazily, so a client's flush costs nothing here. Two rules make that safe:
///
/// 1. A write first marks its region in the [WriteIntentBitmap]. After a crash, the checksums of
///    the writable blocks in marked regions are *stale*, and are computed again.
/// 2. The checksums are [synced][#sync] before a block becomes shared or read-only. Those of such
///    blocks therefore hold through any crash.
public final class PoolChecksums {
  /// With smaller regions, scattered writes would often wait for a mark.
  public static final long REGION_BYTES = 64 << 20;

  /// A checkpoint must clear at least one in so many marks to be worth its writes.
  private static final int MARKS_PER_IDLE_MARK = 8;

  final ChecksumTable table;
  final WriteIntentBitmap intents;

  private final ChecksumFile file;
  private volatile boolean hasStale;

  /// @param dataBytes the current size of the data file
  public PoolChecksums(ChecksumFile file, LongSupplier dataBytes) throws StorageException {
    this.file = file;
    table = new ChecksumTable(file, dataBytes);
    intents = new WriteIntentBitmap(file);
    hasStale = intents.hasInherited();
  }

  public ChecksumFile file() {
    return file;
  }

  /// Returns the coverage, without blocking.
  public ChecksumCoverage coverage() {
    return table.hasLoss() ? ChecksumCoverage.NONE : file.coverage();
  }

  /// Stores the coverage after a step of a scrub, unless checksums were lost during it.
  public void setCoverage(ChecksumCoverage coverage) throws IOException {
    file.setCoverage(coverage);
    storeLoss();
  }

  /// Makes all checksums durable.
  public void sync() throws IOException {
    table.sync();
    storeLoss();
  }

  /// Clears the marks of the regions without a write since the last call, if they are many enough.
  /// Not reentrant.
  ///
  /// @param data makes the data durable
  public void checkpoint(Flushable data) throws IOException {
    var idle = intents.takeIdle();
    if (!idle.isEmpty() && idle.cardinality() * MARKS_PER_IDLE_MARK >= intents.count()) {
      data.flush();
      sync();
      intents.clear(idle);
    }
  }

  /// Makes the checksums durable and clears this process's marks. The data must be durable, and no
  /// write may be in progress.
  public void finalCheckpoint() throws IOException {
    var _ = intents.takeIdle();
    sync();
    intents.clear(intents.takeIdle());
    file.flush();
  }

  /// Returns whether this process has marks left for a [#checkpoint] to clear.
  public boolean hasMarks() {
    return intents.count() > 0;
  }

  // After a crash

  /// Returns whether a crash has left marks.
  public boolean needsRecovery() {
    return intents.hasInherited();
  }

  /// Returns whether a crash has left a mark on any of the bytes `[begin, end)` of the data file.
  public boolean wasBeingWritten(long begin, long end) {
    return intents.isInherited(begin, end);
  }

  /// Returns whether the checksums of a writable block in this range may be stale.
  public boolean mayBeStale(long begin, long end) {
    return hasStale && wasBeingWritten(begin, end);
  }

  /// Records that no stale checksum is left.
  public void onStaleDropped() {
    hasStale = false;
  }

  /// Ends the recovery, when the marked regions have checksums again.
  public void endRecovery() throws IOException {
    sync();
    intents.clearInherited();
  }

  /// Returns the checksums of whole pages of the data file, unless one of them is missing or stale.
  Optional<int[]> recorded(long offset, long lengthBytes) throws StorageException {
    var recorded = table.get(offset, pagesIn(lengthBytes));
    return mayBeStale(offset, offset + lengthBytes)
            || Arrays.stream(recorded).anyMatch(checksum -> checksum == UNKNOWN)
        ? Optional.empty()
        : Optional.of(recorded);
  }

  /// Returns the stored form of the checksums of whole pages.
  static int[] of(MemorySegment pages) {
    var checksums = PageChecksums.of(pages, new CombinedCrc());
    for (int i = 0; i < checksums.length; i++) {
      if (checksums[i] == UNKNOWN) {
        checksums[i] = 1;
      }
    }
    return checksums;
  }

  /// Returns whether any page differs from a checksum that is known.
  static boolean mismatch(int[] stored, int[] actual) {
    for (int i = 0; i < stored.length; i++) {
      if (stored[i] != actual[i] && stored[i] != UNKNOWN) {
        return true;
      }
    }
    return false;
  }

  static int pagesIn(long lengthBytes) {
    return Math.toIntExact(lengthBytes / PAGE_BYTES);
  }

  /// Replaces checksums without a write to the data, so without a mark.
  void replace(long offset, int[] checksums) throws IOException {
    file.beginUse();
    table.requireWritable();
    table.set(offset, checksums);
  }

  private void storeLoss() throws IOException {
    if (table.takeLoss()) {
      file.setCoverage(ChecksumCoverage.NONE);
    }
  }
}
