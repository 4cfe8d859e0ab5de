package io.lumeo.thin.repair;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.assertHolds;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.DiskFault.Operation;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.BackgroundTask;
import io.lumeo.thin.DiskIoCounter;
import io.lumeo.thin.ModelPool;
import io.lumeo.thin.PoolEvent;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.metadata.PoolMetadata;
import java.io.IOException;
import java.util.Random;
import java.util.function.LongFunction;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/// The standard dm-thin test scenarios for the needs-check flag, and the disk failures that set it.
class NeedsCheckScenariosTest {

  /// Asserts that the pool is read-only, needs a check, and still has the device's two committed
  /// blocks (1 and 2).
  private static void assertBackAtLastCommit(ThinPoolFixture scenario, ThinDevice device)
      throws IOException {
    var pool = scenario.pool();
    assertThat(pool.status().mode()).isEqualTo(PoolMode.READ_ONLY);
    assertThat(pool.status().needsCheck()).isTrue();
    assertThat(pool.statusLine()).contains(" ro ").contains(" needs_check ");
    assertHolds(device, 0, BLOCK, 1);
    assertHolds(device, BLOCK, BLOCK, 2);
    assertHolds(device, 2 * BLOCK, BLOCK, 0);
    assertThatThrownBy(() -> device.write(4 * BLOCK, bytes(9, BLOCK)))
        .isInstanceOf(StorageException.ReadOnly.class)
        .hasMessageContaining("needs a check");
    assertThatThrownBy(device::flush)
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContaining("rolled back to its last commit");
    assertThat(scenario.eventsOf(PoolEvent.ModeChanged.class))
        .extracting(PoolEvent.ModeChanged::to)
        .containsExactly(PoolMode.READ_ONLY);
    assertThatThrownBy(pool::close).isInstanceOf(StorageException.Unavailable.class);
  }

  /// Asserts that the pool reopens read-only until the flag is cleared.
  private static void assertReadOnlyUntilCleared(ThinPoolFixture scenario) throws IOException {
    scenario.checkConsistent();
    try (var again =
        ThinPool.open(scenario.metadata, scenario.data, PoolOptions.DEFAULT, scenario.clock)) {
      assertThat(again.status().mode()).isEqualTo(PoolMode.READ_ONLY);
      assertThat(again.status().needsCheck()).isTrue();
      var device = again.openDevice(new ThinDeviceId(0), 8 * BLOCK, false, null);
      assertHolds(device, 0, BLOCK, 1);
      assertThatThrownBy(() -> again.message("create_thin 5"))
          .isInstanceOf(StorageException.ReadOnly.class);
      assertThatThrownBy(() -> again.extendData(1L << 30))
          .isInstanceOf(StorageException.ReadOnly.class);
      assertThatThrownBy(() -> again.extendMetadata(1L << 30))
          .isInstanceOf(StorageException.ReadOnly.class);
    }
    PoolMetadata.clearNeedsCheck(scenario.metadata);
    try (var again =
        ThinPool.open(scenario.metadata, scenario.data, PoolOptions.DEFAULT, scenario.clock)) {
      assertThat(again.status().mode()).isEqualTo(PoolMode.WRITE);
      assertThat(again.status().needsCheck()).isFalse();
      var device = again.openDevice(new ThinDeviceId(0), 8 * BLOCK, false, null);
      device.write(4 * BLOCK, bytes(9, BLOCK));
      device.flush();
      assertHolds(device, 0, BLOCK, 1);
      assertHolds(device, 4 * BLOCK, BLOCK, 9);
    }
    scenario.checkConsistent();
  }

  private static ThinDevice committed(ThinPoolFixture scenario) throws IOException {
    var device = scenario.create(0, 8);
    device.write(0, bytes(1, BLOCK));
    device.write(BLOCK, bytes(2, BLOCK));
    device.flush();
    return device;
  }

  /// An injected disk failure.
  private static final class DiskFailureException extends IOException {
    private static final long serialVersionUID = 1;

    DiskFailureException() {
      super("injected");
    }
  }

  /// Fails one kind of operation exactly once.
  private static DiskFault once(Operation kind, LongFunction<Boolean> offset) {
    boolean[] done = {false};
    return (operation, at, _) -> {
      if (operation == kind && !done[0] && offset.apply(at)) {
        done[0] = true;
        throw new DiskFailureException();
      }
    };
  }

