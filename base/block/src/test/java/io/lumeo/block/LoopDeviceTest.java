package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests loop device lookup against a fake `/sys/block`.
class LoopDeviceTest {
  @TempDir Path disks;

  /// Every pool is opened this way, so another program's loop device must not fail it.
  @Test
  void unreadableDevicesAreSkipped() throws IOException {
    var file = Files.createFile(disks.resolve("pool.meta")).toRealPath();
    Files.createDirectory(disks.resolve("loop0"));
    Files.createDirectory(backingFile("loop1")); // it opens and reading fails, as while detaching
    Files.write(backingFile("loop2"), new byte[] {'/', (byte) 0xff, '\n'});
    Files.writeString(backingFile("loop3"), file + "\n");

    assertThat(LoopDevice.backedBy(disks, file)).containsExactly(Path.of("/dev/loop3"));
  }

  private Path backingFile(String device) throws IOException {
    return Files.createDirectories(disks.resolve(device).resolve("loop")).resolve("backing_file");
  }
}
