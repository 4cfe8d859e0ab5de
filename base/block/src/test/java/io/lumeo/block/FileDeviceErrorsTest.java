package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.FileDevice.AccessMode;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import java.io.IOException;
import java.lang.Thread.State;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.concurrent.FutureTask;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/// Tests how a file device handles kernel errors.
class FileDeviceErrorsTest {
  private static final int SIZE = 1 << 20;

  @TempDir(factory = TempDirFactory.Standard.class)
  Path directory;

  private final Arena arena = Arena.ofAuto();
  private Path path = Path.of("");
  private FaultyFileHandle kernel;
  private FileDevice device;

  @BeforeEach
  void openAFile() throws IOException {
    path = directory.resolve("pool.data");
    FileDevice.create(path, SIZE).close();
    kernel = new FaultyFileHandle(path);
    device = FileDevice.of(kernel, AccessMode.READ_WRITE);
  }

  @Test
  void aFullFileSystemIsOutOfSpace() throws IOException {
    kernel.writeAnswer = -Errno.ENOSPC;
    assertThatThrownBy(() -> device.write(4096, bytes(10)))
        .isInstanceOf(StorageException.OutOfSpace.class)
        .hasMessage(
            "cannot write %s at 4096+10: no space left (ENOSPC); free or add space on its file"
                + " system, %s",
            path, Files.getFileStore(path));
    kernel.allocateAnswer = -Errno.EDQUOT;
    assertThatThrownBy(() -> device.writeZeroes(0, 10, WriteZeroesMode.KEEP_ALLOCATED))
        .isInstanceOf(StorageException.OutOfSpace.class);
  }

  @Test
  void anErrorNamesThePathTheRangeAndTheErrno() {
    kernel.readAnswer = -Errno.EIO;
    assertThatThrownBy(() -> device.read(8192, bytes(512)))
        .isInstanceOf(IOException.class)
        .isNotInstanceOf(StorageException.class)
        .hasMessage("cannot read %s at 8192+512: input/output error (EIO)", path);
    kernel.seekAnswer = -Errno.EIO;
    assertThatThrownBy(() -> device.isHole(0, 10)).hasMessageContaining("cannot seek in");
    kernel.truncateAnswer = -Errno.EFBIG;
    assertThatThrownBy(() -> device.extend(2 * SIZE)).hasMessageContaining("cannot extend");
    assertThat(device.sizeBytes()).isEqualTo(SIZE);
  }

  @Test
  void aFailedFlushIsNeverForgotten() throws IOException {
    kernel.syncAnswer = -Errno.EIO;
    assertThatThrownBy(device::flush)
        .hasMessageContaining("cannot flush")
        .hasMessageContaining("EIO");
    kernel.syncAnswer = 0;
    assertThatThrownBy(device::flush)
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContaining("lost writes in an earlier failed flush")
        .hasRootCauseMessage("cannot flush %s at 0+%d: input/output error (EIO)", path, SIZE);
    assertThatThrownBy(() -> device.writeThrough(0, bytes(10)))
        .isInstanceOf(StorageException.Unavailable.class);
    device.read(0, bytes(10));
  }

  @Test
  void aFailedWriteThroughIsNeverForgotten() {
    kernel.writeDurablyAnswer = -Errno.EIO;
    assertThatThrownBy(() -> device.writeThrough(0, bytes(10))).hasMessageContaining("EIO");
    assertThatThrownBy(device::flush).isInstanceOf(StorageException.Unavailable.class);
  }

  @Test
  void refusedWriteThroughCanBeRepeatedWhereOverwritesNeedSpace() throws IOException {
    kernel.overwritesInPlace = false;
    device.disableCopyOnWrite();
    kernel.writeAnswer = -Errno.ENOSPC;
    kernel.writeDurablyAnswer = -Errno.ENOSPC;
    assertThatThrownBy(() -> device.writeThrough(0, ones(10)))
        .isInstanceOf(StorageException.OutOfSpace.class);

    kernel.writeAnswer = 1;
    kernel.writeDurablyAnswer = 1;
    device.writeThrough(0, ones(10));

    assertThat(BlockDeviceContract.read(device, 0, 10)).containsOnly(1);
  }

