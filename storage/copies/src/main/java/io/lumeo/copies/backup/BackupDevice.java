package io.lumeo.copies.backup;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.concurrent.locks.ReentrantLock;

/// A backup as a read-only device. It downloads slots on demand, and caches them on another device.
/// Thread-safe.
///
/// The cache is direct-mapped. Its number of lines is odd, so that the metadata that file systems
/// place at regular distances does not compete for a few lines.
public final class BackupDevice implements BlockDevice {
  private final BackupImage image;
  private final ImageLayout layout;
  private final BlockDevice cache;
  private final CacheLine[] lines;
  private volatile boolean closed;

  private static final class CacheLine {
    final ReentrantLock lock = new ReentrantLock();
    int slot = -1;
  }

  /// Creates the device.
  ///
  /// @param cache scratch space, which the caller closes after this device
  /// @throws StorageException.InvalidArgument if the cache cannot hold one blob
  public BackupDevice(BackupImage image, BlockDevice cache) throws StorageException {
    this.image = image;
    this.layout = image.layout();
    this.cache = cache;
    long capacity = Math.min(cache.sizeBytes() / layout.blobBytes(), layout.slots() + 1L);
    if (capacity == 0) {
      throw new StorageException.InvalidArgument(
          "the cache is too small; specify at least " + HumanFormat.bytes(layout.blobBytes()));
    }
    lines = new CacheLine[(int) ((capacity - 1) | 1)];
    Arrays.setAll(lines, _ -> new CacheLine());
  }

  @Override
  public long sizeBytes() {
    return layout.sizeBytes();
  }

  @Override
  public boolean isReadOnly() {
    return true;
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    check(offset, target.byteSize());
    for (long done = 0; done < target.byteSize(); ) {
      int slot = layout.slotAt(offset + done);
      long within = offset + done - layout.offset(slot);
      var part =
          target.asSlice(done, Math.min(target.byteSize() - done, layout.blobBytes() - within));
      if (image.table().isHole(slot)) {
        part.fill((byte) 0);
      } else {
        readSlot(slot, within, part);
      }
      done += part.byteSize();
    }
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    check(offset, lengthBytes);
    long end = offset + lengthBytes;
    for (long at = offset; at < end; ) {
      int slot = layout.slotAt(at);
      boolean isHole = image.table().isHole(slot);
      while (layout.offset(slot) < end && image.table().isHole(slot) == isHole) {
        slot++;
      }
      long until = Math.min(end, layout.offset(slot));
      if (!visitor.extent(at, until - at, isHole ? ExtentState.HOLE : ExtentState.DATA)) {
        return;
      }
      at = until;
    }
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    throw readOnly();
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    throw readOnly();
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    throw readOnly();
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    closed = true;
  }

  private void readSlot(int slot, long within, MemorySegment target) throws IOException {
    var line = lines[slot % lines.length];
    long cacheOffset = layout.offset(slot % lines.length);
    line.lock.lock();
    try {
      if (line.slot != slot) {
        var content = image.read(slot);
        line.slot = -1;
        cache.write(cacheOffset, MemorySegment.ofArray(content));
        line.slot = slot;
      }
      cache.read(cacheOffset + within, target);
    } catch (Damaged | StorageException.OutOfSpace e) {
      throw e;
    } catch (StorageException e) {
      throw new StorageException.Unavailable(e.getMessage(), e);
    } finally {
      line.lock.unlock();
    }
  }

  private void check(long offset, long lengthBytes) throws StorageException {
    if (closed) {
      throw new StorageException.Unavailable(
          "backup %s is closed".formatted(image.backup().name()));
    }
    checkRange(offset, lengthBytes);
  }

  private StorageException readOnly() {
    return new StorageException.ReadOnly("backup %s is read-only".formatted(image.backup().name()));
  }
}
