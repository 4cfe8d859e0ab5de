package io.lumeo.cluster.store;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.WriteZeroesMode;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// A block device that gives the pool access to a store file through the [ExtentStoreJournal].
///
/// Its flush does nothing. The pool flushes only to order its writes, which an atomic batch does
/// not need; the store controls durability by committing the batch.
class JournaledDevice implements BlockDevice {
  final ExtentStoreJournal journal;
  private final ExtentStoreFileType part;

  JournaledDevice(ExtentStoreJournal journal, ExtentStoreFileType part) {
    this.journal = journal;
    this.part = part;
  }

  @Override
  public long sizeBytes() {
    return journal.file(part).sizeBytes();
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    checkRange(offset, target.byteSize());
    journal.read(part, offset, target);
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    checkRange(offset, source.byteSize());
    journal.write(part, offset, source);
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    for (long done = 0; done < lengthBytes; done += ExtentStoreEncoding.PAGE) {
      write(
          offset + done,
          ExtentStoreEncoding.ZEROES.asSlice(
              0, Math.min(ExtentStoreEncoding.PAGE, lengthBytes - done)));
    }
  }

  /// Leaves the old bytes.
  @Override
  public void discard(long offset, long lengthBytes) {}

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    if (lengthBytes > 0) {
      visitor.extent(offset, lengthBytes, ExtentState.DATA);
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
