package io.lumeo.host.image;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// A huge device in which other devices appear one after another, so that a single FUSE file serves
/// them all. No offset is used twice, so the kernel's cache of one device cannot be taken for
/// another's. Thread-safe.
final class WindowedDevice implements BlockDevice {
  private static final long SIZE_BYTES = 1L << 61;

  /// The zeroes after each device, which take the kernel's read-ahead.
  private static final long GAP_BYTES = 1L << 30;

  private final ConcurrentNavigableMap<Long, Window> windows = new ConcurrentSkipListMap<>();

  /// The first window is not at 0, so that every probe and loop device needs an offset.
  private final AtomicLong next = new AtomicLong(GAP_BYTES);

  /// The place of one device. Reads fail once it is closed.
  final class Window implements Closeable {
    private final BlockDevice device;
    private final long offset;
    private final AtomicReference<@Nullable IOException> failure = new AtomicReference<>();

    private Window(BlockDevice device, long offset) {
      this.device = device;
      this.offset = offset;
    }

    long offset() {
      return offset;
    }

    /// Throws the first error of its device, of which programs learn only a number.
    void rethrowFailure() throws IOException {
      var first = failure.get();
      if (first != null) {
        throw first;
      }
    }

    @Override
    public void close() {
      windows.remove(offset);
    }
  }

  private interface Transfer {
    void run(BlockDevice device, long offset, MemorySegment bytes) throws IOException;
  }

  Window add(BlockDevice device) throws StorageException {
    long span = Math.ceilDiv(device.sizeBytes(), GAP_BYTES) * GAP_BYTES + GAP_BYTES;
    var window = new Window(device, next.getAndAdd(span));
    checkRange(window.offset, span);
    windows.put(window.offset, window);
    return window;
  }

  @Override
  public long sizeBytes() {
    return SIZE_BYTES;
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    target.fill((byte) 0);
    if (!transfer(offset, target, BlockDevice::read)) {
      throw new StorageException.InvalidArgument("the image is closed");
    }
  }

  /// Drops a write to a closed window, which is the late writeback of a replayed journal.
  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    var _ = transfer(offset, source, BlockDevice::write);
  }

  /// Returns whether the offset is in an open window, or in the gap after it.
  private boolean transfer(long offset, MemorySegment bytes, Transfer transfer) throws IOException {
    var entry = windows.floorEntry(offset);
    if (entry == null) {
      return false;
    }
    var window = entry.getValue();
    long remaining = window.offset + window.device.sizeBytes() - offset;
    try {
      if (remaining > 0) {
        transfer.run(
            window.device,
            offset - window.offset,
            bytes.asSlice(0, Math.min(remaining, bytes.byteSize())));
      }
    } catch (IOException e) {
      window.failure.compareAndSet(null, e);
      // The reader reports the failure; the NBD server would also log an I/O error.
      throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
    }
    return remaining > -GAP_BYTES;
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    visitor.extent(offset, lengthBytes, ExtentState.DATA);
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    throw new StorageException.Unsupported("zeroes must be written as data");
  }

  @Override
  public void discard(long offset, long lengthBytes) {}

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
