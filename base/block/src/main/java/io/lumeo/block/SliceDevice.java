package io.lumeo.block;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// A view of a byte range of another device. A flush flushes the entire parent; closing the slice
/// leaves the parent open.
public final class SliceDevice implements BlockDevice {
  private final BlockDevice parent;
  private final long startBytes;
  private final long sizeBytes;

  /// Creates a slice of `sizeBytes` bytes that starts at `startBytes`.
  ///
  /// @throws StorageException.OutOfRange if the range is not inside the parent
  public SliceDevice(BlockDevice parent, long startBytes, long sizeBytes) throws StorageException {
    parent.checkRange(startBytes, sizeBytes);
    this.parent = parent;
    this.startBytes = startBytes;
    this.sizeBytes = sizeBytes;
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public boolean isReadOnly() {
    return parent.isReadOnly();
  }

  @Override
  public long preferredBlockBytes() {
    return parent.preferredBlockBytes();
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    parent.read(parentOffset(offset, target.byteSize()), target);
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    return parent.tryRead(parentOffset(offset, target.byteSize()), target);
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    parent.write(parentOffset(offset, source.byteSize()), source);
  }

  @Override
  public void writeThrough(long offset, MemorySegment source) throws IOException {
    parent.writeThrough(parentOffset(offset, source.byteSize()), source);
  }

  @Override
  public void flush() throws IOException {
    parent.flush();
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    parent.discard(parentOffset(offset, lengthBytes), lengthBytes);
  }

  @Override
  public void allocate(long offset, long lengthBytes) throws IOException {
    parent.allocate(parentOffset(offset, lengthBytes), lengthBytes);
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    parent.writeZeroes(parentOffset(offset, lengthBytes), lengthBytes, mode);
  }

  @Override
  public boolean zeroesByPunching(long offset, long lengthBytes) {
    return parent.zeroesByPunching(startBytes + offset, lengthBytes);
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    parent.extents(
        parentOffset(offset, lengthBytes),
        lengthBytes,
        (at, length, state) -> visitor.extent(at - startBytes, length, state));
  }

  @Override
  public void close() {
    // The caller owns the parent.
  }

  private long parentOffset(long offset, long lengthBytes) throws StorageException {
    checkRange(offset, lengthBytes);
    return startBytes + offset;
  }
}
