package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BufferedFileDeviceTest extends BlockDeviceContract {
  private static final long NANOS_PER_WRITE = 1_000_000;

  @TempDir Path directory;

  private final MemorySegment page = Arena.ofAuto().allocate(4096);
  private long nowNanos;

  @Override
  BlockDevice device() throws IOException {
    return new BufferedFileDevice(FileDevice.create(newPath(), SIZE), () -> 0);
  }

  @Test
  void aFlushWaitsForAboutATenthOfASecondOfScatteredWrites() throws IOException {
    var disk = new SlowDisk();
    try (var device = disk.open()) {
      for (int i = 0; i < 5000; i++) {
        device.write(i % 100 * 8192L, page);
      }
    }
    assertThat(disk.longestBacklog).isBetween(100L, 100 + BufferedFileDevice.MIN_REQUESTS);
  }

  @Test
  void aStreamIsLimitedByItsBytes() throws IOException {
    var disk = new SlowDisk();
    try (var device = disk.open()) {
      for (long at = 0; at <= BufferedFileDevice.MIN_BYTES; at += page.byteSize()) {
        device.write(at, page);
      }
    }
    assertThat(disk.longestBacklog).isEqualTo(BufferedFileDevice.MIN_BYTES / page.byteSize());
  }

  @Test
  void theNextFlushReportsAFailedWriteback() throws IOException {
    var disk = new SlowDisk();
    disk.syncAnswer = -Errno.EIO;
    try (var device = disk.open()) {
      for (int i = 0; i < 100; i++) {
        device.write(i * 8192L, page);
      }
      assertThatThrownBy(device::flush).hasMessageContaining("EIO");
      assertThatThrownBy(device::flush).isInstanceOf(StorageException.Unavailable.class);
    }
  }

  private Path newPath() {
    return directory.resolve(UUID.randomUUID().toString());
  }

  private Path newFile() throws IOException {
    var path = newPath();
    FileDevice.create(path, 2 * BufferedFileDevice.MIN_BYTES).close();
    return path;
  }

  /// Takes a millisecond of simulated time to flush each write.
  private final class SlowDisk extends NativeFileHandle {
    private long backlog;
    private long longestBacklog;
    private int syncAnswer;

    SlowDisk() throws IOException {
      super(newFile(), LinuxSyscalls.O_RDWR);
    }

    BlockDevice open() throws IOException {
      return new BufferedFileDevice(
          FileDevice.of(this, FileDevice.AccessMode.READ_WRITE), () -> nowNanos);
    }

    @Override
    long write(MemorySegment source, long offset) {
      longestBacklog = Math.max(longestBacklog, ++backlog);
      return source.byteSize();
    }

    @Override
    int sync() {
      nowNanos += backlog * NANOS_PER_WRITE;
      backlog = 0;
      return syncAnswer;
    }
  }
}