  @Test
  @DisplayName("commit-failure-sets-needs-check: a metadata block cannot be written")
  void aFailedWriteOfAMetadataBlockSetsNeedsCheck() throws IOException {
    commitFails(Operation.WRITE, offset -> offset > 0, true);
  }

  @Test
  void failedRollbackCommitLeavesContentAndSizeUnchanged() throws IOException {
    var scenario = new ThinPoolFixture(16);
    var device = committed(scenario);
    scenario.pool().createSnapshot(new ThinDeviceId(1), new ThinDeviceId(0));
    device.write(0, bytes(7, BLOCK));
    device.flush();
    scenario.metadata.inject(once(Operation.FLUSH, _ -> true));

    assertThatThrownBy(() ->
            scenario
                .pool()
                .rollBack(new ThinDeviceId(0), new ThinDeviceId(1), null, 4 * BLOCK, null))
        .isInstanceOf(DiskFailureException.class);

    assertThat(device.sizeBytes()).isEqualTo(8 * BLOCK);
    assertHolds(device, 0, BLOCK, 7);
    assertThatThrownBy(scenario.pool()::close).isInstanceOf(StorageException.Unavailable.class);
    scenario.checkConsistent();
  }

  @Test
  @DisplayName("commit-failure-sets-needs-check: the metadata cannot be flushed")
  void aFailedFlushOfTheMetadataSetsNeedsCheck() throws IOException {
    commitFails(Operation.FLUSH, _ -> true, true);
  }

  @Test
  @DisplayName("commit-failure-sets-needs-check: the superblock cannot be written")
  void aFailedWriteOfTheSuperblockSetsNeedsCheck() throws IOException {
    commitFails(Operation.WRITE, offset -> offset == 0, true);
  }

  @Test
  @DisplayName("commit-failure-sets-needs-check: the data cannot be flushed")
  void aFailedFlushOfTheDataSetsNeedsCheck() throws IOException {
    commitFails(Operation.FLUSH, _ -> true, false);
  }

  private static void commitFails(
      Operation operation, LongFunction<Boolean> offset, boolean ofMetadata) throws IOException {
    var scenario = new ThinPoolFixture(16);
    var device = committed(scenario);
    device.write(2 * BLOCK, bytes(3, BLOCK));
    var disk = ofMetadata ? scenario.metadata : scenario.data;
    disk.inject(once(operation, offset));
    assertThatThrownBy(device::flush).isInstanceOf(DiskFailureException.class);
    assertBackAtLastCommit(scenario, device);
    assertReadOnlyUntilCleared(scenario);
  }

  @Test
  void aMetadataBlockThatCannotBeReadInTheMiddleOfAChangeSetsNeedsCheck() throws IOException {
    boolean broke = false;
    // The n-th read of a change, for each n there is.
    for (int n = 1; ; n++) {
      var scenario = new ThinPoolFixture(2048);
      try (var device = committed(scenario)) {
        for (int id = 1; id <= 300; id++) {
          scenario.pool().createThin(new ThinDeviceId(id * 2));
        }
        assertHolds(device, 0, BLOCK, 1);
      }
      scenario.reopen(PoolOptions.DEFAULT.withMetadataCacheBytes(0));
      var device = scenario.device(0, 8);
      scenario.metadata.inject(DiskFault.atNth(Operation.READ, n));
      try {
        scenario.pool().createThin(new ThinDeviceId(301));
        scenario.metadata.inject(DiskFault.NONE);
        break;
      } catch (IOException e) {
        assertThat(e).hasMessageContaining("injected error");
      }
      assertThat(scenario.pool().exists(new ThinDeviceId(301))).isFalse();
      assertHolds(device, 0, BLOCK, 1);
      if (scenario.pool().status().mode() == PoolMode.WRITE) {
        scenario.pool().close();
      } else {
        broke = true;
        assertThatThrownBy(scenario.pool()::close).isInstanceOf(StorageException.Unavailable.class);
        assertReadOnlyUntilCleared(scenario);
      }
    }
    assertThat(broke).isTrue();
  }

