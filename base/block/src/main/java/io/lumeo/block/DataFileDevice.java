package io.lumeo.block;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.function.LongSupplier;

/// A file or block device that holds the data of many volumes. It keeps their writes from piling up
/// in the page cache, where a flush for one volume would wait for those of all others. Thread-safe.
///
/// Blocking reads use the page cache. The kernel's readahead is off, because neighbors in the file
/// are often not neighbors in a volume; callers [prefetch][#prefetch] instead. See decision 0048.
public abstract sealed class DataFileDevice implements BlockDevice
    permits DirectFileDevice, BufferedFileDevice {
  final FileDevice file;

  DataFileDevice(FileDevice file) {
    this.file = file;
    file.disableReadahead();
  }

  /// Takes ownership of a file, and writes it with direct I/O if that is safe on its file system.
  ///
  /// @param clock monotonic nanoseconds
  /// @throws IOException if the file cannot be opened a second time
  public static DataFileDevice of(FileDevice file, LongSupplier clock) throws IOException {
    return file.supportsDirectWrites()
        ? new DirectFileDevice(file)
        : new BufferedFileDevice(file, clock);
  }

  /// Returns the file. It must not be written directly.
  public FileDevice file() {
    return file;
  }

  @Override
  public long sizeBytes() {
    return file.sizeBytes();
  }

  @Override
  public boolean isReadOnly() {
    return file.isReadOnly();
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    file.read(offset, target);
  }

  @Override
  public void readUncached(long offset, MemorySegment target) throws IOException {
    file.readUncached(offset, target);
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    return file.tryRead(offset, target);
  }

  @Override
  public void prefetch(long offset, long lengthBytes) {
    file.prefetch(offset, lengthBytes);
  }

  @Override
  public boolean findsHolesQuickly() {
    return file.findsHolesQuickly();
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    file.extents(offset, lengthBytes, visitor);
  }

  @Override
  public void allocate(long offset, long lengthBytes) throws IOException {
    file.allocate(offset, lengthBytes);
  }

  @Override
  public Optional<HostSpace> hostSpace() throws IOException {
    return file.hostSpace();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
