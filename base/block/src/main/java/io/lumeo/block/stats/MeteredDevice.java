package io.lumeo.block.stats;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.IoResult;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/// A device that records the reads, writes and flushes of another. It omits [#tryRead], which never
/// reaches a disk. Thread-safe if that device is.
///
/// @param device is closed with this one
public record MeteredDevice(BlockDevice device, IoRecorder io) implements BlockDevice {

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    io.measure(IoOperation.READ, target.byteSize(), () -> device.read(offset, target));
  }

  @Override
  public void readUncached(long offset, MemorySegment target) throws IOException {
    io.measure(IoOperation.READ, target.byteSize(), () -> device.readUncached(offset, target));
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    io.measure(IoOperation.WRITE, source.byteSize(), () -> device.write(offset, source));
  }

  @Override
  public boolean tryWriteUncached(long offset, MemorySegment source) throws IOException {
    var recording = io.begin(IoOperation.WRITE, source.byteSize(), _ -> {});
    var result = IoResult.DECLINED;
    try {
      result = device.tryWriteUncached(offset, source) ? IoResult.DONE : IoResult.DECLINED;
      return result.isDone();
    } catch (IOException e) {
      result = IoResult.failed(e);
      throw e;
    } finally {
      recording.complete(result);
    }
  }

  @Override
  public void writeThrough(long offset, MemorySegment source) throws IOException {
    io.measure(IoOperation.WRITE, source.byteSize(), () -> device.writeThrough(offset, source));
  }

  @Override
  public void flush() throws IOException {
    io.measure(IoOperation.FLUSH, 0, device::flush);
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    return device.tryRead(offset, target);
  }

  @Override
  public void prefetch(long offset, long lengthBytes) {
    device.prefetch(offset, lengthBytes);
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
  public boolean hasBlockingWrites() {
    return device.hasBlockingWrites();
  }

  @Override
  public boolean findsHolesQuickly() {
    return device.findsHolesQuickly();
  }

  @Override
  public long preferredBlockBytes() {
    return device.preferredBlockBytes();
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    device.discard(offset, lengthBytes);
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    device.writeZeroes(offset, lengthBytes, mode);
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
  public void allocate(long offset, long lengthBytes) throws IOException {
    device.allocate(offset, lengthBytes);
  }

  @Override
  public void extend(long newSizeBytes) throws IOException {
    device.extend(newSizeBytes);
  }

  @Override
  public Optional<HostSpace> hostSpace() throws IOException {
    return device.hostSpace();
  }

  @Override
  public void close() throws IOException {
    device.close();
  }
}
