package io.lumeo.thin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A slow file delays only the operation that needs it. A FIFO stands in for an external origin on
/// a dead mount: opening it blocks.
class HangingFileTest {
  private static final int BLOCK = 64 << 10;

  private final DiskOperationGate allocation = new DiskOperationGate(DiskFault.Operation.WRITE);

  @TempDir private Path directory;
  private Path origin;
  private ThinVolumeManager volumes;

  @BeforeEach
  void createPool() throws IOException, InterruptedException {
    var metadata = new CrashingDisk(4 << 20);
    var data = new CrashingDisk(16 << 20);
    ThinPool.format(metadata, data, BLOCK);
    volumes =
        ThinVolumeManager.open(
            PoolFiles.in(directory), metadata, gated(data), null, PoolClock.system());
    origin = Files.write(directory.resolve("base"), new byte[BLOCK]);
    volumes.createVolume("other", BLOCK, Set.of(), null, null);
    volumes.createVolume("guest", BLOCK, Set.of(), null, origin.toString());
    Files.delete(origin);
    assertThat(new ProcessBuilder("mkfifo", origin.toString()).start().waitFor()).isZero();
  }

  @AfterEach
  void unblockOrigin() throws IOException {
    new RandomAccessFile(origin.toFile(), "rw").close();
  }

  @Test
  void originBlocksNeitherOtherVolumesNorTheStop() throws IOException {
    volumes.createSnapshot("s", "guest", Set.of());
    try (var open = blocked(() -> volumes.open("guest").close());
        var rollback = blocked(() -> volumes.rollback("guest", "s"));
        var create =
            blocked(() -> volumes.createVolume("new", BLOCK, Set.of(), null, origin.toString()))) {
      useOtherVolume();
      volumes.failWaitingWrites();
      assertThatThrownBy(open::join).isInstanceOf(StorageException.Busy.class);
      assertThatThrownBy(rollback::join).isInstanceOf(StorageException.Busy.class);
      assertThatThrownBy(create::join).isInstanceOf(StorageException.Busy.class);
      volumes.close();
    }
  }

  @Test
  void deletingTheVolumeEndsTheWaitForItsOrigin() throws IOException {
    try (var open = blocked(() -> volumes.open("guest").close())) {
      volumes.delete("guest", PoolProgressMonitor.NONE);
      assertThatThrownBy(open::join).isInstanceOf(StorageException.NotFound.class);
      volumes.close();
    }
  }

  @Test
  void failedOpenIsNotCached() throws IOException {
    Files.delete(origin);
    assertThatThrownBy(() -> volumes.open("guest")).isInstanceOf(StorageException.NotFound.class);
    Files.write(origin, new byte[BLOCK]);
    volumes.open("guest").close();
    volumes.close();
  }

  @Test
  void preallocationBlocksNeitherVolumesNorTheStop() throws IOException {
    try (var reserve =
        BackgroundTask.run(() -> volumes.setOptions(volumes.options().withReserveSpace(true)))) {
      allocation.awaitArrival();
      useOtherVolume();
      volumes.close();
      allocation.open();
      assertThatThrownBy(reserve::join).isInstanceOf(StorageException.Unavailable.class);
      assertThat(volumes.storedOptions().reserveSpace()).isFalse();
    }
  }

  private void useOtherVolume() throws IOException {
    volumes.open("other").close();
    var snapshot = volumes.createSnapshot("of-other", "other", Set.of());
    assertThat(volumes.list()).contains(snapshot);
  }

  private static BackgroundTask blocked(BackgroundTask.Work work) {
    var task = BackgroundTask.run(work);
    long start = System.nanoTime();
    while (task.thread().getState() != Thread.State.WAITING) {
      if (task.isDone() || System.nanoTime() - start > TestTimeouts.HANG.toNanos()) {
        throw new AssertionError("the task does not wait for the origin");
      }
      Thread.onSpinWait();
    }
    return task;
  }

  private BlockDevice gated(BlockDevice disk) {
    return (BlockDevice)
        Proxy.newProxyInstance(
            BlockDevice.class.getClassLoader(),
            new Class<?>[] {BlockDevice.class},
            (_, method, arguments) -> {
              if (method.getName().equals("allocate")) {
                allocation.before(DiskFault.Operation.WRITE, 0, 0);
                return null;
              }
              return method.invoke(disk, arguments);
            });
  }
}