  @Test
  void aMetadataBlockThatCannotBeReadFailsTheReadAndNothingElse() throws IOException {
    try (var scenario = new ThinPoolFixture(16)) {
      committed(scenario).close();
      scenario.reopen(PoolOptions.DEFAULT.withMetadataCacheBytes(0));
      var device = scenario.device(0, 8);
      scenario.metadata.inject(DiskFault.always(Operation.READ));
      assertThatThrownBy(() -> ThinPoolFixture.read(device)).hasMessageContaining("injected");
      scenario.metadata.inject(DiskFault.NONE);
      assertHolds(device, 0, BLOCK, 1);
      device.write(0, bytes(1, BLOCK));
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.WRITE);
    }
  }

  @Test
  void lostDeviceFailsClearlyAndOthersContinue() throws IOException {
    var scenario = new ThinPoolFixture(16);
    var device = committed(scenario);
    var lost = scenario.snapshot(1, 0, 8);
    var empty = scenario.create(2, 8);
    lost.write(0, bytes(5, BLOCK));
    scenario.metadata.inject(once(Operation.WRITE, _ -> true));
    assertThatThrownBy(lost::flush).isInstanceOf(DiskFailureException.class);
    for (var gone : new ThinDevice[] {lost, empty}) {
      assertThatThrownBy(() -> ThinPoolFixture.read(gone))
          .isInstanceOf(StorageException.Unavailable.class)
          .hasMessageContaining("was lost");
      assertThatThrownBy(() -> gone.write(0, bytes(6, BLOCK)))
          .isInstanceOf(StorageException.Unavailable.class);
      assertThatThrownBy(gone::flush).isInstanceOf(StorageException.Unavailable.class);
      assertThatThrownBy(() -> gone.extents(0, 1, (_, _, _) -> true))
          .isInstanceOf(StorageException.Unavailable.class);
      gone.close();
    }
    assertThat(scenario.pool().devices()).hasSize(1);
    assertBackAtLastCommit(scenario, device);
    assertReadOnlyUntilCleared(scenario);
  }

  @Test
  @DisplayName("needs-check-blocks-writing")
  void poolThatNeedsACheckAllowsOnlyOverwrites() throws IOException {
    var scenario = new ThinPoolFixture(16);
    var device = committed(scenario);
    scenario.pool().createSnapshot(new ThinDeviceId(1), new ThinDeviceId(0));
    device.write(0, bytes(1, BLOCK));
    scenario.pool().commit();
    device.write(2 * BLOCK, bytes(3, BLOCK));
    scenario.data.inject(once(Operation.FLUSH, _ -> true));
    assertThatThrownBy(device::flush).isInstanceOf(DiskFailureException.class);
    // As in the kernel, mapped exclusive blocks can be overwritten.
    device.write(0, bytes(7, 100));
    assertHolds(device, 0, 100, 7);
    var pool = scenario.pool();
    assertThatThrownBy(() -> device.write(BLOCK, bytes(7, 100)))
        .isInstanceOf(StorageException.ReadOnly.class);
    assertThatThrownBy(() -> device.writeZeroes(0, BLOCK, WriteZeroesMode.MAY_PUNCH))
        .isInstanceOf(StorageException.ReadOnly.class);
    for (var message :
        new String[] {
          "create_thin 7",
          "create_snap 7 0",
          "delete 1",
          "set_transaction_id 0 1",
          "reserve_metadata_snap",
          "release_metadata_snap"
        }) {
      assertThatThrownBy(() -> pool.message(message))
          .as(message)
          .isInstanceOf(StorageException.ReadOnly.class);
    }
  }

  /// The superblock was written but its flush failed, so either commit may survive a power failure.
  /// Blocks that the last commit unshared still belong to a snapshot in the previous one.
  @Test
  void nothingIsOverwrittenWhileTheLastCommitIsUncertain() throws IOException {
    var scenario = new ThinPoolFixture(16);
    var device = committed(scenario);
    scenario.pool().createSnapshot(new ThinDeviceId(1), new ThinDeviceId(0));
    scenario.pool().commit();
    scenario.pool().delete(new ThinDeviceId(1));
    int[] flushes = {0};
    scenario.metadata.inject((operation, _, _) -> {
      if (operation == Operation.FLUSH && ++flushes[0] > 1) {
        throw new DiskFailureException();
      }
    });
    assertThatThrownBy(device::flush).isInstanceOf(DiskFailureException.class);

    assertThatThrownBy(() -> device.write(0, bytes(7, 100)))
        .isInstanceOf(StorageException.ReadOnly.class);

    var random = new Random(1);
    for (int i = 0; i < 20; i++) {
      var pool =
          ThinPool.open(
              scenario.metadata.crash(random),
              scenario.data.copy(),
              PoolOptions.DEFAULT,
              scenario.clock);
      if (pool.exists(new ThinDeviceId(1))) {
        assertHolds(pool.openDevice(new ThinDeviceId(1), BLOCK, true, null), 0, BLOCK, 1);
      }
    }
  }

  /// A file system mounted with `discard` sends them whatever the pool's mode is.
  @Test
  void poolThatNeedsACheckIgnoresDiscards() throws IOException {
    var scenario = new ThinPoolFixture(16);
    var device = committed(scenario);
    scenario.data.inject(once(Operation.FLUSH, _ -> true));
    device.write(2 * BLOCK, bytes(3, BLOCK));
    assertThatThrownBy(device::flush).isInstanceOf(DiskFailureException.class);
    var traffic = new DiskIoCounter();
    scenario.metadata.inject(traffic);
    scenario.data.inject(traffic);

    device.discard(0, BLOCK);
    device.discard(BLOCK - 100, BLOCK);
    device.discard(0, device.sizeBytes());

    for (var operation :
        new Operation[] {Operation.WRITE, Operation.WRITE_ZEROES, Operation.DISCARD}) {
      assertThat(traffic.operations(operation)).as("%s", operation).isZero();
    }
    assertBackAtLastCommit(scenario, device);
    assertReadOnlyUntilCleared(scenario);
  }

  @Test
  @DisplayName("needs-check-cleared-by-check")
  void needsCheckPersistsUntilCleared() throws IOException {
    try (var scenario = new ThinPoolFixture(16)) {
      committed(scenario);
      scenario.pool().close();
      var metadata = PoolMetadata.open(scenario.metadata, 1 << 20, true);
      metadata.setNeedsCheck(true);
      metadata.seal().write();
      var report = new PoolMetadataChecker(scenario.metadata, PoolProgressMonitor.NONE).run();
      assertThat(report.needsCheck()).isTrue();
      assertThat(report.problems()).isEmpty();
      assertThat(report.isClean()).isFalse();
      assertReadOnlyUntilCleared(scenario);
    }
  }

  @Test
  void aPoolWhoseLastCommitCannotBeReadFails() throws IOException {
    var scenario = new ThinPoolFixture(16);
    var device = committed(scenario);
    device.write(2 * BLOCK, bytes(3, BLOCK));
    scenario.metadata.inject((operation, _, _) -> {
      if (operation != Operation.FLUSH) {
        throw new DiskFailureException();
      }
    });
    assertThatThrownBy(device::flush).isInstanceOf(IOException.class);
    assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.FAIL);
    assertThat(scenario.pool().statusLine()).isEqualTo("Fail");
    assertThat(scenario.pool().thinStatusLine(new ThinDeviceId(0))).isEqualTo("Fail");
    for (var refused :
        new BackgroundTask.Work[] {
          () -> ThinPoolFixture.read(device),
          () -> device.write(0, bytes(1, 1)),
          device::flush,
          () -> scenario.pool().message("create_thin 4"),
          () -> scenario.device(0, 8)
        }) {
      assertThatThrownBy(refused::run)
          .isInstanceOf(StorageException.Unavailable.class)
          .hasMessageContaining("has failed");
    }
    device.close();
    scenario.pool().close();
    scenario.metadata.inject(DiskFault.NONE);
    scenario.checkConsistent();
  }

  /// Fails any single operation of either disk, at any point of a history. The pool must stay
  /// consistent, keep every acknowledged flush, and lose nothing silently.
  @SeededTest(seeds = 60)
  void oneFailureAnywhereLosesNothingThatWasAcknowledged(Random random) throws IOException {
    var scenario =
        new ThinPoolFixture(1 << 20, 128, BLOCK, PoolOptions.DEFAULT.withMetadataCacheBytes(0));
    var model = new ModelPool(random, scenario.pool());
    var kinds = Operation.values();
    var disk = random.nextInt(3) == 0 ? scenario.data : scenario.metadata;
    disk.inject(DiskFault.atNth(kinds[random.nextInt(3)], 1 + random.nextInt(200)));
    boolean failed = false;
    try {
      for (int step = 0; step < 150; step++) {
        model.step();
      }
      scenario.pool().commit();
    } catch (IOException e) {
      failed = true;
    }
    disk.inject(DiskFault.NONE);
    try {
      scenario.pool().close();
    } catch (StorageException.Unavailable e) {
      assertThat(failed).isTrue();
    }
    scenario.checkConsistent();
    if (PoolMetadata.open(scenario.metadata, 0, false).needsCheck()) {
      PoolMetadata.clearNeedsCheck(scenario.metadata);
    }
    try (var again =
        ThinPool.open(scenario.metadata, scenario.data, PoolOptions.DEFAULT, scenario.clock)) {
      model.checkAfterCrash(again);
    }
  }
}
