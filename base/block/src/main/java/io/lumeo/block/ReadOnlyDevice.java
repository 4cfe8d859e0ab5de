package io.lumeo.block;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// A read-only view of another device. Closing the view closes the underlying device.
public final class ReadOnlyDevice implements BlockDevice {
  private final BlockDevice device;
  private final String name;

  /// Creates a view of `device`; `name` identifies it in error messages.
  public ReadOnlyDevice(BlockDevice device, String name) {
    this.device = device;
    this.name = name;
  }

  @Override
  public long sizeBytes() {
    return device.sizeBytes();
  }

  @Override
  public boolean isReadOnly() {
    return true;
  }

  @Override
  public long preferredBlockBytes() {
    return device.preferredBlockBytes();
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    device.read(offset, target);
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    return device.tryRead(offset, target);
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    throw readOnlyError();
  }

  @Override
  public void writeThrough(long offset, MemorySegment source) throws IOException {
    throw readOnlyError();
  }

  /// Does nothing, because this view never writes.
  @Override
  public void flush() {}

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    throw readOnlyError();
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    throw readOnlyError();
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    device.extents(offset, lengthBytes, visitor);
  }

  @Override
  public void extend(long newSizeBytes) throws IOException {
    throw readOnlyError();
  }

  @Override
  public void close() throws IOException {
    device.close();
  }

  private StorageException.ReadOnly readOnlyError() {
    return new StorageException.ReadOnly(
        "%s is read-only; write to a volume or to a clone of it".formatted(name));
  }
}
