package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.FileDevice.AccessMode;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

class FileDeviceTest extends BlockDeviceContract {
  @TempDir(factory = TempDirFactory.Standard.class)
  Path directory;

  @Override
  BlockDevice device() throws IOException {
    return FileDevice.create(directory.resolve(UUID.randomUUID().toString()), SIZE);
  }

  @Test
  void aNewFileIsSparseAndPrivate() throws IOException {
    var path = directory.resolve("new");
    try (var device = FileDevice.create(path, 1L << 40)) {
      assertThat(device.sizeBytes()).isEqualTo(1L << 40);
      assertThat(device.isHole(0, 1L << 40)).isTrue();
      assertThat(device.path()).isEqualTo(path);
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
          .isEqualTo("rw-------");
    }
  }

  @Test
  void allocatedSpaceStillReadsAsZeroes() throws IOException {
    try (var device = FileDevice.create(directory.resolve("new"), 1 << 20)) {
      device.allocate(0, 1 << 16);
      assertThat(device.isHole(0, 1 << 20)).isTrue();
      new SliceDevice(device, 1 << 16, 1 << 16).allocate(0, 1 << 16);
      assertThat(device.isHole(0, 1 << 20)).isTrue();
    }
  }

  @Test
  void createRejectsAnExistingFile() throws IOException {
    var path = Files.writeString(directory.resolve("there"), "keep me");
    assertThatThrownBy(() -> FileDevice.create(path, 10))
        .isInstanceOf(StorageException.AlreadyExists.class)
        .hasMessageContaining(path.toString());
    assertThat(path).hasContent("keep me");
  }

  @Test
  void anInvalidSizeLeavesNoFile() {
    var path = directory.resolve("huge");
    assertThatThrownBy(() -> FileDevice.create(path, -1))
        .isInstanceOf(StorageException.InvalidArgument.class);
    assertThatThrownBy(() -> FileDevice.create(path, Long.MAX_VALUE))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("EFBIG");
    assertThat(path).doesNotExist();
  }

  @Test
  void rejectsOtherFileTypes() {
    var missing = directory.resolve("missing");
    assertThatThrownBy(() -> FileDevice.open(missing, AccessMode.READ_WRITE))
        .isInstanceOf(StorageException.NotFound.class)
        .hasMessage("cannot open " + missing + ": no such file; check the path");
    for (var access : AccessMode.values()) {
      assertThatThrownBy(() -> FileDevice.open(directory, access))
          .isInstanceOf(StorageException.InvalidArgument.class)
          .hasMessageContaining("is a directory");
    }
    assertThatThrownBy(() -> FileDevice.open(Path.of("/dev/null"), AccessMode.READ_ONLY))
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessageContaining("neither a regular file nor a block device");
    assertThatThrownBy(
            () -> FileDevice.open(directory.resolve("missing").resolve("x"), AccessMode.READ_ONLY))
        .isInstanceOf(StorageException.NotFound.class);
    var loop = directory.resolve("loop");
    assertThatThrownBy(
            () -> FileDevice.open(Files.createSymbolicLink(loop, loop), AccessMode.READ_ONLY))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("ELOOP");
  }

  @Test
  void aReadOnlyDeviceRefusesEveryChange() throws IOException {
    var path = Files.writeString(directory.resolve("fixed"), "0123456789");
    try (var device = FileDevice.open(path, AccessMode.READ_ONLY)) {
      var one = MemorySegment.ofArray(new byte[1]);
      assertThat(device.isReadOnly()).isTrue();
      assertThatThrownBy(() -> device.write(0, one)).isInstanceOf(StorageException.ReadOnly.class);
      assertThatThrownBy(() -> device.writeThrough(0, one))
          .isInstanceOf(StorageException.ReadOnly.class);
      assertThatThrownBy(() -> device.discard(0, 1)).isInstanceOf(StorageException.ReadOnly.class);
      assertThatThrownBy(() -> device.writeZeroes(0, 1, WriteZeroesMode.MAY_PUNCH))
          .isInstanceOf(StorageException.ReadOnly.class);
      assertThatThrownBy(() -> device.extend(20)).isInstanceOf(StorageException.ReadOnly.class);
      device.flush();
      assertThat(read(device, 3, 4)).isEqualTo("3456".getBytes(StandardCharsets.US_ASCII));
    }
  }

  @Test
  void discardFreesSpace() throws IOException {
    try (var device = (FileDevice) device()) {
      device.write(0, MemorySegment.ofArray(randomBytes(1, SIZE)));
      device.flush();
      assertThat(device.isHole(65536, 65536)).isFalse();
      device.discard(65536, 65536);
      assertThat(device.isHole(65536, 65536)).isTrue();
      assertThat(device.isHole(65536, 65537)).isFalse();
      assertThat(extents(device, 0, SIZE))
          .containsExactly(
              new Extent(0, 65536, ExtentState.DATA),
              new Extent(65536, 65536, ExtentState.HOLE),
              new Extent(131072, SIZE - 131072, ExtentState.DATA));
    }
  }

  @Test
  void zeroesThatKeepTheirSpaceLeaveNoHole() throws IOException {
    var path = directory.resolve("kept");
    try (var device = FileDevice.create(path, SIZE)) {
      device.writeZeroes(0, SIZE, WriteZeroesMode.KEEP_ALLOCATED);
      device.flush();
      assertThat((Long) Files.getAttribute(path, "unix:size")).isEqualTo(SIZE);
      assertThat(read(device, 0, SIZE)).containsOnly(0);
    }
  }

