package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.FileDevice.AccessMode;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeviceLockTest {
  @TempDir Path directory;

  @Test
  void aSecondOpenerInThisProcessIsRefused() throws IOException {
    var path = Files.createFile(directory.resolve("pool.meta"));
    try (var device = FileDevice.open(path, AccessMode.READ_WRITE)) {
      device.lockExclusively();
      assertThatThrownBy(() -> DeviceLock.acquire(path))
          .isInstanceOf(StorageException.Busy.class)
          .hasMessage(
              "pool.meta is in use by this process (%d), which already has it open; stop"
                  + " it or use another pool",
              ProcessHandle.current().pid());
    }
    DeviceLock.acquire(path).close();
  }

  @Test
  void closingAnotherDescriptorKeepsTheLock() throws IOException {
    var path = Files.createFile(directory.resolve("pool.meta"));
    try (var lock = DeviceLock.acquire(path)) {
      FileDevice.open(path, AccessMode.READ_WRITE).close();
      Files.readAllBytes(path);
      assertThat(lock).isNotNull();
      assertThatThrownBy(() -> DeviceLock.acquire(path)).isInstanceOf(StorageException.Busy.class);
    }
  }

  /// A starting child process briefly shares all open files of this process.
  @Test
  void closeReleasesTheLockDuringProcessStarts() throws Exception {
    var path = Files.createFile(directory.resolve("pool.meta"));
    var done = new AtomicBoolean();
    var starter =
        Thread.ofPlatform()
            .start(() -> {
              while (!done.get()) {
                start("true");
              }
            });
    try {
      for (int i = 0; i < 3_000; i++) {
        DeviceLock.acquire(path).close();
      }
    } finally {
      done.set(true);
      starter.join();
    }
  }

  private static void start(String program) {
    try {
      new ProcessBuilder(program).start().waitFor();
    } catch (IOException | InterruptedException failure) {
      throw new AssertionError("cannot run " + program, failure);
    }
  }

  @Test
  void theProcessThatHoldsItIsNamed() throws Exception {
    var path = Files.createFile(directory.resolve("pool.meta"));
    var holder =
        new ProcessBuilder("flock", "--exclusive", path.toString(), "sh", "-c", "echo held; read x")
            .start();
    try {
      assertThat(holder.inputReader().readLine()).isEqualTo("held");
      assertThatThrownBy(() -> DeviceLock.acquire(path))
          .isInstanceOf(StorageException.Busy.class)
          .hasMessageContaining("in use by process " + holder.pid() + " (flock --exclusive");
    } finally {
      holder.outputWriter().close();
      holder.waitFor();
    }
    DeviceLock.acquire(path).close();
  }

  @Test
  void theHolderIsFoundByDeviceAndInode() {
    var locks =
        List.of(
            "1: POSIX  ADVISORY  WRITE 10 08:01:55 0 EOF",
            "2: FLOCK  ADVISORY  WRITE 11 08:02:55 0 EOF",
            "3: FLOCK  ADVISORY  WRITE 12 08:01:55 0 EOF",
            "3: -> FLOCK  ADVISORY  WRITE 13 08:01:55 0 EOF",
            "4: FLOCK  ADVISORY  WRITE 14 00:2a:77 0 EOF");
    assertThat(DeviceLock.holderPid(locks, 0x801, 55)).isEqualTo(12);
    assertThat(DeviceLock.holderPid(locks, 0x99, 77)).isEqualTo(14);
    assertThat(DeviceLock.holderPid(locks, 0x99, 55)).isZero();
    assertThat(DeviceLock.holderPid(locks, 0x99, 1)).isZero();
  }

  @Test
  void aLongCommandLineKeepsItsEnds() {
    assertThat(DeviceLock.abbreviate("lumeo up")).isEqualTo("lumeo up");
    assertThat(DeviceLock.abbreviate("java " + "-Dx ".repeat(50) + "lumeo up"))
        .startsWith("java -Dx")
        .endsWith("lumeo up")
        .hasSize(100);
  }

  @Test
  void aMissingFileCannotBeLocked() {
    assertThatThrownBy(() -> DeviceLock.acquire(directory.resolve("missing")))
        .isInstanceOf(StorageException.NotFound.class);
  }

  @Test
  void aReaderOnNfsTakesASharedLock() {
    IntUnaryOperator free = mode -> (mode & LinuxSyscalls.LOCK_EX) != 0 ? -Errno.EBADF : 0;
    IntUnaryOperator served =
        mode -> (mode & LinuxSyscalls.LOCK_EX) != 0 ? -Errno.EBADF : -Errno.EAGAIN;

    assertThat(DeviceLock.tryLock(free)).isZero();
    assertThat(DeviceLock.tryLock(served)).isEqualTo(-Errno.EAGAIN);
  }
}
