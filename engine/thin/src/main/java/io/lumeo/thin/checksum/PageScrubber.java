package io.lumeo.thin.checksum;

import static io.lumeo.block.PageChecksums.PAGE_BYTES;
import static io.lumeo.thin.checksum.ChecksumTable.UNKNOWN;
import static io.lumeo.thin.checksum.PoolChecksums.pagesIn;

import io.lumeo.block.StorageException;
import io.lumeo.thin.disk.BadRange;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicLong;

/// Verifies ranges of a [VerifiedDisk] by their position in the data file, from the medium, and
/// computes the checksums that are missing. Thread-safe.
///
/// No volume is locked, so a block may be freed and punched out meanwhile. A mismatch therefore
/// counts only if its block is still in use after the read.
///
/// @param blocks tells which blocks are in use
/// @param fillsGaps false if the pool is read-only
public record PageScrubber(VerifiedDisk data, BlockUsage blocks, boolean fillsGaps) {
  /// A view of the pool's space map.
  @FunctionalInterface
  public interface BlockUsage {
    /// Returns whether the data block that contains this byte is mapped.
    boolean isUsed(long offset) throws IOException;
  }

  /// Scrubs whole pages, and records their damage in the error log.
  ///
  /// @param pages a buffer for them
  public ScrubTotals scrub(long offset, MemorySegment pages) throws IOException {
    long end = offset + pages.byteSize();
    var stored = data.checksums().table.get(offset, pagesIn(pages.byteSize()));
    if (Arrays.stream(stored).noneMatch(checksum -> checksum == UNKNOWN)
        && data.errors.rangesIn(offset, end).isEmpty()
        && tryRead(offset, pages)
        && Arrays.equals(stored, PoolChecksums.of(pages))) {
      return new ScrubTotals(pages.byteSize(), 0, 0, 0);
    }
    try (var _ = data.lock(offset, end)) {
      return examine(offset, pages);
    }
  }

  private ScrubTotals examine(long offset, MemorySegment pages) throws IOException {
    int count = pagesIn(pages.byteSize());
    var unreadable = readAsFarAsPossible(offset, pages);
    var stored = data.checksums().table.get(offset, count);
    var actual = PoolChecksums.of(pages);
    var verified = new PageSet(offset, new BitSet());
    var corrupt = new PageSet(offset, new BitSet());
    var missing = new PageSet(offset, new BitSet());
    long damagedBytes = 0;
    long staleBytes = 0;
    for (int i = 0; i < count; i++) {
      long at = offset + (long) i * PAGE_BYTES;
      if (unreadable.get(i) || has(at, BadRange.State.LOST)) {
        damagedBytes += PAGE_BYTES;
      } else if (stored[i] == actual[i]) {
        verified.pages().set(i);
      } else if (stored[i] == UNKNOWN) {
        (has(at, BadRange.State.CORRUPT) ? corrupt : missing).pages().set(i);
      } else if (data.checksums().mayBeStale(at, at + PAGE_BYTES)) {
        staleBytes += PAGE_BYTES;
      } else if (blocks.isUsed(at)) {
        corrupt.pages().set(i);
      }
    }
    verified.forEachRun(data.errors::clearCorrupt);
    var unlisted = new AtomicLong();
    corrupt.forEachRun((begin, end) ->
        unlisted.addAndGet(data.errors.recordCorrupt(begin, end) ? 0 : end - begin));
    if (fillsGaps && !missing.isEmpty()) {
      missing.pages().stream().forEach(i -> stored[i] = actual[i]);
      data.checksums().replace(offset, stored);
    }
    return new ScrubTotals(
        verified.sizeBytes(),
        damagedBytes + corrupt.sizeBytes(),
        staleBytes + missing.sizeBytes(),
        unlisted.get());
  }

  /// Returns the unreadable pages. Reading each alone also narrows the ranges in the error log.
  private BitSet readAsFarAsPossible(long offset, MemorySegment pages) throws IOException {
    var unreadable = new BitSet();
    if (!tryRead(offset, pages)) {
      for (long at = 0; at < pages.byteSize(); at += PAGE_BYTES) {
        unreadable.set(pagesIn(at), !tryRead(offset + at, pages.asSlice(at, PAGE_BYTES)));
      }
    }
    return unreadable;
  }

  private boolean tryRead(long offset, MemorySegment pages) throws IOException {
    try {
      data.disk.readMedium(offset, pages);
      return true;
    } catch (StorageException | InterruptedIOException notTheMedium) {
      throw notTheMedium;
    } catch (IOException _) {
      return false; // the error log has it
    }
  }

  private boolean has(long page, BadRange.State state) {
    return data.errors.rangesIn(page, page + PAGE_BYTES).stream()
        .anyMatch(range -> range.state() == state);
  }
}