  /// Linux reports lost writes once per open file: of two concurrent flushes one fails, and the
  /// other succeeds although its writes are lost too.
  @Test
  void concurrentFlushesBothFailAfterLostWrites() throws Exception {
    var second = call(device::flush);
    kernel.syncInstead =
        () -> {
          kernel.syncInstead = () -> 0;
          runUntilBlocked(second);
          return -Errno.EIO;
        };
    assertThatThrownBy(device::flush).hasMessageContaining("EIO");
    assertThatThrownBy(second::get).hasMessageContaining("lost writes in an earlier failed flush");
  }

  @Test
  void concurrentExtensionsNeverTruncate() throws Exception {
    var larger = call(() -> device.extend(3 * SIZE));
    kernel.beforeTruncate =
        () -> {
          kernel.beforeTruncate = () -> {};
          runUntilBlocked(larger);
        };
    device.extend(2 * SIZE);
    larger.get();
    assertThat(Files.size(path)).isEqualTo(3 * SIZE);
    assertThat(device.sizeBytes()).isEqualTo(3 * SIZE);
  }

  private interface Action {
    void run() throws IOException;
  }

  private static FutureTask<Void> call(Action action) {
    return new FutureTask<>(() -> {
      action.run();
      return null;
    });
  }

  /// Runs the action on a new thread until it finishes or blocks.
  private static void runUntilBlocked(FutureTask<Void> task) {
    var thread = Thread.ofPlatform().daemon().start(task);
    while (thread.getState() != State.WAITING && thread.getState() != State.TERMINATED) {
      Thread.onSpinWait();
    }
  }

  @Test
  void shortReadsAndWritesAreContinued() throws IOException {
    kernel.atMostBytes = 1000;
    var source =
        arena.allocateFrom(ValueLayout.JAVA_BYTE, BlockDeviceContract.randomBytes(1, 7500));
    device.write(77, source);
    var target = bytes(7500);
    device.read(77, target);
    assertThat(target.mismatch(source)).isEqualTo(-1);
    device.writeThrough(100_000, source);
    device.read(100_000, target);
    assertThat(target.mismatch(source)).isEqualTo(-1);
    assertThat(device.tryRead(77, target)).isFalse();
  }

  @Test
  void unsupportedOperationsFallBackAndAreNotRetried() throws IOException {
    kernel.allocateAnswer = -Errno.EOPNOTSUPP;
    kernel.writeDurablyAnswer = -Errno.EOPNOTSUPP;
    kernel.readNoWaitAnswer = -Errno.EOPNOTSUPP;
    for (var mode : WriteZeroesMode.values()) {
      device.write(0, ones(700_000));
      device.writeZeroes(100, 600_000, mode);
      byte[] found = BlockDeviceContract.read(device, 0, 700_000);
      assertThat(found[99]).isEqualTo((byte) 1);
      assertThat(Arrays.copyOfRange(found, 100, 600_100)).containsOnly(0);
      assertThat(found[600_100]).isEqualTo((byte) 1);
    }
    device.discard(600_100, 10);
    assertThat(BlockDeviceContract.read(device, 600_100, 10)).containsOnly(1);
    assertThat(device.tryRead(0, bytes(10))).isFalse();
    device.writeThrough(0, ones(10));

    kernel.allocateAnswer = 0;
    kernel.calls = 0;
    device.discard(0, 10);
    assertThat(device.tryRead(0, bytes(10))).isFalse();
    device.writeThrough(0, ones(10));
    assertThat(kernel.calls).isZero();
  }

  @Test
  void aLockThatCannotBeTakenIsAnError() {
    kernel.lockAnswer = -Errno.EINVAL;
    assertThatThrownBy(device::lockExclusively)
        .hasMessage("cannot lock %s: invalid argument (EINVAL)", path);
  }

  @Test
  void openErrorsIncludeAdvice() throws IOException {
    assertThat(NativeFileHandle.openError(path, Errno.EROFS))
        .isInstanceOf(StorageException.ReadOnly.class)
        .hasMessageContaining("open it read-only");
    assertThat(NativeFileHandle.openError(path, Errno.ENOSPC))
        .isInstanceOf(StorageException.OutOfSpace.class)
        .hasMessageContaining("free space");
    assertThat(Files.exists(path)).isTrue();
  }

