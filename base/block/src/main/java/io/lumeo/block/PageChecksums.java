package io.lumeo.block;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.zip.Checksum;

/// The checksum of each 4 KiB page, with which pools and datanodes verify their data. Only whole
/// pages can be verified, so this also widens unaligned reads and writes.
public final class PageChecksums {
  public static final int PAGE_BYTES = 4096;

  /// Reads and verifies whole pages.
  @FunctionalInterface
  public interface PageReader {
    /// Fills `pages`, starting at the aligned `offset`.
    void read(long offset, MemorySegment pages) throws IOException;
  }

  private PageChecksums() {}

  /// Returns the checksum of each page.
  ///
  /// @param pages a whole number of pages
  public static int[] of(MemorySegment pages, Checksum crc) {
    var checksums = new int[Math.toIntExact(pages.byteSize() / PAGE_BYTES)];
    var buffer =
        pages.heapBase().filter(array -> !(array instanceof byte[])).isPresent()
            ? ByteBuffer.wrap(pages.toArray(ValueLayout.JAVA_BYTE)) // it has no view as a buffer
            : pages.asByteBuffer();
    for (int page = 0; page < checksums.length; page++) {
      crc.reset();
      crc.update(buffer.limit((page + 1) * PAGE_BYTES));
      checksums[page] = (int) crc.getValue();
    }
    return checksums;
  }

  /// Returns whether `bytes` at `offset` consist of whole pages.
  public static boolean isAligned(long offset, MemorySegment bytes) {
    return (offset | bytes.byteSize()) % PAGE_BYTES == 0;
  }

  /// Returns the start of the page that contains `offset`.
  public static long pageStart(long offset) {
    return offset - offset % PAGE_BYTES;
  }

  /// Returns the first page boundary at or after `offset`.
  public static long pageEnd(long offset) {
    return pageStart(offset + PAGE_BYTES - 1);
  }

  /// Reads any range, by reading the pages that it overlaps.
  public static void read(long offset, MemorySegment target, PageReader reader) throws IOException {
    if (isAligned(offset, target)) {
      reader.read(offset, target);
    } else {
      var pages = allocateCoveringPages(offset, target);
      reader.read(pageStart(offset), pages);
      target.copyFrom(pages.asSlice(offset % PAGE_BYTES, target.byteSize()));
    }
  }

  /// Returns the pages that a write overlaps, with the write applied. It reads only those that the
  /// write covers in part.
  public static MemorySegment merge(long offset, MemorySegment source, PageReader reader)
      throws IOException {
    if (isAligned(offset, source)) {
      return source;
    }
    var pages = allocateCoveringPages(offset, source);
    long head = offset % PAGE_BYTES;
    long last = pages.byteSize() - PAGE_BYTES;
    if (head != 0) {
      reader.read(offset - head, pages.asSlice(0, PAGE_BYTES));
    }
    if ((head + source.byteSize()) % PAGE_BYTES != 0 && (head == 0 || last > 0)) {
      reader.read(offset - head + last, pages.asSlice(last, PAGE_BYTES));
    }
    MemorySegment.copy(source, 0, pages, head, source.byteSize());
    return pages;
  }

  private static MemorySegment allocateCoveringPages(long offset, MemorySegment bytes) {
    long lengthBytes = pageEnd(offset + bytes.byteSize()) - pageStart(offset);
    return MemorySegment.ofArray(new byte[Math.toIntExact(lengthBytes)]);
  }
}
