package io.lumeo.thin.checksum;

import static io.lumeo.block.PageChecksums.PAGE_BYTES;
import static io.lumeo.block.PageChecksums.pageEnd;
import static io.lumeo.block.PageChecksums.pageStart;
import static io.lumeo.thin.checksum.ChecksumTable.UNKNOWN;
import static io.lumeo.thin.checksum.PoolChecksums.pagesIn;

import io.lumeo.block.PageChecksums;
import io.lumeo.thin.disk.CorruptDataException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/// The operations on the damaged pages of a [VerifiedDisk]. All are safe for shared blocks: a crash
/// leaves a page damaged or repaired, and never good with a wrong checksum. Thread-safe.
public final class PageRepairer {
  private final VerifiedDisk data;
  private final PoolChecksums checksums;

  /// A page that does not match its checksum.
  public record CorruptPage(long offset, int checksum) {}

  PageRepairer(VerifiedDisk data) {
    this.data = data;
    this.checksums = data.checksums();
  }

  /// Rewrites the damaged pages for which `candidate` has the content that their checksums demand.
  /// Any source will do, because nothing else is written. Durable on return.
  ///
  /// @param offset a page boundary
  /// @param candidate a partial last page is padded with zeroes
  /// @return the bytes rewritten
  public long heal(long offset, MemorySegment candidate) throws IOException {
    var pages = PageChecksums.merge(offset, candidate, (_, padding) -> padding.fill((byte) 0));
    try (var _ = data.lock(offset, offset + pages.byteSize())) {
      var offered = PoolChecksums.of(pages);
      var stored = checksums.table.get(offset, offered.length);
      var healed =
          PageSet.of(offset, offered.length, i -> offered[i] == stored[i] && isBad(offset, i));
      healed.forEachRun(
          (begin, end) -> data.disk.write(begin, pages.asSlice(begin - offset, end - begin)));
      return healed.sizeBytes();
    }
  }

  /// Replaces content that was already wrong when its checksums were computed. Durable on return.
  ///
  /// @return false, with no effect, if it contradicts the checksum of a page that has failed since
  public boolean rewrite(long offset, MemorySegment good) throws IOException {
    long start = pageStart(offset);
    try (var _ = data.lock(start, pageEnd(offset + good.byteSize()))) {
      var pages = PageChecksums.merge(offset, good, data::readLocked);
      var next = PoolChecksums.of(pages);
      var stored = checksums.table.get(start, next.length);
      for (int i = 0; i < next.length; i++) {
        if (stored[i] != UNKNOWN && stored[i] != next[i] && isBad(start, i)) {
          return false;
        }
      }
      replaceDurably(start, new int[next.length]);
      data.disk.write(start, pages);
      data.disk.flush();
      replaceDurably(start, next);
      return true;
    }
  }

  /// Declares the present content of the damaged bytes `[begin, end)` valid. Durable on return.
  public void accept(long begin, long end) throws IOException {
    long start = pageStart(begin);
    try (var _ = data.lock(start, pageEnd(end))) {
      replaceDurably(start, new int[pagesIn(pageEnd(end) - start)]);
      data.errors.markGood(begin, end);
    }
  }

  /// Reads a range for copy-on-write, including the pages that do not match. The caller must
  /// [mark][#markCorrupt] their copies.
  ///
  /// @throws CorruptDataException if the range has only a part of such a page
  public List<CorruptPage> readWithDamage(long offset, MemorySegment target) throws IOException {
    var corrupt = new ArrayList<CorruptPage>();
    long end = offset + target.byteSize();
    for (long at = offset; at < end; at = pageEnd(at + 1)) {
      var part = target.asSlice(at - offset, Math.min(end, pageEnd(at + 1)) - at);
      try {
        data.read(at, part);
      } catch (CorruptDataException e) {
        if (part.byteSize() < PAGE_BYTES) {
          throw e;
        }
        data.disk.readMedium(at, part);
        corrupt.add(new CorruptPage(at, checksums.table.get(at, 1)[0]));
      }
    }
    return corrupt;
  }

  /// Gives the copies of corrupt pages their original checksums. Durable on return.
  ///
  /// @param distance from each page to its copy, in bytes
  public void markCorrupt(List<CorruptPage> originals, long distance) throws IOException {
    for (var page : originals) {
      long copy = page.offset() + distance;
      checksums.replace(copy, new int[] {page.checksum()});
      data.errors.recordCorrupt(copy, copy + PAGE_BYTES);
    }
    checksums.sync();
    data.errors.save();
  }

  private boolean isBad(long offset, int page) {
    long begin = offset + (long) page * PAGE_BYTES;
    return !data.errors.rangesIn(begin, begin + PAGE_BYTES).isEmpty();
  }

  private void replaceDurably(long offset, int[] next) throws IOException {
    checksums.replace(offset, next);
    checksums.sync();
  }
}