  @Test
  void permissionErrorsNameTheOwner() throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-------"));
    var owner = Files.getOwner(path).getName();

    assertThat(NativeFileHandle.openError(path, Errno.EACCES))
        .isInstanceOf(StorageException.Denied.class)
        .hasMessageStartingWith(
            "permission denied for %s: it belongs to %s (rw-------); run this as %s"
                .formatted(path, owner, owner));
    assertThat(NativeFileHandle.openError(path.resolveSibling("hidden/file"), Errno.EACCES))
        .hasMessageContaining("hidden/file: %s belongs to %s".formatted(path.getParent(), owner));
  }

  @Test
  void everyErrnoThatIsLikelyHasAName() {
    int[] known = {
      1, 2, 4, 5, 6, 9, 11, 12, 13, 16, 17, 19, 20, 21, 22, 23, 26, 27, 28, 30, 38, 40
    };
    for (int errno : known) {
      assertThat(Errno.describe(errno)).matches("[a-z/ -]+ \\(E[A-Z]+\\)");
    }
    assertThat(Errno.describe(95)).contains("EOPNOTSUPP");
    assertThat(Errno.describe(116)).contains("ESTALE");
    assertThat(Errno.describe(121)).contains("EREMOTEIO");
    assertThat(Errno.describe(122)).contains("EDQUOT");
    assertThat(Errno.describe(9999)).isEqualTo("errno 9999");
  }

  private MemorySegment bytes(int length) {
    return arena.allocate(length);
  }

  private MemorySegment ones(int length) {
    return arena.allocate(length).fill((byte) 1);
  }

  /// Returns scripted results instead of calling the kernel; 1 passes the call through.
  private static final class FaultyFileHandle extends NativeFileHandle {
    long readAnswer = 1;
    long readNoWaitAnswer = 1;
    long writeAnswer = 1;
    long writeDurablyAnswer = 1;
    int syncAnswer = 1;
    volatile @Nullable IntSupplier syncInstead;
    volatile Runnable beforeTruncate = () -> {};
    int truncateAnswer = 1;
    int allocateAnswer = 1;
    long seekAnswer = 1;
    int lockAnswer = 1;
    long atMostBytes = Long.MAX_VALUE;
    boolean overwritesInPlace = true;

    /// The number of calls to an operation that was already reported as unsupported.
    int calls;

    FaultyFileHandle(Path path) throws IOException {
      super(path, LinuxSyscalls.O_RDWR);
    }

    @Override
    boolean isOnExt4OrXfs() {
      return overwritesInPlace;
    }

    private MemorySegment cut(MemorySegment segment) {
      return segment.asSlice(0, Math.min(atMostBytes, segment.byteSize()));
    }

    @Override
    long read(MemorySegment target, long offset) {
      return readAnswer < 1 ? readAnswer : super.read(cut(target), offset);
    }

    @Override
    long readNoWait(MemorySegment target, long offset) {
      calls++;
      return readNoWaitAnswer < 1 ? readNoWaitAnswer : super.readNoWait(cut(target), offset);
    }

    @Override
    long write(MemorySegment source, long offset) {
      return writeAnswer < 1 ? writeAnswer : super.write(cut(source), offset);
    }

    @Override
    long writeDurably(MemorySegment source, long offset) {
      calls++;
      return writeDurablyAnswer < 1 ? writeDurablyAnswer : super.writeDurably(cut(source), offset);
    }

    @Override
    int sync() {
      var instead = syncInstead;
      if (instead != null) {
        return instead.getAsInt();
      }
      return syncAnswer < 1 ? syncAnswer : super.sync();
    }

    @Override
    int truncate(long sizeBytes) {
      beforeTruncate.run();
      return truncateAnswer < 1 ? truncateAnswer : super.truncate(sizeBytes);
    }

    @Override
    int allocate(int mode, long offset, long lengthBytes) {
      calls++;
      return allocateAnswer < 1 ? allocateAnswer : super.allocate(mode, offset, lengthBytes);
    }

    @Override
    long seek(long offset, int whence) {
      return seekAnswer < 1 ? seekAnswer : super.seek(offset, whence);
    }

    @Override
    int lock(int operation) {
      return lockAnswer < 1 ? lockAnswer : super.lock(operation);
    }
  }
}
