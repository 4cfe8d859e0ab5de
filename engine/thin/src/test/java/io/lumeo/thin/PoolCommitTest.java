package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.assertHolds;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.DiskFault.Operation;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the concurrency of commits, provisioning, overwrites, reads and closing.
class PoolCommitTest {
  private static final long LARGE_METADATA_BYTES = 96L << 20;

  private static int dirtyBlocks(ThinPoolFixture scenario) {
    return scenario.pool().metadata().dirtyBlockCount();
  }

  /// The clock is frozen, as if scheduled commits never finished.
  @Test
  void writersAreThrottledByDirtyMetadata() throws IOException {
    try (var scenario = new ThinPoolFixture(LARGE_METADATA_BYTES, 8, BLOCK, PoolOptions.DEFAULT)) {
      var device = scenario.create(0, 8);
      for (int id = 1; dirtyBlocks(scenario) <= CommitCoordinator.HARD_DIRTY_LIMIT; id++) {
        scenario.pool().createThin(new ThinDeviceId(id));
      }
      device.write(0, bytes(1, BLOCK));
      assertThat(dirtyBlocks(scenario)).isLessThan(100);
    }
  }

  @Test
  void withoutALogOnlyAWriteThatDependsOnANewMappingCommits() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 8);
      device.surviveRestarts();

      scenario.device(0, 8).write(0, bytes(1, BLOCK));
      device.write(0, bytes(2, 512)); // in place, but the block's mapping is not committed
      assertThat(dirtyBlocks(scenario)).isZero();

      scenario.create(1, 8).write(0, bytes(4, BLOCK));
      device.write(0, bytes(5, BLOCK));
      assertThat(dirtyBlocks(scenario)).as("after an overwrite").isPositive();
    }
  }

  /// For example an OutOfMemoryError: the sealed changes are in no later commit, so none may report
  /// them durable.
  @Test
  void anErrorInTheMiddleOfACommitIsNotForgottenByTheNext() throws IOException {
    for (var operation : new Operation[] {Operation.FLUSH, Operation.WRITE}) {
      var scenario = new ThinPoolFixture(64);
      var device = scenario.create(0, 64);
      device.flush();
      device.write(0, bytes(1, BLOCK));
      (operation == Operation.FLUSH ? scenario.data : scenario.metadata)
          .inject((seen, _, _) -> {
            if (seen == operation) {
              throw new OutOfMemoryError("injected");
            }
          });
      assertThatThrownBy(device::flush).isInstanceOf(OutOfMemoryError.class);
      scenario.data.inject(DiskFault.NONE);
      scenario.metadata.inject(DiskFault.NONE);
      assertThatThrownBy(device::flush).isInstanceOf(IOException.class);
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.READ_ONLY);
    }
  }

  @Test
  void nonBlockingIoReadsNoMetadataFromDisk() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      scenario.create(0, 64).write(0, bytes(1, BLOCK));
      scenario.reopen();
      var device = scenario.device(0, 64);
      var reads = new DiskIoCounter();
      scenario.metadata.inject(reads);
      try (var arena = Arena.ofConfined()) {
        assertThat(device.tryRead(0, arena.allocate(512))).isFalse();
      }
      assertThat(reads.operations(Operation.READ)).isZero();
      assertHolds(device, 0, BLOCK, 1);
      assertThat(reads.operations(Operation.READ)).isPositive();
    }
  }

  @Test
  void concurrentFlushesShareOneCommit() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 64);
      device.flush();
      var gate = new DiskOperationGate(Operation.FLUSH);
      var superblocks = new DiskIoCounter();
      scenario.metadata.inject((operation, offset, length) -> {
        if (operation == Operation.WRITE && offset == 0) {
          superblocks.before(operation, offset, length);
        }
        gate.before(operation, offset, length);
      });
      device.write(0, bytes(1, BLOCK));
      try (var first = BackgroundTask.run(device::flush)) {
        gate.awaitArrival();
        // The running commit lacks these writes. They need a second commit, which they all share.
        var others = new ArrayList<BackgroundTask>();
        for (int i = 1; i <= 16; i++) {
          long offset = (long) i * BLOCK;
          others.add(
              BackgroundTask.run(() -> {
                device.write(offset, bytes(1, BLOCK));
                device.flush();
              }));
        }
        for (var other : others) {
          // It may also wait for a lock on its way there, before it has written.
          while (!isIn(CommitCoordinator.class, "makeDurable", other.thread())) {
            LockSupport.parkNanos(100_000);
          }
          awaitBlocked(other);
        }
        gate.open();
        first.join();
        for (var other : others) {
          other.join();
        }
      }
      assertThat(superblocks.operations(Operation.WRITE)).isEqualTo(2);
      assertThat(scenario.usedBlocks()).isEqualTo(17);
    }
  }

  /// The first commit takes 10 ms, so the second waits up to 5 ms for the first writer to be back.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void promptWriterJoinsTheNextCommit(boolean comesBack) throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 64);
      device.write(0, bytes(1, BLOCK));
      var gate = new DiskOperationGate(Operation.FLUSH);
      scenario.data.inject(gate);
      var first = BackgroundTask.run(device::flush);
      gate.awaitArrival();
      device.write(BLOCK, bytes(2, BLOCK));
      var second = BackgroundTask.run(device::flush);
      awaitBlocked(second);
      scenario.clock.advance(Duration.ofMillis(10));
      gate.open();
      first.join();
      while (!second.isDone() && !isIn(CompletableFuture.class, "join", second.thread())) {
        LockSupport.parkNanos(100_000);
      }
      var traffic = new DiskIoCounter();
      scenario.metadata.inject(traffic);

      if (comesBack) {
        device.write(2L * BLOCK, bytes(3, BLOCK));
        assertThat(second.isDone()).isFalse();
        device.flush();
      } else {
        scenario.clock.advance(Duration.ofMillis(5));
      }
      second.join();

      assertThat(traffic.operations(Operation.FLUSH)).isEqualTo(2);
      assertThat(dirtyBlocks(scenario)).isZero();
    }
  }

  /// The clock stands still between the commits, so a wait would not end.
  @Test
  void singleWriterIsNotDelayed() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 64);
      scenario.data.inject((_, _, _) -> scenario.clock.advance(Duration.ofMillis(10)));
      for (long block = 0; block < 3; block++) {
        device.write(block * BLOCK, bytes(1, BLOCK));
        BackgroundTask.run(device::flush).join();
      }
      assertThat(dirtyBlocks(scenario)).isZero();
    }
  }

  /// The first caller released writes and flushes again immediately, and that commit blocks.
  @Test
  void durableWriterDoesNotWaitForALaterCommit() throws Exception {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 64);
      device.write(0, bytes(1, BLOCK));
      var first = new DiskOperationGate(Operation.FLUSH);
      var third = new DiskOperationGate(Operation.FLUSH);
      scenario.data.inject(onSuccessiveFlushes(first, DiskFault.NONE, third));
      var writers = new ArrayList<>(List.of(BackgroundTask.run(device::flush)));
      first.awaitArrival();
      device.write(0, bytes(2, 512));
      var answered = new CountDownLatch(16);
      for (int i = 0; i < 16; i++) {
        writers.add(
            BackgroundTask.run(() -> {
              try {
                device.flush();
              } finally {
                answered.countDown();
              }
              device.write(0, bytes(3, 512));
              device.flush();
            }));
        awaitBlocked(writers.getLast());
      }
      first.open();
      answered.await(); // otherwise the third gate times out and fails its writer
      third.open();
      for (var writer : writers) {
        writer.join();
      }
    }
  }

  @Test
  void failedCommitFailsItsEntireGroup() throws IOException {
    var scenario = new ThinPoolFixture(64);
    var device = scenario.create(0, 64);
    device.write(0, bytes(1, BLOCK));
    var gate = new DiskOperationGate(Operation.FLUSH);
    scenario.data.inject(onSuccessiveFlushes(gate, DiskFault.atNth(Operation.FLUSH, 1)));
    var first = BackgroundTask.run(device::flush);
    gate.awaitArrival();
    device.write(BLOCK, bytes(2, BLOCK));
    var group = new ArrayList<BackgroundTask>();
    for (int i = 0; i < 3; i++) {
      group.add(BackgroundTask.run(device::flush));
      awaitBlocked(group.getLast());
    }
    gate.open();
    first.join();
    for (var member : group) {
      assertThatThrownBy(member::join).isInstanceOf(IOException.class);
    }
  }

  /// Applies the n-th argument to the n-th flush.
  private static DiskFault onSuccessiveFlushes(DiskFault... faults) {
    var left = new ConcurrentLinkedQueue<>(List.of(faults));
    return (operation, offset, length) -> {
      if (operation == Operation.FLUSH && !left.isEmpty()) {
        left.remove().before(operation, offset, length);
      }
    };
  }

  /// The caller closes the devices right after the pool. Here another commit starts while the final
  /// commit's freed blocks are being punched.
  @Test
  void closingWaitsForACommitThatBeganMeanwhile() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var pool = scenario.pool();
      var device = scenario.create(0, 64);
      device.write(0, bytes(1, BLOCK));
      device.flush();
      device.discard(0, BLOCK);
      var punching = new DiskOperationGate(Operation.DISCARD);
      scenario.data.inject(punching);
      try (var closing = BackgroundTask.run(pool::close)) {
        punching.awaitArrival();
        var flushing = new DiskOperationGate(Operation.FLUSH);
        scenario.metadata.inject(flushing);
        try (var committing = BackgroundTask.run(() -> pool.message("create_thin 1"))) {
          flushing.awaitArrival();
          punching.open();
          while (!closing.isDone() && !isIn(PoolState.class, "close", closing.thread())) {
            Thread.onSpinWait();
          }
          assertThat(closing.isDone()).isFalse();
          flushing.open();
          committing.join();
        }
        closing.join();
      }
    }
  }

  private static boolean isIn(Class<?> type, String method, Thread thread) {
    return Arrays.stream(thread.getStackTrace())
        .anyMatch(frame ->
            frame.getClassName().equals(type.getName()) && frame.getMethodName().equals(method));
  }

  private static void awaitBlocked(BackgroundTask background) {
    while (background.thread().getState() != Thread.State.WAITING) {
      LockSupport.parkNanos(100_000);
    }
  }

  @Test
  void blocksAreProvisionedWhileACommitIsBeingWritten() throws IOException {
    for (boolean metadata : new boolean[] {true, false}) {
      try (var scenario = new ThinPoolFixture(64)) {
        var device = scenario.create(0, 64);
        device.write(0, bytes(1, BLOCK));
        var gate = new DiskOperationGate(Operation.FLUSH);
        (metadata ? scenario.metadata : scenario.data).inject(gate);
        try (var flush = BackgroundTask.run(device::flush)) {
          gate.awaitArrival();
          device.write(BLOCK, bytes(2, 10 * BLOCK));
          device.discard(5 * BLOCK, BLOCK);
          scenario.pool().createSnapshot(new ThinDeviceId(1), new ThinDeviceId(0));
          device.write(BLOCK, bytes(3, BLOCK));
          assertHolds(device, BLOCK, BLOCK, 3);
          assertThat(flush.isDone()).isFalse();
          gate.open();
          flush.join();
        }
        assertHolds(scenario.device(1, 64), BLOCK, BLOCK, 2);
      }
    }
  }

  @Test
  void readsAndOverwritesDoNotNeedTheMetadataLock() throws IOException {
    try (var scenario = new ThinPoolFixture(2048)) {
      var options = PoolOptions.DEFAULT.withMetadataCacheBytes(0);
      try (var device = scenario.create(0, 2048)) {
        for (int block = 0; block < 2048; block++) {
          device.write(block * (long) BLOCK, bytes(1, 512));
        }
      }
      scenario.reopen(options);
      var device = scenario.device(0, 2048);
      // The metadata for the reads below is cached; that for the creation is not.
      assertHolds(device, 0, 512, 1);
      var gate = new DiskOperationGate(Operation.READ);
      scenario.metadata.inject(gate);
      try (var holder =
          BackgroundTask.run(
              () -> scenario.pool().usage(new ThinDeviceId(0), PoolProgressMonitor.NONE))) {
        gate.awaitArrival();
        assertThat(holder.isDone()).isFalse();
        try (var io =
            BackgroundTask.run(() -> {
              for (int i = 0; i < 100; i++) {
                device.write(i * 512L, bytes(2, 512));
                assertHolds(device, i * 512L, 512, 2);
              }
            })) {
          io.join();
        }
        assertThat(holder.isDone()).isFalse();
        gate.open();
        holder.join();
      }
    }
  }

  @Test
  void twoFirstWritesToOneBlockProvisionItOnce() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 64);
      var gate = new DiskOperationGate(Operation.WRITE);
      scenario.data.inject(gate);
      try (var first = BackgroundTask.run(() -> device.write(0, bytes(1, 512)))) {
        gate.awaitArrival();
        try (var second = BackgroundTask.run(() -> device.write(1024, bytes(2, 512)))) {
          awaitBlocked(second);
          gate.open();
          first.join();
          second.join();
        }
      }
      assertThat(scenario.usedBlocks()).isEqualTo(1);
      assertHolds(device, 0, 512, 1);
      assertHolds(device, 512, 512, 0);
      assertHolds(device, 1024, 512, 2);
    }
  }

  @Test
  void changeIsCommittedWithinASecondWithoutAFlush() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 64);
      device.write(0, bytes(1, BLOCK));
      var traffic = new DiskIoCounter();
      scenario.metadata.inject(traffic);
      scenario.clock.advance(Duration.ofMillis(999));
      assertThat(traffic.operations(Operation.WRITE)).isZero();
      scenario.clock.advance(Duration.ofMillis(1));
      assertThat(traffic.operations(Operation.FLUSH)).isEqualTo(2);
      scenario.clock.advance(Duration.ofMinutes(1));
      device.flush();
      assertThat(traffic.operations(Operation.FLUSH)).isEqualTo(2);
    }
  }

  @Test
  void shorterCommitPeriodAppliesImmediately() throws IOException {
    var options = PoolOptions.DEFAULT.withCommitPeriod(Duration.ofSeconds(30));
    try (var scenario = new ThinPoolFixture(64, options)) {
      var device = scenario.create(0, 64);
      device.write(0, bytes(1, BLOCK));
      scenario.clock.advance(Duration.ofSeconds(29));
      assertThat(dirtyBlocks(scenario)).isPositive();
      scenario.clock.advance(Duration.ofSeconds(1));
      assertThat(dirtyBlocks(scenario)).isZero();

      device.write(BLOCK, bytes(1, BLOCK));
      scenario.pool().setOptions(options.withCommitPeriod(Duration.ofSeconds(2)));
      scenario.clock.advance(Duration.ofSeconds(2));
      assertThat(dirtyBlocks(scenario)).isZero();
    }
    for (int seconds : new int[] {0, 301}) {
      assertThatThrownBy(() -> options.withCommitPeriod(Duration.ofSeconds(seconds)))
          .hasMessageContaining("must be between 1 and 300");
    }
  }

  @Test
  void aFlushOfOverwritesAloneWritesNoMetadata() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 64);
      device.write(0, bytes(1, BLOCK));
      device.flush();
      var metadata = new DiskIoCounter();
      var data = new DiskIoCounter();
      scenario.metadata.inject(metadata);
      scenario.data.inject(data);
      device.write(0, bytes(2, BLOCK));
      device.flush();
      device.flush();
      assertThat(data.operations(Operation.FLUSH)).isEqualTo(1);
      assertThat(metadata.operations(Operation.WRITE)).isZero();
      assertThat(metadata.operations(Operation.FLUSH)).isZero();
    }
  }

  @Test
  void aFlushDoesNotSyncForTheWritesOfANeighbor() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 8);
      var neighbor = scenario.create(1, 8);
      device.write(0, bytes(1, BLOCK));
      neighbor.write(0, bytes(1, BLOCK));
      device.flush();
      var data = new DiskIoCounter();
      scenario.data.inject(data);

      neighbor.write(0, bytes(2, BLOCK));
      device.flush();
      assertThat(data.operations(Operation.FLUSH)).isZero();

      device.write(0, bytes(3, BLOCK));
      neighbor.flush();
      neighbor.write(0, bytes(4, BLOCK));
      device.flush();
      assertThat(data.operations(Operation.FLUSH)).as("the neighbor's covered it").isEqualTo(1);

      neighbor.close();
      scenario.device(1, 8).flush();
      assertThat(scenario.data.unflushedCount()).as("written by an earlier handle").isZero();
    }
  }

  @Test
  void closingAHandleWaitsForTheWriteThatIsUnderWay() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 64);
      var gate = new DiskOperationGate(Operation.WRITE);
      scenario.data.inject(gate);
      try (var write = BackgroundTask.run(() -> device.write(0, bytes(1, BLOCK)))) {
        gate.awaitArrival();
        try (var close = BackgroundTask.run(device::close)) {
          awaitBlocked(close);
          assertThatThrownBy(() -> scenario.pool().delete(new ThinDeviceId(0)))
              .isInstanceOf(StorageException.Busy.class);
          gate.open();
          write.join();
          close.join();
        }
      }
      scenario.pool().delete(new ThinDeviceId(0));
      assertThat(scenario.usedBlocksAfterCommit()).isZero();
    }
  }

  @Test
  void aClosedHandleAndAClosedPoolRefuseEverything() throws IOException {
    var scenario = new ThinPoolFixture(64);
    var closed = scenario.create(0, 64);
    closed.close();
    assertRefused(closed, "thin device 0 is closed");
    var open = scenario.device(0, 64);
    scenario.pool().close();
    scenario.pool().close();
    assertRefused(open, "the pool is closed");
    assertThatThrownBy(() -> scenario.pool().createThin(new ThinDeviceId(1)))
        .isInstanceOf(StorageException.Unavailable.class);
    assertThatThrownBy(() -> scenario.device(0, 64))
        .isInstanceOf(StorageException.Unavailable.class);
    assertThatThrownBy(() -> scenario.pool().commit())
        .isInstanceOf(StorageException.Unavailable.class);
    open.close();
    scenario.clock.advance(Duration.ofMinutes(5));
    scenario.checkConsistent();
  }

  private static void assertRefused(ThinDevice device, String why) {
    for (var refused :
        new BackgroundTask.Work[] {
          () -> ThinPoolFixture.read(device, 0, 1),
          () -> device.write(0, bytes(1, 1)),
          () -> device.tryRead(0, bytes(1, 1)),
          () -> device.discard(0, BLOCK),
          () -> device.extents(0, 1, (_, _, _) -> true),
          device::flush
        }) {
      assertThatThrownBy(refused::run)
          .isInstanceOf(StorageException.Unavailable.class)
          .hasMessageContaining(why);
    }
  }

  @Test
  void ioOutsideTheDeviceIsRefused() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 2);
      assertThatThrownBy(() -> device.write(2 * BLOCK, bytes(1, 1)))
          .isInstanceOf(StorageException.OutOfRange.class);
      scenario.pool().changeSettings(device.id(), state -> state.sizeBytes = 3 * BLOCK);
      device.write(2 * BLOCK, bytes(1, 1));
      assertThat(device.sizeBytes()).isEqualTo(3 * BLOCK);
      assertThat(device.preferredBlockBytes()).isEqualTo(BLOCK);
    }
  }

  @Test
  void cachedDataIsReadWithoutBlocking() throws IOException {
    try (var metadata = new MemoryDevice(1 << 20);
        var data = new MemoryDevice(64L * BLOCK)) {
      ThinPool.format(metadata, data, BLOCK);
      try (var pool =
          ThinPool.open(metadata, data, PoolOptions.DEFAULT, new SimulatedPoolClock())) {
        pool.createThin(new ThinDeviceId(0));
        var device = pool.openDevice(new ThinDeviceId(0), 8 * BLOCK, false, null);
        device.write(0, bytes(1, 2 * BLOCK));
        device.write(BLOCK - 5, bytes(2, 10));
        var target = bytes(9, 20);
        assertThat(device.tryRead(BLOCK - 10, target)).isTrue();
        assertThat(target.asSlice(5, 10).mismatch(bytes(2, 10))).isEqualTo(-1);
        assertThat(device.tryRead(4 * BLOCK - 10, target)).isTrue();
        assertThat(target.mismatch(bytes(0, 20))).isEqualTo(-1);

        pool.createThin(new ThinDeviceId(1));
        var over =
            pool.openDevice(new ThinDeviceId(1), 8 * BLOCK, false, new MemoryDevice(8 * BLOCK));
        over.write(0, bytes(3, BLOCK));
        assertThat(over.tryRead(0, target)).isTrue();
        assertThat(over.tryRead(BLOCK, target)).as("a hole shows a file").isFalse();
      }
      ThinPoolFixture.checkConsistent(metadata);
    }
  }

  @Test
  void aFailedWriteToANewBlockLeavesTheHoleAndTheBlockFree() throws IOException {
    try (var scenario = new ThinPoolFixture(2)) {
      var device = scenario.create(0, 2);
      scenario.data.inject(DiskFault.atNth(Operation.WRITE, 1));
      assertThatThrownBy(() -> device.write(0, bytes(1, 100))).hasMessageContaining("injected");
      assertHolds(device, 0, BLOCK, 0);
      device.write(0, bytes(1, 2 * BLOCK));
      assertHolds(device, 0, 2 * BLOCK, 1);
    }
  }
}
