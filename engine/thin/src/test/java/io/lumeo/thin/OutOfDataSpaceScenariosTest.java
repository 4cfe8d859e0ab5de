package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.assertHolds;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.ExtentState;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.DiskFault.Operation;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/// The standard dm-thin test scenarios for running out of data space and extending it, plus quotas,
/// the low-water mark and auto-extension.
class OutOfDataSpaceScenariosTest {
  private static final PoolOptions WITH_TIMEOUT =
      PoolOptions.DEFAULT.withNoSpaceTimeout(Duration.ofMinutes(1));

  /// Fills the pool with one device.
  private static ThinDevice fill(ThinPoolFixture scenario, int blocks) throws IOException {
    var filler = scenario.create(0, blocks);
    filler.write(0, bytes(1, (long) blocks * BLOCK));
    return filler;
  }

  /// Starts a write and returns once it is waiting for space.
  private static BackgroundTask waitingWrite(ThinPoolFixture scenario, ThinDevice device) {
    return waitingWrite(scenario, device, 0);
  }

  private static BackgroundTask waitingWrite(
      ThinPoolFixture scenario, ThinDevice device, long offset) {
    var waiting = new CountDownLatch(1);
    scenario
        .pool()
        .addListener(event -> {
          if (event instanceof PoolEvent.ModeChanged changed
              && changed.to() == PoolMode.OUT_OF_DATA_SPACE) {
            waiting.countDown();
          }
        });
    var writer = BackgroundTask.run(() -> device.write(offset, bytes(2, BLOCK)));
    try {
      waiting.await();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    return writer;
  }

  @Test
  @DisplayName("grow-while-queued")
  void queuedWriteResumesWhenThePoolGrows() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      fill(scenario, 8);
      var device = scenario.create(1, 8);
      try (var writer = waitingWrite(scenario, device)) {
        assertThat(scenario.pool().status().kernelLine())
            .contains(" 8/8 ")
            .contains(" out_of_data_space ")
            .contains(" queue_if_no_space ");
        scenario.pool().extendData(16 * BLOCK);
        writer.join();
      }
      assertHolds(device, 0, BLOCK, 2);
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.WRITE);
      assertThat(scenario.data.sizeBytes()).isEqualTo(16 * BLOCK);
      assertThat(scenario.reopen().status().dataTotalBlocks()).isEqualTo(16);
    }
  }

  @Test
  @DisplayName("error-if-no-space")
  void writesFailImmediatelyWithErrorIfNoSpace() throws IOException {
    var options = PoolOptions.DEFAULT.withErrorIfNoSpace(true);
    try (var scenario = new ThinPoolFixture(8, options)) {
      var filler = fill(scenario, 8);
      var device = scenario.create(1, 8);
      assertThatThrownBy(() -> device.write(0, bytes(2, BLOCK)))
          .isInstanceOf(StorageException.OutOfSpace.class);
      assertThat(scenario.pool().statusLine())
          .contains(" out_of_data_space ")
          .contains(" error_if_no_space ");
      filler.write(0, bytes(3, 8 * BLOCK));
      assertHolds(filler, 0, 8 * BLOCK, 3);
      assertHolds(device, 0, BLOCK, 0);
    }
  }

  /// Between a write's commit and its free space check, other threads consume the freed space and
  /// free as much again.
  @Test
  void writeRetriesWhileACommitCanFreeSpace() throws IOException {
    var options = PoolOptions.DEFAULT.withErrorIfNoSpace(true);
    try (var scenario = new ThinPoolFixture(8, options)) {
      var filler = fill(scenario, 8);
      var quick = scenario.create(1, 8);
      var device = scenario.create(2, 8);
      assertThatThrownBy(() -> device.write(0, bytes(2, BLOCK)))
          .isInstanceOf(StorageException.OutOfSpace.class);
      filler.discard(0, BLOCK);
      scenario
          .pool()
          .addListener(event -> {
            try {
              quick.write(0, bytes(3, BLOCK));
              filler.discard(BLOCK, BLOCK);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });

      device.write(0, bytes(4, BLOCK));

      assertThat(scenario.eventsOf(PoolEvent.ModeChanged.class).getLast().to())
          .isEqualTo(PoolMode.WRITE);
      assertHolds(quick, 0, BLOCK, 3);
      assertHolds(device, 0, BLOCK, 4);
    }
  }

  @Test
  @DisplayName("queue-times-out")
  void timeoutFailsQueuedAndLaterWritesUntilSpaceIsFree() throws IOException {
    try (var scenario = new ThinPoolFixture(8, WITH_TIMEOUT)) {
      fill(scenario, 8);
      var device = scenario.create(1, 8);
      try (var writer = waitingWrite(scenario, device)) {
        scenario.clock.advance(Duration.ofMillis(59_999));
        assertThat(writer.isDone()).isFalse();
        scenario.clock.advance(Duration.ofMillis(1));
        assertThatThrownBy(writer::join).isInstanceOf(StorageException.OutOfSpace.class);
      }
      assertThatThrownBy(() -> device.write(0, bytes(2, BLOCK)))
          .isInstanceOf(StorageException.OutOfSpace.class);
      assertThat(scenario.pool().statusLine()).contains(" error_if_no_space ");
      scenario.pool().extendData(9 * BLOCK);
      assertThat(scenario.pool().statusLine()).contains(" rw ").contains(" queue_if_no_space ");
      device.write(0, bytes(2, BLOCK));
      try (var writer = BackgroundTask.run(() -> device.write(BLOCK, bytes(2, BLOCK)))) {
        awaitMode(scenario, PoolMode.OUT_OF_DATA_SPACE);
        assertThat(writer.isDone()).isFalse();
        scenario.clock.advance(Duration.ofSeconds(60));
        assertThatThrownBy(writer::join).isInstanceOf(StorageException.OutOfSpace.class);
      }
    }
  }

  /// A clock whose actions have always begun when they are cancelled.
  private record UncancelableClock(List<Runnable> minutes) implements PoolClock {
    @Override
    public Instant now() {
      return Instant.EPOCH;
    }

    @Override
    public ScheduledTask schedule(Duration delay, Runnable action) {
      if (delay.equals(WITH_TIMEOUT.noSpaceTimeout())) {
        minutes.add(action);
      }
      return () -> {};
    }
  }

  @Test
  void staleTimeoutDoesNotEndTheNextWait() throws IOException {
    var clock = new UncancelableClock(new CopyOnWriteArrayList<>());
    try (var metadata = new MemoryDevice(ThinPoolFixture.METADATA_BYTES);
        var data = new MemoryDevice(BLOCK)) {
      ThinPool.format(metadata, data, BLOCK);
      try (var pool = ThinPool.open(metadata, data, WITH_TIMEOUT, clock)) {
        pool.createThin(new ThinDeviceId(0));
        var device = pool.openDevice(new ThinDeviceId(0), 8 * BLOCK, false, null);
        device.write(0, bytes(1, BLOCK));
        for (int block = 1; block <= 2; block++) {
          long offset = (long) block * BLOCK;
          try (var writer = BackgroundTask.run(() -> device.write(offset, bytes(1, BLOCK)))) {
            while (clock.minutes().size() < block) {
              Thread.onSpinWait();
            }
            if (block == 2) {
              clock.minutes().getFirst().run();
            }
            assertThat(pool.status().kernelLine()).contains(" queue_if_no_space ");
            pool.extendData(offset + BLOCK);
            writer.join();
          }
        }
      }
    }
  }

  private static void awaitMode(ThinPoolFixture scenario, PoolMode wanted) {
    while (scenario.pool().status().mode() != wanted) {
      Thread.onSpinWait();
    }
  }

  @Test
  void handleThatStopsWaitingFailsAlone() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      fill(scenario, 8);
      var leaving = scenario.create(1, 8);
      var staying = scenario.create(2, 8);
      try (var failing = waitingWrite(scenario, leaving);
          var waiting = BackgroundTask.run(() -> staying.write(0, bytes(2, BLOCK)))) {
        leaving.stopWaitingForSpace();
        assertThatThrownBy(failing::join).isInstanceOf(StorageException.OutOfSpace.class);
        scenario.pool().extendData(9 * BLOCK);
        waiting.join();
      }
    }
  }

  @Test
  @DisplayName("a timeout of zero queues for ever")
  void byDefaultAQueuedWriteWaitsForEver() throws IOException {
    try (var scenario = new ThinPoolFixture(8, PoolOptions.DEFAULT)) {
      fill(scenario, 8);
      var device = scenario.create(1, 8);
      try (var writer = waitingWrite(scenario, device)) {
        scenario.clock.advance(Duration.ofDays(365));
        assertThat(writer.isDone()).isFalse();
        scenario.pool().extendData(9 * BLOCK);
        writer.join();
      }
    }
  }

  @Test
  @DisplayName("discard-frees-and-resumes")
  void queuedWriteResumesWhenADiscardFreesABlock() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      var filler = fill(scenario, 8);
      var device = scenario.create(1, 8);
      try (var writer = waitingWrite(scenario, device)) {
        filler.discard(3 * BLOCK, BLOCK);
        // The commit that frees the block is scheduled immediately.
        scenario.clock.advance(Duration.ZERO);
        writer.join();
      }
      assertHolds(device, 0, BLOCK, 2);
      assertHolds(filler, 3 * BLOCK, BLOCK, 0);
    }
  }

  @Test
  @DisplayName("extend-resumes")
  void extendingFullPoolRestoresWriteMode() throws IOException {
    var options = PoolOptions.DEFAULT.withErrorIfNoSpace(true);
    try (var scenario = new ThinPoolFixture(8, options)) {
      fill(scenario, 8);
      var device = scenario.create(1, 64);
      assertThatThrownBy(() -> device.write(0, bytes(2, BLOCK)))
          .isInstanceOf(StorageException.OutOfSpace.class);
      scenario.pool().extendData(8 * BLOCK);
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.OUT_OF_DATA_SPACE);
      scenario.pool().extendData(72 * BLOCK + 17);
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.WRITE);
      device.write(0, bytes(2, 64 * BLOCK));
      assertHolds(device, 0, 64 * BLOCK, 2);
      assertThatThrownBy(() -> scenario.pool().extendData(71 * BLOCK))
          .isInstanceOf(StorageException.InvalidArgument.class)
          .hasMessageContaining("cannot shrink");
    }
  }

  @Test
  void aPoolGrowsAcrossTheEndOfItsBitmap() throws IOException {
    try (var scenario = new ThinPoolFixture(16_319)) {
      scenario.pool().extendData(16_320L * BLOCK);
      scenario.checkConsistent();
      scenario.pool().extendData(16_321L * BLOCK);
      scenario.checkConsistent();
      scenario.pool().extendData(50_000L * BLOCK);
      scenario.checkConsistent();
      assertThat(scenario.reopen().status().dataTotalBlocks()).isEqualTo(50_000);
    }
  }

  @Test
  void aDataDeviceThatCannotGrowFailsTheExtensionAndNothingElse() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      scenario.data.close();
      assertThatThrownBy(() -> scenario.pool().extendData(16 * BLOCK))
          .isInstanceOf(StorageException.Unavailable.class);
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.WRITE);
      assertThat(scenario.pool().status().dataTotalBlocks()).isEqualTo(8);
    }
  }

  @Test
  void canceledReservationWakesAWaitingWriter() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      var filler = scenario.create(0, 7);
      filler.write(0, bytes(1, 7 * BLOCK));
      var failing = scenario.create(1, 8);
      var device = scenario.create(2, 8);
      var gate = new DiskOperationGate(Operation.WRITE);
      scenario.data.inject((operation, offset, length) -> {
        gate.before(operation, offset, length);
        if (operation == Operation.WRITE && length == 100) {
          throw new IOException("injected");
        }
      });
      try (var first = BackgroundTask.run(() -> failing.write(0, bytes(1, 100)))) {
        gate.awaitArrival();
        try (var second = waitingWrite(scenario, device)) {
          gate.open();
          assertThatThrownBy(first::join).hasMessage("injected");
          second.join();
        }
      }
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.WRITE);
      assertHolds(device, 0, BLOCK, 2);
      assertHolds(failing, 0, BLOCK, 0);
    }
  }

  @Test
  void aWaitingWriteFailsWhenItsHandleOrItsPoolIsClosed() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      fill(scenario, 8);
      var device = scenario.create(1, 8);
      try (var writer = waitingWrite(scenario, device)) {
        device.close();
        assertThatThrownBy(writer::join)
            .isInstanceOf(StorageException.Unavailable.class)
            .hasMessageContaining("is closed");
      }
      var other = scenario.device(1, 8);
      try (var writer = BackgroundTask.run(() -> other.write(0, bytes(2, BLOCK)))) {
        awaitParked(writer);
        scenario.pool().close();
        assertThatThrownBy(writer::join).isInstanceOf(StorageException.class);
      }
    }
  }

  /// A handle that is closed after its write found no space, and before that write has begun to
  /// wait: nothing else would wake it.
  @Test
  void aWriteThatIsAboutToWaitFailsWhenItsHandleIsClosed() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      fill(scenario, 8);
      var device = scenario.create(1, 8);
      var gate = new DiskOperationGate(Operation.FLUSH);
      scenario.data.inject(gate);
      try (var writer = BackgroundTask.run(() -> device.write(0, bytes(2, BLOCK)))) {
        gate.awaitArrival();
        device.close();
        gate.open();
        assertThatThrownBy(writer::join)
            .isInstanceOf(StorageException.Unavailable.class)
            .hasMessageContaining("thin device 1 is closed");
      }
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.OUT_OF_DATA_SPACE);
    }
  }

  /// Space that comes while the pool is about to close must not let writes wait again.
  @Test
  void aWriteThatBeginsToWaitWhileItsPoolClosesFails() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      var pool = scenario.pool();
      var filler = fill(scenario, 8);
      var device = scenario.create(1, 8);
      var gate = new DiskOperationGate(Operation.WRITE);
      scenario.data.inject((operation, offset, length) -> {
        if (length == 100) {
          gate.before(operation, offset, length);
        }
      });
      try (var refused = waitingWrite(scenario, device);
          var slow = BackgroundTask.run(() -> filler.write(0, bytes(3, 100)))) {
        gate.awaitArrival();
        try (var closing = BackgroundTask.run(pool::close)) {
          assertThatThrownBy(refused::join).isInstanceOf(StorageException.OutOfSpace.class);
          pool.extendData(9 * BLOCK);
          device.write(0, bytes(2, BLOCK));
          assertThatThrownBy(() -> device.write(BLOCK, bytes(2, BLOCK)))
              .isInstanceOf(StorageException.OutOfSpace.class);
          gate.open();
          closing.join();
        }
        slow.join();
      }
    }
  }

  private static void awaitParked(BackgroundTask background) {
    while (background.thread().getState() != Thread.State.WAITING) {
      Thread.onSpinWait();
    }
  }

  @Test
  void anInterruptedWaitingWriteStops() throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      fill(scenario, 8);
      var device = scenario.create(1, 8);
      try (var writer = waitingWrite(scenario, device)) {
        writer.thread().interrupt();
        assertThatThrownBy(writer::join)
            .isInstanceOf(InterruptedIOException.class)
            .hasMessageContaining("waiting for space");
      }
    }
  }

  @Test
  void anExclusiveRangeNeverFailsForLackOfSpace() throws IOException {
    var options = PoolOptions.DEFAULT.withErrorIfNoSpace(true);
    try (var scenario = new ThinPoolFixture(16, options)) {
      var origin = scenario.create(0, 16);
      origin.write(0, bytes(1, 8 * BLOCK));
      var snapshot = scenario.snapshot(1, 0, 16);
      origin.write(0, bytes(2, 2 * BLOCK + 100));
      snapshot.write(4 * BLOCK, bytes(2, 4 * BLOCK + 100));
      assertThatThrownBy(() -> snapshot.write(9 * BLOCK, bytes(3, 7 * BLOCK)))
          .isInstanceOf(StorageException.OutOfSpace.class);
      assertThat(scenario.usedBlocksAfterCommit()).isEqualTo(16);
      for (var device : List.of(origin, snapshot)) {
        var writable = new ArrayList<long[]>();
        var needSpace = new ArrayList<long[]>();
        device.extents(
            0,
            16 * BLOCK,
            (offset, length, state) -> {
              (state == ExtentState.DATA ? writable : needSpace).add(new long[] {offset, length});
              return true;
            });
        assertThat(writable).isNotEmpty();
        assertThat(needSpace).isNotEmpty();
        for (long[] range : writable) {
          device.write(range[0], bytes(5, range[1]));
          assertHolds(device, range[0], range[1], 5);
        }
        for (long[] range : needSpace) {
          assertThatThrownBy(() -> device.write(range[0], bytes(6, 1)))
              .isInstanceOf(StorageException.OutOfSpace.class);
        }
      }
    }
  }

  @Test
  void extentsHaveNoGapsAndStopOnRequest() throws IOException {
    try (var scenario = new ThinPoolFixture(4096)) {
      var device = scenario.create(0, 5000);
      for (int block = 1; block < 5000; block += 2) {
        if (block % 10 != 5) {
          device.write(block * (long) BLOCK, bytes(1, 1));
        }
      }
      var expected = new StringBuilder();
      for (int block = 0; block < 5000; block++) {
        expected.append(block % 2 == 1 && block % 10 != 5 ? 'd' : '-');
      }
      var found = new StringBuilder();
      long[] at = {77};
      device.extents(
          77,
          device.sizeBytes() - 77,
          (offset, length, state) -> {
            assertThat(offset).isEqualTo(at[0]);
            at[0] += length;
            long blocks = Math.ceilDiv(length, BLOCK);
            found.repeat(state == ExtentState.DATA ? "d" : "-", (int) blocks);
            return true;
          });
      assertThat(at[0]).isEqualTo(device.sizeBytes());
      assertThat(found).hasToString(expected.toString());
      int[] calls = {0};
      device.extents(0, device.sizeBytes(), (_, _, _) -> ++calls[0] < 3);
      assertThat(calls[0]).isEqualTo(3);
    }
  }

  private static void limit(ThinPoolFixture scenario, ThinDevice device, long blocks) {
    scenario.pool().changeSettings(device.id(), state -> state.quotaBlocks = blocks);
  }

  @Test
  void quotaLimitsMappedBlocks() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 16);
      limit(scenario, device, 4);
      device.write(0, bytes(1, 4 * BLOCK));
      assertThatThrownBy(() -> device.write(5 * BLOCK, bytes(1, 1)))
          .isInstanceOf(StorageException.OutOfSpace.class)
          .hasMessageContaining("quota of 262144 bytes");
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.WRITE);
      device.write(0, bytes(2, 4 * BLOCK));
      scenario.pool().createSnapshot(new ThinDeviceId(1), new ThinDeviceId(0));
      device.write(0, bytes(3, 4 * BLOCK));
      device.discard(0, BLOCK);
      device.write(5 * BLOCK, bytes(1, 1));
      limit(scenario, device, Long.MAX_VALUE);
      device.write(6 * BLOCK, bytes(1, BLOCK));
      assertThat(scenario.pool().details(new ThinDeviceId(0)).mappedBlocks()).isEqualTo(5);
    }
  }

  @Test
  void concurrentWritersCannotExceedAQuota() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 16);
      limit(scenario, device, 2);
      device.write(0, bytes(1, BLOCK));
      var gate = new DiskOperationGate(Operation.WRITE);
      scenario.data.inject(gate);
      try (var first = BackgroundTask.run(() -> device.write(BLOCK, bytes(1, BLOCK)))) {
        gate.awaitArrival();
        assertThatThrownBy(() -> device.write(2 * BLOCK, bytes(1, BLOCK)))
            .isInstanceOf(StorageException.OutOfSpace.class)
            .hasMessageContaining("quota");
        gate.open();
        first.join();
      }
      assertThat(scenario.pool().details(new ThinDeviceId(0)).mappedBlocks()).isEqualTo(2);
      scenario.data.inject(DiskFault.atNth(Operation.WRITE, 1));
      device.discard(0, BLOCK);
      assertThatThrownBy(() -> device.write(3 * BLOCK, bytes(1, BLOCK)))
          .hasMessageContaining("injected");
      device.write(3 * BLOCK, bytes(1, BLOCK));
    }
  }

  @Test
  void theLowWaterEventIsRaisedOncePerCrossing() throws IOException {
    try (var scenario = new ThinPoolFixture(16, PoolOptions.DEFAULT.withLowWaterBlocks(4))) {
      var device = scenario.create(0, 16);
      device.write(0, bytes(1, 11 * BLOCK));
      device.flush();
      assertThat(scenario.eventsOf(PoolEvent.DataLow.class)).isEmpty();
      device.write(11 * BLOCK, bytes(1, BLOCK));
      device.flush();
      device.write(12 * BLOCK, bytes(1, 3 * BLOCK));
      device.flush();
      assertThat(scenario.eventsOf(PoolEvent.DataLow.class))
          .containsExactly(new PoolEvent.DataLow(4, 4));
      device.discard(0, 4 * BLOCK);
      device.flush();
      device.write(0, bytes(1, 4 * BLOCK));
      device.flush();
      assertThat(scenario.eventsOf(PoolEvent.DataLow.class)).hasSize(2);
      scenario.pool().setOptions(PoolOptions.DEFAULT.withLowWaterBlocks(0));
      scenario.pool().setOptions(PoolOptions.DEFAULT.withLowWaterBlocks(3));
      assertThat(scenario.eventsOf(PoolEvent.DataLow.class)).hasSize(3);
    }
  }

  @Test
  void poolAutoExtendsUpToItsMaximum() throws IOException {
    var options =
        PoolOptions.DEFAULT
            .withErrorIfNoSpace(true)
            .withLowWaterBlocks(2)
            .withAutoExtension(new AutoExtendConfig(4 * BLOCK - 5, 15 * BLOCK));
    try (var scenario = new ThinPoolFixture(8, options)) {
      var device = scenario.create(0, 32);
      device.write(0, bytes(1, 15 * BLOCK));
      assertThatThrownBy(() -> device.write(15 * BLOCK, bytes(1, 1)))
          .isInstanceOf(StorageException.OutOfSpace.class);
      assertThat(scenario.eventsOf(PoolEvent.DataExtended.class))
          .containsExactly(new PoolEvent.DataExtended(8, 12), new PoolEvent.DataExtended(12, 15));
      assertThat(scenario.data.sizeBytes()).isEqualTo(15 * BLOCK);
      assertHolds(device, 0, 15 * BLOCK, 1);
    }
  }

  @Test
  void failedAutoExtensionIsReportedAndFailsTheWrite() throws IOException {
    var options =
        PoolOptions.DEFAULT
            .withErrorIfNoSpace(true)
            .withAutoExtension(new AutoExtendConfig(BLOCK, 1L << 62));
    try (var scenario = new ThinPoolFixture(4, options)) {
      var device = scenario.create(0, 32);
      device.write(0, bytes(1, 4 * BLOCK));
      // The metadata is too small for this many blocks.
      scenario
          .pool()
          .setOptions(options.withAutoExtension(new AutoExtendConfig(1L << 50, 1L << 62)));
      assertThatThrownBy(() -> device.write(4 * BLOCK, bytes(1, 1)))
          .isInstanceOf(StorageException.OutOfSpace.class);
      assertThat(scenario.eventsOf(PoolEvent.ExtensionFailed.class)).isNotEmpty();
      assertThat(scenario.pool().status().needsCheck()).isFalse();
      scenario.pool().setOptions(options);
      device.write(4 * BLOCK, bytes(1, 1));
    }
  }

  /// Waiters recheck after every commit and discard, which must not retry or report the extension
  /// each time.
  @Test
  void failedAutoExtensionIsReportedOnceAndBacksOff() throws IOException {
    var options = PoolOptions.DEFAULT.withAutoExtension(new AutoExtendConfig(BLOCK, 16 * BLOCK));
    try (var scenario = new ThinPoolFixture(8, options)) {
      fill(scenario, 8);
      var device = scenario.create(1, 8);
      var tries = new AtomicInteger();
      scenario.data.inject((operation, _, _) -> {
        if (operation == Operation.EXTEND) {
          tries.incrementAndGet();
          throw new StorageException.OutOfSpace("the disk below is full");
        }
      });
      try (var writer = waitingWrite(scenario, device)) {
        for (int change = 0; change < 10; change++) {
          wakeByAChange(scenario, change, writer);
        }
        assertThat(tries).hasValue(1);
        scenario.clock.advance(PoolAutoExtender.INITIAL_BACKOFF);
        awaitTries(tries, 2);
        awaitParked(writer);
        scenario.clock.advance(Duration.ofMinutes(2));
        awaitTries(tries, 3);
        awaitParked(writer);
        assertThat(scenario.eventsOf(PoolEvent.ExtensionFailed.class))
            .containsExactly(new PoolEvent.ExtensionFailed("the disk below is full"));

        scenario.data.inject(DiskFault.NONE);
        scenario.clock.advance(PoolAutoExtender.MAX_BACKOFF);
        writer.join();
      }
      assertHolds(device, 0, BLOCK, 2);
    }
  }

  /// Extending a file waits for its disk.
  @Test
  void writesAndCommitsContinueDuringAutoExtension() throws IOException {
    var options =
        PoolOptions.DEFAULT
            .withLowWaterBlocks(4)
            .withAutoExtension(new AutoExtendConfig(8 * BLOCK, 16 * BLOCK));
    try (var scenario = new ThinPoolFixture(8, options)) {
      var device = scenario.create(0, 32);
      var gate = new DiskOperationGate(Operation.EXTEND);
      scenario.data.inject(gate);
      try (var growing =
          BackgroundTask.run(() -> {
            device.write(0, bytes(1, 5 * BLOCK));
            scenario.clock.advance(Duration.ZERO);
          })) {
        gate.awaitArrival();
        try (var writer =
            BackgroundTask.run(() -> {
              device.write(5 * BLOCK, bytes(2, 3 * BLOCK));
              scenario.pool().commit();
            })) {
          writer.join();
        } finally {
          gate.open();
        }
        growing.join();
      }
      assertThat(scenario.eventsOf(PoolEvent.DataExtended.class))
          .containsExactly(new PoolEvent.DataExtended(8, 16));
      assertHolds(device, 5 * BLOCK, 3 * BLOCK, 2);
    }
  }

  /// All writers without space wait for one extension; other I/O does not.
  @Test
  void writersThatFindNoSpaceShareOneStepOfGrowth() throws IOException {
    var options =
        PoolOptions.DEFAULT.withAutoExtension(new AutoExtendConfig(8 * BLOCK, 32 * BLOCK));
    try (var scenario = new ThinPoolFixture(8, options)) {
      fill(scenario, 8);
      var device = scenario.create(1, 8);
      var gate = new DiskOperationGate(Operation.EXTEND);
      scenario.data.inject(gate);
      try (var first = BackgroundTask.run(() -> device.write(0, bytes(2, BLOCK)))) {
        gate.awaitArrival();
        try (var second = BackgroundTask.run(() -> device.write(BLOCK, bytes(3, BLOCK)))) {
          awaitParked(second);
          scenario.pool().setTransactionId(0, 1);
          gate.open();
          second.join();
        }
        first.join();
      }
      assertThat(scenario.eventsOf(PoolEvent.DataExtended.class))
          .containsExactly(new PoolEvent.DataExtended(8, 16));
      assertThat(scenario.eventsOf(PoolEvent.ModeChanged.class)).isEmpty();
    }
  }

  private static void wakeByAChange(
      ThinPoolFixture scenario, int transactionId, BackgroundTask writer) throws IOException {
    awaitParked(writer);
    scenario.pool().message("set_transaction_id %d %d".formatted(transactionId, transactionId + 1));
    scenario.pool().commit();
    awaitParked(writer);
  }

  private static void awaitTries(AtomicInteger tries, int count) {
    while (tries.get() < count) {
      Thread.onSpinWait();
    }
  }

  @Test
  void aListenerMayUseThePoolAndMayFail() throws IOException {
    try (var scenario = new ThinPoolFixture(16, PoolOptions.DEFAULT.withLowWaterBlocks(8))) {
      var device = scenario.create(0, 16);
      scenario
          .pool()
          .addListener(event -> {
            if (event instanceof PoolEvent.DataLow) {
              try {
                scenario.pool().createSnapshot(new ThinDeviceId(1), new ThinDeviceId(0));
                scenario.pool().extendData(32 * BLOCK);
                ThinPoolFixture.read(device);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
              throw new IllegalStateException("a listener that fails");
            }
          });
      device.write(0, bytes(1, 16 * BLOCK));
      assertHolds(device, 0, 16 * BLOCK, 1);
      assertThat(scenario.pool().exists(new ThinDeviceId(1))).isTrue();
      assertThat(scenario.pool().status().dataTotalBlocks()).isEqualTo(32);
    }
  }
}
