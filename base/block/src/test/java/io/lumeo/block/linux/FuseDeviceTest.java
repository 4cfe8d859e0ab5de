package io.lumeo.block.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Uses a named pipe instead of the kernel; `MountedFilesIT` uses a real mount.
class FuseDeviceTest {
  @Test
  void readsUntilWoken(@TempDir Path directory) throws Exception {
    var pipe = directory.resolve("pipe").toString();
    assertThat(new ProcessBuilder("mkfifo", pipe).start().waitFor()).isZero();
    try (var arena = Arena.ofShared();
        var reader = Executors.newSingleThreadExecutor();
        var device = new FuseDevice(LinuxSyscalls.open(pipe, LinuxSyscalls.O_RDWR, 0))) {
      var buffer = arena.allocate(16);
      var first = reader.submit(() -> device.read(buffer));
      var second = reader.submit(() -> device.read(buffer));

      device.write(arena.allocateFrom("request"));
      int count = first.get();
      device.wake();

      assertThat(second.get()).isZero();
      assertThat(count).isEqualTo(8);
      assertThat(buffer.getString(0)).isEqualTo("request");
    }
  }
}
