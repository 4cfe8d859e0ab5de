package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.assertHolds;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.ReadOnlyDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/// The standard dm-thin test scenarios for external origins.
class ExternalOriginScenariosTest {

  @SeededTest(seeds = 3)
  @DisplayName("snap-equal-size")
  void aDeviceAsLargeAsItsOriginShowsItUntilItIsWritten(Random random) throws IOException {
    compareWithModel(random, 6 * BLOCK, 6 * BLOCK);
  }

  @SeededTest(seeds = 3)
  @DisplayName("snap-smaller-than-origin")
  void aDeviceSmallerThanItsOriginShowsTheStartOfIt(Random random) throws IOException {
    compareWithModel(random, 10 * BLOCK, 6 * BLOCK);
  }

  @SeededTest(seeds = 3)
  @DisplayName("snap-bigger-than-origin")
  void aDeviceBiggerThanItsOriginShowsZeroesBehindIt(Random random) throws IOException {
    compareWithModel(random, 4 * BLOCK, 6 * BLOCK);
  }

  @SeededTest(seeds = 3)
  @DisplayName("snap-fractional-tail-block")
  void anOriginMayEndInsideABlock(Random random) throws IOException {
    compareWithModel(random, 4 * BLOCK + 12_345, 6 * BLOCK + 777);
  }

  /// Compares random writes, discards and zeroing with an array model.
  private static void compareWithModel(Random random, int originBytes, int deviceBytes)
      throws IOException {
    try (var scenario = new ThinPoolFixture(32);
        var origin = new MemoryDevice(originBytes)) {
      origin.write(0, ThinPoolFixture.randomBytes(random, originBytes));
      byte[] through = Arrays.copyOf(ThinPoolFixture.read(origin), deviceBytes);
      scenario.pool().createThin(new ThinDeviceId(0));
      var device =
          scenario
              .pool()
              .openDevice(
                  new ThinDeviceId(0),
                  deviceBytes,
                  false,
                  new ReadOnlyDevice(origin, "the origin"));
      byte[] expected = through.clone();
      assertThat(ThinPoolFixture.read(device)).isEqualTo(expected);
      for (int step = 0; step < 60; step++) {
        int offset = random.nextInt(deviceBytes);
        int length = random.nextInt(Math.min(2 * BLOCK, deviceBytes - offset) + 1);
        switch (random.nextInt(4)) {
          case 0 -> {
            device.writeZeroes(
                offset,
                length,
                random.nextBoolean() ? WriteZeroesMode.MAY_PUNCH : WriteZeroesMode.KEEP_ALLOCATED);
            Arrays.fill(expected, offset, offset + length, (byte) 0);
          }
          case 1 -> {
            // A whole block that is discarded shows the origin again.
            int first = offset / BLOCK * BLOCK;
            int end = Math.min(first + BLOCK, deviceBytes);
            device.discard(first, end - first);
            System.arraycopy(through, first, expected, first, end - first);
          }
          default -> {
            var bytes = ThinPoolFixture.randomBytes(random, length);
            device.write(offset, bytes);
            System.arraycopy(bytes.toArray(ValueLayout.JAVA_BYTE), 0, expected, offset, length);
          }
        }
        assertThat(ThinPoolFixture.read(device)).as("after step %d", step).isEqualTo(expected);
      }
    }
  }

  @Test
  void firstWriteCopiesFromTheOriginOnlyOnce() throws IOException {
    try (var scenario = new ThinPoolFixture(8);
        var origin = new MemoryDevice(2 * BLOCK)) {
      origin.write(0, bytes(1, 2 * BLOCK));
      scenario.pool().createThin(new ThinDeviceId(0));
      var device = scenario.pool().openDevice(new ThinDeviceId(0), 2 * BLOCK, false, origin);
      assertThat(device.zeroesByPunching(0, BLOCK)).isFalse();
      device.write(100, bytes(2, 100));
      origin.write(0, bytes(9, 2 * BLOCK));
      assertHolds(device, 0, 100, 1);
      assertHolds(device, 100, 100, 2);
      assertHolds(device, 200, BLOCK - 200, 1);
      assertHolds(device, BLOCK, BLOCK, 9);
    }
  }

  @Test
  void aSnapshotOfSuchADeviceNeedsTheSameOrigin() throws IOException {
    try (var scenario = new ThinPoolFixture(8);
        var origin = new MemoryDevice(2 * BLOCK)) {
      origin.write(0, bytes(1, 2 * BLOCK));
      scenario.pool().createThin(new ThinDeviceId(0));
      var device = scenario.pool().openDevice(new ThinDeviceId(0), 2 * BLOCK, false, origin);
      device.write(0, bytes(2, 10));
      scenario.pool().createSnapshot(new ThinDeviceId(1), new ThinDeviceId(0));
      var snapshot = scenario.pool().openDevice(new ThinDeviceId(1), 2 * BLOCK, false, origin);
      device.write(BLOCK, bytes(3, 10));
      assertHolds(snapshot, 0, 10, 2);
      assertHolds(snapshot, 10, 2 * BLOCK - 10, 1);
      snapshot.write(20, bytes(4, 10));
      assertHolds(device, 10, BLOCK - 10, 1);
      assertHolds(snapshot, 20, 10, 4);
    }
  }

  @Test
  void aHoleOverAnOriginIsReportedAsDataThatNeedsSpaceToWrite() throws IOException {
    try (var scenario = new ThinPoolFixture(8);
        var origin = new MemoryDevice(BLOCK)) {
      scenario.pool().createThin(new ThinDeviceId(0));
      var device = scenario.pool().openDevice(new ThinDeviceId(0), 2 * BLOCK, false, origin);
      device.write(BLOCK, bytes(1, BLOCK));
      var states = new ArrayList<ExtentState>();
      device.extents(
          0,
          2 * BLOCK,
          (_, _, state) -> {
            states.add(state);
            return true;
          });
      assertThat(states).containsExactly(ExtentState.SHARED, ExtentState.DATA);
      assertThat(device.tryRead(0, bytes(0, 10))).isFalse();
    }
  }

  @Test
  void deviceOfTheSamePoolIsRejectedAsOrigin() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      BlockDevice inside = scenario.create(0, 2);
      scenario.pool().createThin(new ThinDeviceId(1));
      assertThatThrownBy(
              () -> scenario.pool().openDevice(new ThinDeviceId(1), BLOCK, false, inside))
          .isInstanceOf(StorageException.InvalidArgument.class)
          .hasMessageContaining("same pool");
    }
  }
}
