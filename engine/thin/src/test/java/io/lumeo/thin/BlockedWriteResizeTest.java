package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.assertHolds;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/// Tests writes that are in range when submitted, wait for space, and resume after the device has
/// shrunk.
class BlockedWriteResizeTest {
  private static final ThinDeviceId DEVICE = new ThinDeviceId(1);
  private static final ThinDeviceId SNAPSHOT = new ThinDeviceId(2);

  /// An operation that shrinks the device.
  private interface Change {
    void run() throws IOException;
  }

  /// Writes to a device in a full pool, changes the device while the write waits, and then adds
  /// space. The write must fail as out of range.
  private static void whileWaiting(
      ThinPoolFixture scenario, ThinDevice device, long offset, long length, Change change)
      throws IOException {
    var waiting = whenFull(scenario);
    try (var writer = BackgroundTask.run(() -> device.write(offset, bytes(2, length)))) {
      await(waiting);
      change.run();
      scenario.pool().extendData(32 * BLOCK);
      assertThatThrownBy(writer::join).isInstanceOf(StorageException.OutOfRange.class);
    }
  }

  /// Counts down when a writer waits for space.
  private static CountDownLatch whenFull(ThinPoolFixture scenario) {
    var waiting = new CountDownLatch(1);
    scenario
        .pool()
        .addListener(event -> {
          if (event instanceof PoolEvent.ModeChanged changed
              && changed.to() == PoolMode.OUT_OF_DATA_SPACE) {
            waiting.countDown();
          }
        });
    return waiting;
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static void fill(ThinPoolFixture scenario, int blocks) throws IOException {
    scenario.create(0, blocks).write(0, bytes(1, (long) blocks * BLOCK));
  }

  private static long mapped(ThinPoolFixture scenario) throws IOException {
    return scenario.pool().details(DEVICE).mappedBlocks();
  }

  @Test
  void firstWriteMapsNothingPastTheEndAfterAShrink() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      fill(scenario, 8);
      var device = scenario.create(1, 8);
      whileWaiting(scenario, device, 7 * BLOCK, BLOCK, () -> device.shrink(BLOCK));
      assertThat(mapped(scenario)).isZero();
    }
  }

  @Test
  void firstWriteMapsNothingPastTheEndAfterARollback() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      fill(scenario, 8);
      var device = scenario.create(1, 8);
      scenario.pool().createSnapshot(SNAPSHOT, DEVICE);
      whileWaiting(
          scenario,
          device,
          7 * BLOCK,
          BLOCK,
          () -> scenario.pool().rollBack(DEVICE, SNAPSHOT, null, BLOCK, null));
      assertThat(device.sizeBytes()).isEqualTo(BLOCK);
      assertThat(mapped(scenario)).isZero();
    }
  }

  /// The first block waits; the second is mapped and could be overwritten, half of it beyond the
  /// new end.
  @Test
  void overwriteKeepsTheRangeZeroedByAShrink() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      var device = scenario.create(1, 2);
      device.write(BLOCK, bytes(3, BLOCK));
      fill(scenario, 7);
      whileWaiting(scenario, device, 0, 2 * BLOCK, () -> device.shrink(BLOCK + BLOCK / 2));
      assertHolds(device, 0, BLOCK, 0);
      assertHolds(device, BLOCK, BLOCK / 2, 3);
      scenario.pool().changeSettings(DEVICE, state -> state.sizeBytes = 2L * BLOCK);
      assertHolds(device, BLOCK + BLOCK / 2, BLOCK / 2, 0);
    }
  }

  /// The shrink must not free the rollback's content. The new end is in a shared block, so the
  /// shrink waits for space before it frees anything.
  @Test
  void shrinkFreesNothingAfterAConcurrentRollback() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      var device = scenario.create(1, 4);
      device.write(0, bytes(3, 4L * BLOCK));
      scenario.pool().createSnapshot(SNAPSHOT, DEVICE);
      fill(scenario, 4);
      var waiting = whenFull(scenario);
      try (var shrinking = BackgroundTask.run(() -> device.shrink(BLOCK + BLOCK / 2))) {
        await(waiting);
        scenario.pool().rollBack(DEVICE, SNAPSHOT, null, 4L * BLOCK, null);
        scenario.pool().extendData(32 * BLOCK);
        assertThatThrownBy(shrinking::join).isInstanceOf(StorageException.Busy.class);
      }
      assertThat(device.sizeBytes()).isEqualTo(4L * BLOCK);
      assertHolds(device, 0, 4 * BLOCK, 3);
    }
  }

  /// It must not undo a size that another operation has set either.
  @Test
  void failedShrinkKeepsTheSizeOfAConcurrentShrink() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      var device = scenario.create(1, 4);
      device.write(0, bytes(3, 4L * BLOCK));
      scenario.pool().createSnapshot(SNAPSHOT, DEVICE);
      fill(scenario, 4);
      var waiting = whenFull(scenario);
      try (var shrinking = BackgroundTask.run(() -> device.shrink(2 * BLOCK + BLOCK / 2))) {
        await(waiting);
        device.shrink(BLOCK);
        scenario.pool().extendData(32 * BLOCK);
        assertThatThrownBy(shrinking::join).isInstanceOf(StorageException.Busy.class);
      }
      assertThat(device.sizeBytes()).isEqualTo(BLOCK);
      assertThat(mapped(scenario)).isOne();
    }
  }
}
