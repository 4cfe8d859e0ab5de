package io.lumeo.thin.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.testing.ExternalTool;
import io.lumeo.thin.PoolOptions;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An external origin that is a block device, and is written while it is in use. Needs root.
class BlockDeviceOriginIT {
  /// The last block that has a checksum is short.
  private static final int SIZE = (2 << 20) + 1536;

  @TempDir Path directory;

  @Test
  void readsOfWhatWasOverwrittenFailUntilItIsBack() throws IOException {
    var random = new Random(1);
    var content = new byte[SIZE];
    random.nextBytes(content);
    var loop = losetup("--find", "--show", Files.write(directory.resolve("golden.img"), content));
    var format =
        new ThinVolumeManager.FormatOptions(64 << 10, 16 << 20, 4 << 20, PoolOptions.DEFAULT);
    try (var volumes = ThinVolumeManager.create(PoolFiles.in(directory), format)) {
      volumes.createVolume("v", SIZE, Set.of(), null, loop);
      try (var device = volumes.open("v")) {
        for (int round = 0; round < 200; round++) {
          int at = round == 0 ? SIZE - 1 : random.nextInt(SIZE);
          int begin = Math.max(0, at - random.nextInt(20_000));
          int end = Math.min(SIZE, at + 1 + random.nextInt(20_000));

          write(loop, at, ~content[at]);
          assertThatThrownBy(() -> read(device, begin, end)).isInstanceOf(IOException.class);

          write(loop, at, content[at]);
          assertThat(read(device, begin, end)).isEqualTo(Arrays.copyOfRange(content, begin, end));
        }
        assertThat(volumes.hasOriginChanged(volumes.get("v"))).isTrue();
      }
      volumes.open("v").close();
      assertThat(volumes.hasOriginChanged(volumes.get("v"))).isFalse();
    } finally {
      losetup("--detach", loop);
    }
  }

  private static void write(String device, int offset, int value) throws IOException {
    try (var file = new RandomAccessFile(device, "rw")) {
      file.seek(offset);
      file.write(value);
    }
  }

  private static byte[] read(BlockDevice device, int begin, int end) throws IOException {
    var bytes = new byte[end - begin];
    device.read(begin, MemorySegment.ofArray(bytes));
    return bytes;
  }

  private static String losetup(Object... arguments) {
    return ExternalTool.named("losetup").run(arguments).expectSuccess().stdout().strip();
  }
}
