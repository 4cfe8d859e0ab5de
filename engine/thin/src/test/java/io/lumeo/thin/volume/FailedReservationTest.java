package io.lumeo.thin.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolOptions;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A reservation that runs into a disk quota returns the space that it took, and nothing else.
class FailedReservationTest {
  private static final int BLOCK = 64 << 10;
  private static final long MIB = 1 << 20;
  private static final long QUOTA_BYTES = 24 * MIB;
  private static final PoolOptions SPARSE =
      PoolOptions.DEFAULT.withCommitPeriod(Duration.ofMinutes(5));

  @TempDir private Path directory;

  private Runnable beforePunch = () -> {};

  @Test
  void changeOfTheOptionReturnsFreeBlocksOnly() throws IOException {
    create(64 * MIB, SPARSE);
    try (var volumes = open(SPARSE)) {
      volumes.createVolume("v", MIB, Set.of(), null, null);
      var device = volumes.open("v");
      device.write(0, block(1));
      device.write(BLOCK, block(2));
      device.flush();
      device.discard(BLOCK, BLOCK); // the last commit still maps it
      beforePunch =
          () -> {
            beforePunch = () -> {};
            assertThatCode(() -> device.write(2L * BLOCK, block(3))).doesNotThrowAnyException();
          };

      assertThatThrownBy(() -> volumes.setOptions(SPARSE.withReserveSpace(true)))
          .hasMessage("quota exceeded");
      beforePunch = () -> {};

      assertThat(allocatedBytes(volumes)).isLessThan(MIB);
      assertThat(volumes.options()).isEqualTo(SPARSE);
      assertHolds(device, 0, 1);
      assertHolds(volumes.dataFile, BLOCK, 2);
      assertHolds(device, 2L * BLOCK, 3);
    }
  }

  @Test
  void extensionKeepsOnlyTheEarlierReservation() throws IOException {
    var reserved = SPARSE.withReserveSpace(true);
    create(8 * MIB, reserved);
    try (var volumes = open(reserved)) {
      assertThatThrownBy(() -> volumes.extendData(64 * MIB)).hasMessage("quota exceeded");
      assertThat(allocatedBytes(volumes)).isBetween(8 * MIB, 9 * MIB);
    }
  }

  @Test
  void sparseCopyOfAReservedPoolStaysSparse() throws IOException {
    create(64 * MIB, SPARSE);
    try (var volumes = open(SPARSE.withReserveSpace(true))) {
      assertThat(allocatedBytes(volumes)).isLessThan(MIB);
    }
  }

  private void create(long dataBytes, PoolOptions options) throws IOException {
    ThinVolumeManager.create(
            PoolFiles.in(directory),
            new ThinVolumeManager.FormatOptions(BLOCK, dataBytes, MIB, options))
        .close();
  }

  /// Opens the pool with a data file that cannot be preallocated beyond the quota.
  private ThinVolumeManager open(PoolOptions options) throws IOException {
    var files = PoolFiles.in(directory);
    var data = FileDevice.open(files.data(), FileDevice.AccessMode.READ_WRITE);
    var limited =
        (BlockDevice)
            Proxy.newProxyInstance(
                BlockDevice.class.getClassLoader(),
                new Class<?>[] {BlockDevice.class},
                (_, method, arguments) -> {
                  if (method.getName().equals("discard")) {
                    beforePunch.run();
                  } else if (method.getName().equals("allocate")
                      && (long) arguments[0] + (long) arguments[1] > QUOTA_BYTES) {
                    data.allocate(0, QUOTA_BYTES);
                    throw new StorageException.OutOfSpace("quota exceeded");
                  }
                  return method.invoke(data, arguments);
                });
    return ThinVolumeManager.open(
        files,
        FileDevice.open(files.metadata(), FileDevice.AccessMode.READ_WRITE),
        limited,
        options,
        PoolClock.system());
  }

  private static long allocatedBytes(ThinVolumeManager volumes) throws IOException {
    return volumes.dataHostSpace().orElseThrow().allocatedBytes();
  }

  private static MemorySegment block(int value) {
    return MemorySegment.ofArray(new byte[BLOCK]).fill((byte) value);
  }

  private static void assertHolds(BlockDevice device, long offset, int value) throws IOException {
    var found = block(0);
    device.read(offset, found);
    assertThat(found.mismatch(block(value))).isEqualTo(-1);
  }
}
