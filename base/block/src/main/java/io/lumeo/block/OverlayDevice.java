package io.lumeo.block;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A copy-on-write overlay that reads from a base device and redirects writes to a scratch device.
///
/// It allows inspections that need a few writes, such as a journal replay. Nothing is durable,
/// because the page map is only in memory. Writes are serialized. A discarded range reads as zeroes
/// and uses scratch space like a write.
public final class OverlayDevice implements BlockDevice {
  private static final int PAGE_BYTES = 4096;
  private static final MemorySegment ZEROES = MemorySegment.ofArray(new byte[1 << 16]);

  private final BlockDevice base;
  private final BlockDevice scratch;
  private final long sizeBytes;

  /// Maps the index of each written page to its offset in `scratch`.
  private final ConcurrentHashMap<Long, Long> pages = new ConcurrentHashMap<>();

  private final ReentrantLock writeLock = new ReentrantLock();
  private volatile @Nullable IOException scratchFailure;
  private volatile StorageException.@Nullable Unavailable baseFailure;
  private volatile boolean closed;

  /// An overlay that reads as `base`. The caller closes both devices, after this one.
  ///
  /// @param base is never written to, and must not change
  /// @param scratch its size bounds how much may be written, in pages of 4 KiB
  public OverlayDevice(BlockDevice base, BlockDevice scratch) {
    this.base = base;
    this.scratch = scratch;
    this.sizeBytes = base.sizeBytes();
  }

  /// The error if the scratch device failed or ran out of space. Any inspection result is then
  /// inconclusive for the base.
  public Optional<IOException> scratchFailure() {
    return Optional.ofNullable(scratchFailure);
  }

  /// The error if the base became unreachable. An unreadable block does not count.
  public Optional<StorageException.Unavailable> baseFailure() {
    return Optional.ofNullable(baseFailure);
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    check(offset, target.byteSize());
    readBase(offset, target);
    for (long done = 0; done < target.byteSize(); ) {
      long at = offset + done;
      var part = withinOnePage(at, target.asSlice(done));
      var scratchOffset = pages.get(at / PAGE_BYTES);
      if (scratchOffset != null) {
        onScratch(() -> scratch.read(scratchOffset + at % PAGE_BYTES, part));
      }
      done += part.byteSize();
    }
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    check(offset, target.byteSize());
    return false;
  }

  private static MemorySegment withinOnePage(long offset, MemorySegment bytes) {
    return bytes.asSlice(0, Math.min(bytes.byteSize(), PAGE_BYTES - offset % PAGE_BYTES));
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    check(offset, source.byteSize());
    writeLock.lock();
    try {
      for (long done = 0; done < source.byteSize(); ) {
        var part = withinOnePage(offset + done, source.asSlice(done));
        writeWithinOnePage(offset + done, part);
        done += part.byteSize();
      }
    } finally {
      writeLock.unlock();
    }
  }

  private void writeWithinOnePage(long offset, MemorySegment part) throws IOException {
    long page = offset / PAGE_BYTES;
    long begin = page * PAGE_BYTES;
    var known = pages.get(page);
    if (known != null) {
      onScratch(() -> scratch.write(known + offset - begin, part));
      return;
    }
    var fullPage = MemorySegment.ofArray(new byte[(int) Math.min(PAGE_BYTES, sizeBytes - begin)]);
    if (part.byteSize() < fullPage.byteSize()) {
      readBase(begin, fullPage);
    }
    fullPage.asSlice(offset - begin).copyFrom(part);
    onScratch(() -> {
      long scratchOffset = nextScratchOffset();
      scratch.write(scratchOffset, fullPage);
      pages.put(page, scratchOffset); // last, so that no reader finds the page half filled
    });
  }

  private void readBase(long offset, MemorySegment target) throws IOException {
    try {
      base.read(offset, target);
    } catch (StorageException.Unavailable e) {
      baseFailure = e;
      throw e;
    }
  }

  private interface IoAction {
    void run() throws IOException;
  }

  private void onScratch(IoAction io) throws IOException {
    try {
      io.run();
    } catch (IOException e) {
      scratchFailure = e;
      throw e;
    }
  }

  private long nextScratchOffset() throws StorageException {
    long scratchOffset = pages.mappingCount() * PAGE_BYTES;
    if (scratchOffset + PAGE_BYTES > scratch.sizeBytes()) {
      throw new StorageException.OutOfSpace(
          "the overlay is full: it holds at most %d bytes of temporary writes"
              .formatted(scratchOffset));
    }
    return scratchOffset;
  }

  @Override
  public void flush() throws IOException {
    check(0, 0);
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    writeZeroes(offset, lengthBytes, WriteZeroesMode.MAY_PUNCH);
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    check(offset, lengthBytes);
    for (long done = 0; done < lengthBytes; done += ZEROES.byteSize()) {
      write(offset + done, ZEROES.asSlice(0, Math.min(ZEROES.byteSize(), lengthBytes - done)));
    }
  }

  @Override
  public boolean zeroesByPunching(long offset, long lengthBytes) {
    return false;
  }

  /// Reports the whole range as data; holes are not tracked.
  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    check(offset, lengthBytes);
    if (lengthBytes > 0) {
      visitor.extent(offset, lengthBytes, ExtentState.DATA);
    }
  }

  @Override
  public void close() {
    closed = true;
  }

  private void check(long offset, long lengthBytes) throws StorageException {
    if (closed) {
      throw new StorageException.Unavailable("the overlay device is closed");
    }
    checkRange(offset, lengthBytes);
  }
}
