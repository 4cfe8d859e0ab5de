package io.lumeo.block;

import static io.lumeo.block.FileDevice.alignDown;
import static io.lumeo.block.FileDevice.alignUp;

import io.lumeo.block.aio.IoCompletion;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.aio.IoResult;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/// Writes a file with `O_DIRECT`, so that a write returns when the disk has it, or with its error.
///
/// Invariant: no page of the file is ever dirty. The kernel can then always drop the cached pages
/// that a write replaces, which keeps cached reads coherent. A write to part of a 4 KiB page
/// therefore reads the page, and writes all of it.
final class DirectFileDevice extends DataFileDevice {
  private static final long PAGE_BYTES = FileDevice.DEVICE_ALIGNMENT_BYTES;
  private static final long BOUNCE_BYTES = 1 << 20;

  private final RangeLock changes = new RangeLock();

  DirectFileDevice(FileDevice file) {
    super(file);
  }

  /// Leaves out a partial page at the end, as a partition may have.
  @Override
  public long sizeBytes() {
    return alignDown(file.sizeBytes());
  }

  @Override
  public boolean hasBlockingWrites() {
    return true;
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    checkWritable(offset, source.byteSize());
    long end = offset + source.byteSize();
    try (var _ = lockPages(offset, end)) {
      if (isAligned(offset, source)) {
        file.writeDirect(offset, source);
      } else if (offset < end) {
        writeThroughBounce(offset, source);
      }
    }
  }

  /// Reads too bypass the page cache here. Only whole pages of an aligned buffer are taken.
  @Override
  public void submit(
      IoQueue.Direction direction,
      long offset,
      MemorySegment buffer,
      IoQueue queue,
      IoCompletion done) {
    long end = offset + buffer.byteSize();
    if (!isAligned(offset, buffer) || offset < 0 || end > sizeBytes()) {
      done.complete(IoResult.DECLINED);
      return;
    }
    if (direction == IoQueue.Direction.READ) {
      file.submitDirect(direction, offset, buffer, queue, done);
      return;
    }
    // For a block device, the kernel does not drop the pages that were cached during such a write.
    var pages = file.isRegular() ? changes.tryLock(offset, end) : null;
    if (pages == null) {
      done.complete(IoResult.DECLINED);
      return;
    }
    IoCompletion.passOn(
        it -> file.submitDirect(direction, offset, buffer, queue, it),
        result -> {
          pages.close();
          done.complete(result);
        });
  }

  private static boolean isAligned(long offset, MemorySegment buffer) {
    return buffer.isNative() && (buffer.address() | offset | buffer.byteSize()) % PAGE_BYTES == 0;
  }

  private void writeThroughBounce(long offset, MemorySegment source) throws IOException {
    long end = offset + source.byteSize();
    try (var arena = Arena.ofConfined()) {
      var bounce =
          arena.allocate(Math.min(BOUNCE_BYTES, alignUp(end) - alignDown(offset)), PAGE_BYTES);
      for (long start = alignDown(offset); start < end; start += bounce.byteSize()) {
        long from = Math.max(start, offset);
        long to = Math.min(start + bounce.byteSize(), end);
        var pages = bounce.asSlice(0, alignUp(to) - start);
        long lastPage = alignUp(to) - PAGE_BYTES;
        if (from > start) {
          file.read(start, pages.asSlice(0, PAGE_BYTES));
        }
        if (to < alignUp(to) && lastPage >= from) {
          file.read(lastPage, pages.asSlice(lastPage - start));
        }
        MemorySegment.copy(source, from - offset, pages, from - start, to - from);
        file.writeDirect(start, pages);
      }
    }
  }

  @Override
  public void flush() throws IOException {
    file.flush();
  }

  /// Punches out the whole pages of the range, and writes zeroes to partial ones.
  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    checkWritable(offset, lengthBytes);
    long end = offset + lengthBytes;
    long firstWhole = Math.min(alignUp(offset), end);
    long endWhole = Math.max(alignDown(end), firstWhole);
    try (var _ = lockPages(firstWhole, endWhole)) {
      file.discard(firstWhole, endWhole - firstWhole);
    }
    FileDevice.writeZeroBytes(this, offset, firstWhole - offset);
    FileDevice.writeZeroBytes(this, endWhole, end - endWhole);
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    checkWritable(offset, lengthBytes);
    long end = offset + lengthBytes;
    long firstWhole = alignUp(offset);
    long endWhole = alignDown(end);
    if (firstWhole < endWhole && tryZeroPages(firstWhole, endWhole, mode)) {
      FileDevice.writeZeroBytes(this, offset, firstWhole - offset);
      FileDevice.writeZeroBytes(this, endWhole, end - endWhole);
    } else {
      FileDevice.writeZeroBytes(this, offset, lengthBytes);
    }
  }

  private boolean tryZeroPages(long start, long end, WriteZeroesMode mode) throws IOException {
    try (var _ = lockPages(start, end)) {
      return file.tryZero(start, end - start, mode);
    }
  }

  @Override
  public void extend(long newSizeBytes) throws IOException {
    if (newSizeBytes % PAGE_BYTES != 0) {
      throw new StorageException.InvalidArgument(
          "cannot extend %s to %d bytes; specify a multiple of %d"
              .formatted(file.path(), newSizeBytes, PAGE_BYTES));
    }
    if (newSizeBytes != sizeBytes()) {
      file.extend(newSizeBytes);
    }
  }

  private void checkWritable(long offset, long lengthBytes) throws StorageException {
    file.checkWritable();
    checkRange(offset, lengthBytes);
  }

  /// Waits for the earlier changes of these pages, which the rewrite of a partial page could undo.
  private RangeLock.Guard lockPages(long offset, long end) {
    return changes.lock(alignDown(offset), alignUp(end));
  }
}
