package io.lumeo.nbd.writer;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.nbd.NbdExport;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// An export that holds no volume open and fails all I/O. A reconnecting client would keep its
/// requests waiting if the handshake were rejected instead.
public record InaccessibleExport(String name, String description, long sizeBytes)
    implements NbdExport, BlockDevice {

  /// Closes `export`, and returns its replacement.
  ///
  /// @throws IOException if closing it fails
  public static InaccessibleExport replacing(NbdExport export) throws IOException {
    try (export) {
      return new InaccessibleExport(
          export.name(), export.uuid().orElse(""), export.device().sizeBytes());
    }
  }

  @Override
  public BlockDevice device() {
    return this;
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    throw failure();
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    throw failure();
  }

  @Override
  public void flush() throws IOException {
    throw failure();
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    throw failure();
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    throw failure();
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    throw failure();
  }

  @Override
  public void close() {}

  private StorageException failure() {
    return new StorageException.Unavailable(
        "'%s' was detached by force or taken over, or has lost unflushed writes; stop this client, and see the volume's holders and the server's log"
            .formatted(name));
  }
}
