package io.lumeo.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.thin.ThinDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// A thin device whose completed writes survive a crash of this process, for clients that
/// reconnect. See [ThinDevice#commitMappings].
record MappingCommittingDevice(ThinDevice device) implements BlockDevice {
  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    device.write(offset, source);
    device.commitMappings();
  }

  @Override
  public void writeThrough(long offset, MemorySegment source) throws IOException {
    device.writeThrough(offset, source);
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    device.discard(offset, lengthBytes);
    device.commitMappings();
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    device.writeZeroes(offset, lengthBytes, mode);
    device.commitMappings();
  }

  /// Writes wait for a commit as they would for a network, and concurrent ones share it.
  @Override
  public boolean isRemote() {
    return true;
  }

  @Override
  public long sizeBytes() {
    return device.sizeBytes();
  }

  @Override
  public boolean isReadOnly() {
    return device.isReadOnly();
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
  public void flush() throws IOException {
    device.flush();
  }

  @Override
  public boolean zeroesByPunching(long offset, long lengthBytes) {
    return device.zeroesByPunching(offset, lengthBytes);
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    device.extents(offset, lengthBytes, visitor);
  }

  @Override
  public void close() {
    device.close();
  }
}
