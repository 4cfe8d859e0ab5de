package io.lumeo.cluster.store;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// One file of a store: a label, then content. Offsets are bytes within the content. Thread-safe.
///
/// @param name what messages call it
record ExtentStoreFile(ExtentStoreFileType part, String name, BlockDevice device) {
  ExtentStoreFileLabel readLabel() throws IOException {
    requireSize(0);
    var sector = ExtentStoreEncoding.onHeap(ExtentStoreEncoding.SECTOR);
    device.read(0, sector);
    return ExtentStoreFileLabel.decode(sector, this);
  }

  void writeLabel(ExtentStoreFileLabel label) throws IOException {
    device.write(0, label.encode(part));
  }

  long sizeBytes() {
    return device.sizeBytes() - part.contentOffset;
  }

  void requireSize(long minBytes) throws StorageException.Damaged {
    if (sizeBytes() < minBytes) {
      throw damaged("it is truncated by %d bytes".formatted(minBytes - sizeBytes()));
    }
  }

  /// Extends the file sparsely and durably, unless it is already large enough.
  void growTo(long minBytes) throws IOException {
    if (sizeBytes() < minBytes) {
      device.extend(part.contentOffset + minBytes);
    }
  }

  void read(long offset, MemorySegment target) throws IOException {
    device.read(part.contentOffset + offset, target);
  }

  void readUncached(long offset, MemorySegment target) throws IOException {
    device.readUncached(part.contentOffset + offset, target);
  }

  boolean tryRead(long offset, MemorySegment target) throws IOException {
    return device.tryRead(part.contentOffset + offset, target);
  }

  void write(long offset, MemorySegment source) throws IOException {
    device.write(part.contentOffset + offset, source);
  }

  boolean tryWriteUncached(long offset, MemorySegment source) throws IOException {
    return device.tryWriteUncached(part.contentOffset + offset, source);
  }

  void writeThrough(long offset, MemorySegment source) throws IOException {
    device.writeThrough(part.contentOffset + offset, source);
  }

  void flush() throws IOException {
    device.flush();
  }

  /// Preallocates file system space for a range.
  void allocate(long offset, long lengthBytes) throws IOException {
    device.allocate(part.contentOffset + offset, lengthBytes);
  }

  /// Zeroes a range and keeps it allocated.
  void zero(long offset, long lengthBytes) throws IOException {
    device.writeZeroes(part.contentOffset + offset, lengthBytes, WriteZeroesMode.KEEP_ALLOCATED);
  }

  void punch(long offset, long lengthBytes) throws IOException {
    device.discard(part.contentOffset + offset, lengthBytes);
  }

  boolean isHole(long offset, long lengthBytes) throws IOException {
    boolean[] hole = {true};
    device.extents(
        part.contentOffset + offset,
        lengthBytes,
        (_, _, state) -> {
          hole[0] = state == ExtentState.HOLE;
          return hole[0];
        });
    return hole[0];
  }

  StorageException.Damaged damaged(String reason) {
    return damaged(name, reason);
  }

  static StorageException.Damaged damaged(String name, String reason) {
    return new StorageException.Damaged(
        "%s is damaged: %s; move the store aside so that it is refilled from other replicas"
            .formatted(name, reason));
  }
}
