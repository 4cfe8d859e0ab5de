package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

class DirectFileDeviceTest extends BlockDeviceContract {
  @TempDir(factory = TempDirFactory.Standard.class)
  Path directory;

  @Override
  BlockDevice device() throws IOException {
    return open(SIZE);
  }

  /// Guests with 512-byte sectors send these, and a disk with 4 KiB sectors rejects them.
  @Test
  void concurrentWritesToSectorsOfOnePageKeepEachOther() throws Exception {
    try (var device = device();
        var threads = Executors.newFixedThreadPool(8)) {
      var expected = randomBytes(1, 32 << 10);
      var writes = new ArrayList<Callable<Void>>();
      for (int at = 0; at < expected.length; at += 512) {
        int offset = at;
        writes.add(() -> {
          device.write(offset, MemorySegment.ofArray(expected).asSlice(offset, 512));
          return null;
        });
      }
      for (var write : threads.invokeAll(writes)) {
        write.get();
      }
      assertThat(read(device, 0, expected.length)).isEqualTo(expected);
    }
  }

  @Test
  void cachedAndPrefetchedPagesNeverOutliveAWrite() throws Exception {
    try (var device = device();
        var threads = Executors.newSingleThreadExecutor()) {
      for (int round = 0; round < 200; round++) {
        var loader = threads.submit(() -> device.prefetch(0, 64 << 10));
        var written = randomBytes(round, 16 << 10);
        device.write(8192, MemorySegment.ofArray(written));
        loader.get();
        assertThat(read(device, 8192, written.length)).isEqualTo(written);
      }
      device.flush(); // would report a failed invalidation
    }
  }

  @Test
  void unalignedWritesLongerThanTheBounceBufferKeepTheirNeighbors() throws IOException {
    var random = new Random(7);
    var expected = randomBytes(2, 4 << 20);
    try (var device = open(expected.length)) {
      device.write(0, MemorySegment.ofArray(expected));
      for (int length : new int[] {(1 << 20) - 1, 1 << 20, (2 << 20) + 4097}) {
        int offset = random.nextInt(10_000);
        var written = randomBytes(length, length);
        device.write(offset, MemorySegment.ofArray(written));
        System.arraycopy(written, 0, expected, offset, length);
        assertThat(Arrays.mismatch(read(device, 0, expected.length), expected)).isEqualTo(-1);
      }
    }
  }

  @Test
  void growsOnlyByWholePages() throws IOException {
    try (var device = device()) {
      assertThatThrownBy(() -> device.extend(SIZE + 512))
          .isInstanceOf(StorageException.InvalidArgument.class);
      device.extend(2 * SIZE);
      device.write(2 * SIZE - 1, MemorySegment.ofArray(new byte[] {5}));
      assertThat(read(device, 2 * SIZE - 2, 2)).containsExactly(0, 5);
    }
  }

  @Test
  void isChosenOnlyForWritableFilesOnExt4AndXfs() throws IOException {
    var path = directory.resolve("whole");
    boolean isSafe = Files.getFileStore(directory).type().matches("ext[234]|xfs");
    try (var whole = DataFileDevice.of(FileDevice.create(path, SIZE), () -> 0);
        var odd = DataFileDevice.of(FileDevice.create(directory.resolve("odd"), 4608), () -> 0);
        var readOnly =
            DataFileDevice.of(FileDevice.open(path, FileDevice.AccessMode.READ_ONLY), () -> 0)) {
      assertThat(whole.hasBlockingWrites()).isEqualTo(isSafe);
      assertThat(odd.hasBlockingWrites()).isEqualTo(isSafe);
      assertThat(odd.sizeBytes()).isEqualTo(isSafe ? 4096 : 4608);
      assertThat(readOnly.hasBlockingWrites()).isFalse();
    }
  }

  private DirectFileDevice open(long sizeBytes) throws IOException {
    var file = FileDevice.create(directory.resolve(UUID.randomUUID().toString()), sizeBytes);
    return new DirectFileDevice(file);
  }
}