  @Test
  void aFileGrowsButDoesNotShrink() throws IOException {
    var path = directory.resolve("growing");
    try (var device = FileDevice.create(path, SIZE)) {
      device.extend(2 * SIZE);
      device.extend(2 * SIZE);
      assertThat(device.sizeBytes()).isEqualTo(2 * SIZE);
      assertThat(Files.size(path)).isEqualTo(2 * SIZE);
      assertThat(read(device, SIZE, SIZE)).containsOnly(0);
      assertThatThrownBy(() -> device.extend(SIZE))
          .isInstanceOf(StorageException.InvalidArgument.class);
    }
  }

  @Test
  void externalTruncationIsAnError() throws IOException {
    var path = directory.resolve("short");
    try (var device = FileDevice.create(path, SIZE);
        var channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
      channel.truncate(100);
      assertThatThrownBy(() -> read(device, 50, 100))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("ends at byte 100");
    }
  }

  @Test
  void tryReadSucceedsFromThePageCache() throws IOException {
    try (var device = device();
        var arena = Arena.ofConfined()) {
      device.write(0, MemorySegment.ofArray(randomBytes(1, 8192)));
      var target = arena.allocate(8192);
      assertThat(device.tryRead(0, target)).isTrue();
      assertThat(target.toArray(ValueLayout.JAVA_BYTE)).isEqualTo(randomBytes(1, 8192));
      var onHeap = new byte[8192];
      assertThat(device.tryRead(0, MemorySegment.ofArray(onHeap))).isTrue();
      assertThat(onHeap).isEqualTo(randomBytes(1, 8192));
    }
  }

  @Test
  void closeLeaksNoDescriptors() throws IOException {
    var path = directory.resolve("many");
    FileDevice.create(path, 10).close();
    var before = openFiles();
    for (int i = 0; i < 100; i++) {
      FileDevice.open(path, AccessMode.READ_WRITE).close();
    }
    assertThat(openFiles()).doesNotContain(path.toString()).hasSizeLessThan(before.size() + 50);
  }

  private static List<String> openFiles() throws IOException {
    try (var descriptors = Files.list(Path.of("/proc/self/fd"))) {
      return descriptors
          .map(descriptor -> {
            try {
              return Files.readSymbolicLink(descriptor).toString();
            } catch (IOException gone) {
              return "";
            }
          })
          .toList();
    }
  }

  /// The kernel reuses the most recently closed descriptor.
  @Test
  void aReadRacingWithCloseNeverSeesAnotherFile() throws Exception {
    var mine = filledWith("mine", 1);
    var other = filledWith("other", 2);
    for (int round = 0; round < 500; round++) {
      var device = FileDevice.open(mine, AccessMode.READ_ONLY);
      try (var readers = Executors.newFixedThreadPool(2)) {
        var reads =
            List.of(
                readers.submit(() -> readUntilClosed(device)),
                readers.submit(() -> readUntilClosed(device)));
        device.close();
        try (var next = FileDevice.open(other, AccessMode.READ_ONLY)) {
          assertThat(read(next, 0, 512)).containsOnly(2);
        }
        for (var read : reads) {
          assertThat(read.get()).isIn(0, 1);
        }
      }
    }
  }

  private Path filledWith(String name, int value) throws IOException {
    var bytes = new byte[4096];
    Arrays.fill(bytes, (byte) value);
    return Files.write(directory.resolve(name), bytes);
  }

  /// Returns the last byte read before the device was closed, or the first foreign byte; 0 if none
  /// was read.
  private static int readUntilClosed(FileDevice device) {
    int seen = 0;
    while (seen <= 1) {
      try {
        seen = read(device, 0, 512)[511];
      } catch (IOException closed) {
        return seen;
      }
    }
    return seen;
  }

  /// The kernel may keep both halves in one folio of the page cache.
  @Test
  void uncachedWritesAreCoherentWithCachedIoBesideThem(
      @TempDir(factory = TempDirFactory.Standard.class) Path scratch) throws Exception {
    int half = 64 << 10;
    try (var file = FileDevice.create(scratch.resolve("mixed"), 2 * half);
        var threads = Executors.newFixedThreadPool(2)) {
      var writers = new ArrayList<Callable<Void>>();
      for (int offset : List.of(0, half)) {
        writers.add(() -> {
          var written = Arena.ofAuto().allocate(half, 4096);
          var found = Arena.ofAuto().allocate(2 * half);
          for (int round = 1; round <= 100; round++) {
            written.fill((byte) round);
            if (offset == 0 || !file.tryWriteUncached(offset, written)) {
              file.write(offset, written);
            }
            file.read(0, found);
            assertThat(found.asSlice(offset, half).mismatch(written)).isEqualTo(-1);
          }
          return null;
        });
      }

      for (var writer : threads.invokeAll(writers)) {
        writer.get();
      }
      file.flush();
      assertThat(file.tryWriteUncached(0, MemorySegment.ofArray(new byte[4096]))).isFalse();
    }
  }

  @Test
  void uncachedReadSeesUnflushedWritesAtAnyAlignment(
      @TempDir(factory = TempDirFactory.Standard.class) Path scratch) throws IOException {
    try (var file = FileDevice.create(scratch.resolve("uncached"), 4098)) {
      file.write(4095, MemorySegment.ofArray(new byte[] {1, 2, 3}));
      var bytes = new byte[3];

      file.readUncached(4095, MemorySegment.ofArray(bytes));

      assertThat(bytes).containsExactly(1, 2, 3);
    }
  }
}
