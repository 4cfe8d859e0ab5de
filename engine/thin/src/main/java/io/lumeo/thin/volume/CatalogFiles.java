package io.lumeo.thin.volume;

import io.lumeo.block.FileDevice;
import io.lumeo.block.TrustedDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/// Durable writes to the file of a [VolumeCatalog].
final class CatalogFiles {
  private static final System.Logger LOG = System.getLogger(VolumeCatalog.class.getName());

  static final String TEMPORARY_SUFFIX = ".new";

  private CatalogFiles() {}

  /// A write that is safe to repeat.
  @FunctionalInterface
  interface RetryableWrite {
    void run() throws IOException;
  }

  /// Retries a write that an interrupt aborted by closing the channel, so that no change is left
  /// half done. Restores the interrupt status afterwards.
  static void runUninterruptibly(RetryableWrite write) throws IOException {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          write.run();
          return;
        } catch (ClosedByInterruptException _) {
          interrupted |= Thread.interrupted();
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// Replaces a catalog atomically, and returns the new file, open for writing.
  static FileChannel replaceFile(Path path, byte[] bytes) throws IOException {
    var name = String.valueOf(path.getFileName());
    var temporary = name + TEMPORARY_SUFFIX;
    try (var dir = TrustedDirectory.openParentOf(path)) {
      var fresh = dir.create(temporary, TrustedDirectory.PRIVATE);
      try {
        dir.chownToOwner(temporary);
        disableCopyOnWrite(dir, temporary);
        writeFully(fresh, bytes, 0);
        fresh.force(true);
        dir.rename(temporary, name);
        return fresh;
      } catch (IOException e) {
        fresh.close();
        dir.delete(temporary);
        throw e;
      }
    }
  }

  /// Otherwise an append to the last block would need space beyond the reserve.
  private static void disableCopyOnWrite(TrustedDirectory dir, String name) {
    try (var device = dir.openDevice(name, FileDevice.AccessMode.READ_WRITE)) {
      device.disableCopyOnWrite();
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.DEBUG,
          "cannot disable copy-on-write for {0}: {1}",
          name,
          e.getMessage());
    }
  }

  static void writeFully(FileChannel channel, byte[] bytes, long position) throws IOException {
    var buffer = ByteBuffer.wrap(bytes);
    while (buffer.hasRemaining()) {
      channel.write(buffer, position + buffer.position());
    }
  }
}
