package io.lumeo.block;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// A view of a byte range of another device. A flush flushes the entire parent; closing the slice
/// leaves the parent open.
public final class SliceDevice implements BlockDevice {
  private final BlockDevice whole;
  private final long startBytes;
  private final long sizeBytes;

  /// Creates a slice of `sizeBytes` bytes that starts at `startBytes`.
  ///
  /// @throws StorageException.OutOfRange if the range is not inside the parent
  public SliceDevice(BlockDevice whole, long startBytes, long sizeBytes) throws StorageException {
    whole.checkRange(startBytes, sizeBytes);
    this.whole = whole;
    this.startBytes = startBytes;
    this.sizeBytes = sizeBytes;
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public boolean isReadOnly() {
    return whole.isReadOnly();
  }

  @Override
  public long preferredBlockBytes() {
    return whole.preferredBlockBytes();
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    whole.read(inWhole(offset, target.byteSize()), target);
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    return whole.tryRead(inWhole(offset, target.byteSize()), target);
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    whole.write(inWhole(offset, source.byteSize()), source);
  }

  @Override
  public void writeThrough(long offset, MemorySegment source) throws IOException {
    whole.writeThrough(inWhole(offset, source.byteSize()), source);
  }

  @Override
  public void flush() throws IOException {
    whole.flush();
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    whole.discard(inWhole(offset, lengthBytes), lengthBytes);
  }

  @Override
  public void allocate(long offset, long lengthBytes) throws IOException {
    whole.allocate(inWhole(offset, lengthBytes), lengthBytes);
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, ZeroMode mode) throws IOException {
    whole.writeZeroes(inWhole(offset, lengthBytes), lengthBytes, mode);
  }

  @Override
  public boolean zeroesByPunching(long offset, long lengthBytes) {
    return whole.zeroesByPunching(startBytes + offset, lengthBytes);
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    whole.extents(
        inWhole(offset, lengthBytes),
        lengthBytes,
        (at, length, state) -> visitor.extent(at - startBytes, length, state));
  }

  @Override
  public void close() {
    // The caller owns the parent.
  }

  private long inWhole(long offset, long lengthBytes) throws StorageException {
    checkRange(offset, lengthBytes);
    return startBytes + offset;
  }
}
