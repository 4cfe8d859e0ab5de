package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.assertHolds;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.DiskFault.Operation;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The standard dm-thin test scenarios for extending and exhausting metadata. The kernel aborts to
/// read-only mode on exhaustion; Lumeo loses nothing, keeps serving reads and overwrites, and needs
/// only an extension.
class MetadataResizeScenariosTest {
  private static final long SMALL = 64 * 4096;
  private static final PoolOptions FAILING = PoolOptions.DEFAULT.withErrorIfNoSpace(true);

  @Test
  @DisplayName("resize-no-io")
  void metadataGrowsStepByStepAcrossTheEndOfItsFirstBitmap() throws IOException {
    try (var scenario = new ThinPoolFixture(SMALL, 64, BLOCK, PoolOptions.DEFAULT)) {
      for (long bytes = SMALL; bytes <= 160L << 20; bytes = bytes * 5 / 2 / 4096 * 4096) {
        scenario.pool().extendMetadata(bytes + 4095);
        assertThat(scenario.pool().status().metadataTotalBlocks()).isEqualTo(bytes / 4096);
        scenario.checkConsistent();
      }
      assertThat(scenario.eventsOf(PoolEvent.MetadataExtended.class)).hasSizeGreaterThan(5);
      assertThatThrownBy(() -> scenario.pool().extendMetadata(SMALL))
          .isInstanceOf(StorageException.InvalidArgument.class)
          .hasMessageContaining("cannot shrink");
      long total = scenario.pool().status().metadataTotalBlocks();
      assertThat(scenario.reopen().status().metadataTotalBlocks()).isEqualTo(total);
    }
  }

  @Test
  @DisplayName("resize-with-io")
  void metadataGrowsWhileDevicesAreWritten() throws IOException {
    int blocks = 2048;
    try (var scenario = new ThinPoolFixture(1 << 20, blocks, BLOCK, PoolOptions.DEFAULT)) {
      var stop = new AtomicBoolean();
      int[] written = new int[blocks];
      try (var device = scenario.create(0, blocks);
          var writer =
              BackgroundTask.run(() -> {
                for (int i = 0; !stop.get(); i++) {
                  written[i % blocks] = 1 + i % 100;
                  device.write((i % blocks) * (long) BLOCK, bytes(written[i % blocks], 512));
                  if (i % 100 == 0) {
                    device.flush();
                  }
                }
              })) {
        try {
          for (long mebibytes = 2; mebibytes < 100; mebibytes += 7) {
            scenario.pool().extendMetadata(mebibytes << 20);
          }
        } finally {
          stop.set(true);
        }
        writer.join();
        assertHoldsInEachBlock(device, written);
      }
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.WRITE);
      scenario.reopen();
      try (var device = scenario.device(0, blocks)) {
        assertHoldsInEachBlock(device, written);
      }
    }
  }

  /// The first bytes of each block are as written, the others zero.
  private static void assertHoldsInEachBlock(ThinDevice device, int[] written) throws IOException {
    for (int block = 0; block < written.length; block++) {
      assertHolds(device, block * (long) BLOCK, 512, written[block]);
      assertHolds(device, block * (long) BLOCK + 512, 512, 0);
    }
  }

  @Test
  @DisplayName("resize-after-exhaust")
  void extendingExhaustedMetadataResumesWrites() throws IOException {
    try (var scenario = new ThinPoolFixture(SMALL, 40_000, BLOCK, FAILING)) {
      var device = scenario.create(0, 40_000);
      long filled = exhaust(device);
      scenario.pool().extendMetadata(4 << 20);
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.WRITE);
      device.write(filled * 100 * BLOCK, bytes(5, 512));
      assertHolds(device, filled * 100 * BLOCK, 512, 5);
      scenario.pool().message("create_thin 1");
    }
  }

  @Test
  void waitingWriteResumesWhenTheMetadataIsExtended() throws IOException {
    try (var scenario = new ThinPoolFixture(SMALL, 40_000, BLOCK, PoolOptions.DEFAULT);
        var writer = waitingWrite(scenario)) {
      scenario.pool().extendMetadata(4 << 20);
      writer.join();
      assertThat(scenario.pool().mode()).isEqualTo(PoolMode.WRITE);
    }
  }

  @Test
  void waitingWriteResumesAfterADeletion() throws IOException {
    try (var scenario = new ThinPoolFixture(SMALL, 40_000, BLOCK, PoolOptions.DEFAULT)) {
      try (var other = scenario.create(1, 1000)) {
        for (long block = 0; block < 1000; block++) {
          other.write(block * BLOCK, bytes(1, 512));
        }
      }
      try (var writer = waitingWrite(scenario)) {
        scenario.pool().message("delete 1");
        writer.join();
      }
    }
  }

  @Test
  void waitingWriteResumesAfterADiscardWithoutAFlush() throws IOException {
    try (var scenario = new ThinPoolFixture(SMALL, 40_000, BLOCK, PoolOptions.DEFAULT);
        var writer = waitingWrite(scenario)) {
      scenario.device(0, 40_000).discard(0, 40_000L * BLOCK);
      scenario.clock.advance(PoolOptions.DEFAULT.commitPeriod());
      writer.join();
    }
  }

  @Test
  void waitingWriteFailsAfterTheTimeout() throws IOException {
    var options = PoolOptions.DEFAULT.withNoSpaceTimeout(Duration.ofMinutes(1));
    try (var scenario = new ThinPoolFixture(SMALL, 40_000, BLOCK, options);
        var writer = waitingWrite(scenario)) {
      assertThat(scenario.pool().status().errorIfNoSpace()).isFalse();
      scenario.clock.advance(options.noSpaceTimeout());
      assertThatThrownBy(writer::join).hasMessageContaining("free metadata blocks");
      assertThat(scenario.pool().status().errorIfNoSpace()).isTrue();

      scenario.pool().extendMetadata(4 << 20);
      assertThat(scenario.pool().status().errorIfNoSpace()).isFalse();
    }
  }

  @Test
  void stopEndsAWaitForMetadata() throws IOException {
    try (var scenario = new ThinPoolFixture(SMALL, 40_000, BLOCK, PoolOptions.DEFAULT);
        var writer = waitingWrite(scenario)) {
      scenario.pool().failWaitingWrites();
      assertThatThrownBy(writer::join).isInstanceOf(StorageException.OutOfSpace.class);
    }
  }

  /// The second timeout is shorter than the backoff.
  @ParameterizedTest
  @ValueSource(longs = {60_000, 500})
  void waitingWriteResumesWhenTheAutomaticExtensionSucceeds(long timeoutMillis) throws IOException {
    var options =
        PoolOptions.DEFAULT
            .withNoSpaceTimeout(Duration.ofMillis(timeoutMillis))
            .withAutoExtension(
                new AutoExtendConfig(
                    new AutoExtendConfig.Proportional(80, 20), AutoExtendConfig.UNLIMITED));
    var isDiskFull = new AtomicBoolean(true);
    try (var metadata = new MemoryDevice(SMALL);
        var data = new MemoryDevice(40_000L * BLOCK)) {
      ThinPool.format(metadata, data, BLOCK);
      var limited =
          (BlockDevice)
              Proxy.newProxyInstance(
                  BlockDevice.class.getClassLoader(),
                  new Class<?>[] {BlockDevice.class},
                  (_, method, arguments) -> {
                    if (method.getName().equals("allocate") && isDiskFull.get()) {
                      throw new StorageException.OutOfSpace("the disk is full");
                    }
                    return method.invoke(metadata, arguments);
                  });
      var clock = new SimulatedPoolClock();
      try (var pool = ThinPool.open(limited, data, options, clock)) {
        pool.createThin(new ThinDeviceId(0));
        var device = pool.openDevice(new ThinDeviceId(0), 40_000L * BLOCK, false, null);
        try (var writer = waitingWrite(pool, device)) {
          isDiskFull.set(false);
          clock.advance(Duration.ofMillis(Math.min(timeoutMillis, 1000)));
          writer.join();
        }
      }
    }
  }

  private static BackgroundTask waitingWrite(ThinPoolFixture scenario) throws IOException {
    return waitingWrite(scenario.pool(), scenario.create(0, 40_000));
  }

  /// Fills the metadata, and returns once the last write has found no space.
  private static BackgroundTask waitingWrite(ThinPool pool, ThinDevice device) {
    var full = new CompletableFuture<Boolean>();
    pool.addListener(event -> {
      if (event instanceof PoolEvent.ModeChanged changed
          && changed.to() == PoolMode.OUT_OF_METADATA_SPACE) {
        full.complete(true);
      }
    });
    var writer =
        BackgroundTask.run(() -> {
          try {
            for (long block = 0; !full.isDone(); block++) {
              device.write(block * BLOCK, bytes(1, 512));
            }
          } finally {
            full.complete(false);
          }
        });
    assertThat(full.join()).isTrue();
    return writer;
  }

  /// Writes to distant blocks to grow the tree until the metadata is full. Returns the number of
  /// successful writes.
  private static long exhaust(ThinDevice device) throws IOException {
    for (long i = 0; i < 400; i++) {
      for (int j = 0; j < 100; j++) {
        try {
          device.write((i * 100 + j) * BLOCK, bytes(1, 512));
        } catch (StorageException.OutOfSpace full) {
          assertThat(full).hasMessageContaining("not have enough free metadata blocks");
          return i;
        }
      }
    }
    throw new AssertionError("the metadata was never used up");
  }

  @Test
  @DisplayName("exhausting-metadata-space-aborts-to-read-only")
  void exhaustedMetadataKeepsDataAndAllowsReadsAndOverwrites() throws IOException {
    try (var scenario = new ThinPoolFixture(2 * SMALL, 40_000, BLOCK, FAILING)) {
      var device = scenario.create(0, 40_000);
      long filled = exhaust(device);
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.OUT_OF_METADATA_SPACE);
      assertThat(scenario.pool().status().needsCheck()).isFalse();
      assertThat(scenario.pool().statusLine()).contains(" ro ").endsWith(" - 32");
      device.write(0, bytes(2, BLOCK));
      device.flush();
      assertHolds(device, 0, BLOCK, 2);
      assertHolds(device, (filled * 100 - 1) * BLOCK, 512, 1);
      for (var message :
          new String[] {"create_thin 7", "create_snap 7 0", "set_transaction_id 0 1"}) {
        assertThatThrownBy(() -> scenario.pool().message(message))
            .isInstanceOf(StorageException.Unsupported.class)
            .hasMessageContaining("out of metadata space");
      }
      assertThat(scenario.eventsOf(PoolEvent.MetadataLow.class)).hasSize(1);
      assertThat(scenario.eventsOf(PoolEvent.ModeChanged.class).getLast().to())
          .isEqualTo(PoolMode.OUT_OF_METADATA_SPACE);
      scenario.checkConsistent();
      scenario.reopen();
      assertHolds(scenario.device(0, 40_000), 0, BLOCK, 2);
    }
  }

  @Test
  void concurrentWritersAreRejectedOnlyWhenNoCommitCanHelp() throws IOException {
    int writers = 32;
    try (var scenario = new ThinPoolFixture(SMALL, 40_000, BLOCK, FAILING)) {
      var device = scenario.create(0, 40_000);
      var next = new AtomicLong();
      var tasks =
          Stream.generate(() ->
                  BackgroundTask.run(() ->
                      assertThatThrownBy(
                              () -> {
                                while (true) {
                                  device.write(
                                      next.getAndIncrement() * 7919 % 40_000 * BLOCK,
                                      bytes(1, 512));
                                }
                              })
                          .isInstanceOf(StorageException.OutOfSpace.class)))
              .limit(writers)
              .toList();
      for (var task : tasks) {
        task.join();
      }
      scenario.pool().commit();

      assertThat(scenario.eventsOf(PoolEvent.ModeChanged.class))
          .extracting(PoolEvent.ModeChanged::to)
          .containsExactly(PoolMode.OUT_OF_METADATA_SPACE);
    }
  }

  @Test
  void discardsFreeExhaustedMetadata() throws IOException {
    try (var scenario = new ThinPoolFixture(SMALL, 40_000, BLOCK, FAILING)) {
      var device = scenario.create(0, 40_000);
      exhaust(device);
      device.discard(0, device.sizeBytes());
      scenario.pool().commit();
      scenario.pool().commit();
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.WRITE);
      device.write(0, bytes(3, BLOCK));
      assertHolds(device, 0, BLOCK, 3);
    }
  }

  @Test
  void aDeviceCanBeDeletedInAPoolWithoutMetadataSpace() throws IOException {
    try (var scenario = new ThinPoolFixture(SMALL, 40_000, BLOCK, FAILING)) {
      try (var device = scenario.create(0, 40_000)) {
        exhaust(device);
      }
      scenario.pool().message("delete 0");
      assertThat(scenario.usedBlocks()).isZero();
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.WRITE);
      scenario.pool().message("create_thin 1");
    }
  }

  /// A data device with so many bitmaps that a deletion could modify more metadata blocks than are
  /// free. The estimate cannot know how few of them a device uses.
  private static final long WIDE = 32L << 20;

  private static ThinPoolFixture wideAndFull(int blocks) throws IOException {
    var scenario = new ThinPoolFixture(3_800 * 4096, WIDE, BLOCK, PoolOptions.DEFAULT);
    try (var device = scenario.create(0, blocks)) {
      for (int block = 0; block < blocks; block++) {
        device.write(block * (long) BLOCK, bytes(1, 512));
      }
    }
    scenario.pool().createSnapshot(new ThinDeviceId(1), new ThinDeviceId(0));
    try (var device = scenario.device(0, blocks)) {
      device.write(20_000L * BLOCK, bytes(2, 512));
    }
    createUntilRefused(scenario.pool(), 2);
    scenario.pool().commit();
    return scenario;
  }

  private static void createUntilRefused(ThinPool pool, int firstId) throws IOException {
    for (int id = firstId; ; id++) {
      try {
        pool.createThin(new ThinDeviceId(id));
      } catch (StorageException.OutOfSpace full) {
        assertThat(full).hasMessageContaining("not have enough free metadata blocks");
        return;
      }
    }
  }

  @Test
  void largeDeviceIsDeletedIncrementallyWhenMetadataIsLow() throws IOException {
    try (var scenario = wideAndFull(40_000)) {
      var pool = scenario.pool();
      assertThat(pool.metadata().canAllocate(pool.metadata().blocksToDelete(new ThinDeviceId(1))))
          .isFalse();
      assertThat(pool.status().mode()).isEqualTo(PoolMode.OUT_OF_METADATA_SPACE);

      pool.delete(new ThinDeviceId(1));
      assertThat(scenario.usedBlocksAfterCommit()).isEqualTo(40_000);
      pool.delete(new ThinDeviceId(0));

      assertThat(scenario.usedBlocksAfterCommit()).isZero();
      assertThat(pool.status().mode()).isEqualTo(PoolMode.WRITE);
    }
  }

  @SeededTest(seeds = 2)
  @Slow
  void aDeviceThatIsDeletedInStepsCanBeDeletedAfterACrashAtAnyOfThem(Random random)
      throws IOException {
    try (var scenario = wideAndFull(40_000)) {
      int[] crashes = {0};
      scenario.metadata.inject((operation, offset, _) -> {
        if (operation == Operation.WRITE && offset == 0) {
          crashes[0]++;
          assertCanBeDeleted(scenario.metadata.crash(random), scenario.data.crash(random));
        }
      });
      scenario.pool().delete(new ThinDeviceId(1));
      scenario.pool().commit();
      scenario.metadata.inject(DiskFault.NONE);
      assertThat(crashes[0]).isGreaterThan(2);
    }
  }

  private static void assertCanBeDeleted(CrashingDisk metadata, CrashingDisk data)
      throws IOException {
    ThinPoolFixture.checkConsistent(metadata);
    try (var pool = ThinPool.open(metadata, data, PoolOptions.DEFAULT, new SimulatedPoolClock())) {
      if (pool.exists(new ThinDeviceId(1))) {
        pool.delete(new ThinDeviceId(1));
      }
      pool.commit();
      assertThat(pool.status().dataUsedBlocks()).isEqualTo(40_000);
    }
    ThinPoolFixture.checkConsistent(metadata);
  }

  @Test
  void deviceBeingDeletedCannotBeOpenedOrSnapshotted() throws IOException {
    try (var scenario = wideAndFull(40_000)) {
      var pool = scenario.pool();
      var gate = new DiskOperationGate(Operation.FLUSH);
      scenario.metadata.inject(gate);
      try (var deletion = BackgroundTask.run(() -> pool.delete(new ThinDeviceId(1)))) {
        gate.awaitArrival();
        for (var refused :
            new BackgroundTask.Work[] {
              () -> scenario.device(1, 8),
              () -> pool.delete(new ThinDeviceId(1)),
              () ->
                  pool.metadata()
                      .createSnapshots(
                          List.of(
                              new ThinPool.SnapshotPair(
                                  new ThinDeviceId(ThinDeviceId.MAX), new ThinDeviceId(1)))),
              () -> pool.metadata().rollBack(new ThinDeviceId(0), new ThinDeviceId(1), null)
            }) {
          assertThatThrownBy(refused::run)
              .isInstanceOf(StorageException.Busy.class)
              .hasMessageContaining("thin device 1 is being deleted");
        }
        gate.open();
        deletion.join();
      }
      assertThat(pool.exists(new ThinDeviceId(1))).isFalse();
    }
  }

  @Test
  void lowMetadataEventPrecedesAnyRejection() throws IOException {
    for (long[] blocks :
        new long[][] {{100, 64}, {1_000, 64}, {1_000, 4 << 20}, {9_000, 16 << 20}}) {
      var options = PoolOptions.DEFAULT;
      try (var scenario = new ThinPoolFixture(blocks[0] * 4096, blocks[1], BLOCK, options)) {
        scenario.create(0, 8).write(0, bytes(1, BLOCK));
        scenario.pool().createSnapshot(new ThinDeviceId(1), new ThinDeviceId(0));
        createUntilRefused(scenario.pool(), 2);

        assertThat(scenario.events)
            .hasExactlyElementsOfTypes(PoolEvent.MetadataLow.class, PoolEvent.ModeChanged.class);
        long kernels = Math.min(1024, blocks[0] / 4);
        var low = scenario.eventsOf(PoolEvent.MetadataLow.class).getFirst();
        assertThat(low.lowWaterBlocks()).isEqualTo(kernels);
        assertThat(low.blocksLeft()).isLessThanOrEqualTo(kernels);
        assertThat(scenario.pool().statusLine()).endsWith(" - " + kernels);
      }
    }
  }

  /// Between an update's commit and its retry, other threads consume the freed space. The next
  /// commit frees most of it again.
  @Test
  void updateRetriesWhileACommitCanFreeSpace() throws IOException {
    try (var scenario = new ThinPoolFixture(1 << 20, 4_096, BLOCK, PoolOptions.DEFAULT)) {
      var pool = scenario.pool();
      pool.createThin(new ThinDeviceId(0));
      var others = new ArrayList<ThinDevice>();
      for (int id = 1; id <= 8; id++) {
        var other = scenario.create(id, 8);
        other.write(0, bytes(1, BLOCK));
        others.add(other);
      }
      pool.commit();
      var pairs = mostSnapshots(pool);
      for (var other : others) {
        other.discard(0, BLOCK);
      }
      assertThat(hasSpace(pool, pairs)).isFalse();
      boolean[] used = {false};
      scenario.data.inject((operation, _, _) -> {
        if (operation == Operation.DISCARD && !used[0]) {
          used[0] = true;
          for (var other : others) {
            other.write(BLOCK, bytes(2, BLOCK));
          }
          assertThat(hasSpace(pool, pairs)).isFalse();
        }
      });

      try {
        pool.createSnapshots(pairs);
      } finally {
        scenario.data.inject(DiskFault.NONE);
      }

      assertThat(used[0]).isTrue();
      assertThat(pool.status().deviceCount()).isEqualTo(9 + pairs.size());
    }
  }

  /// Returns nearly as many snapshots of device 0 as fit in one transaction.
  private static List<ThinPool.SnapshotPair> mostSnapshots(ThinPool pool) {
    var pairs = new ArrayList<ThinPool.SnapshotPair>();
    do {
      for (int i = 0; i < 42; i++) {
        pairs.add(
            new ThinPool.SnapshotPair(new ThinDeviceId(100 + pairs.size()), new ThinDeviceId(0)));
      }
    } while (hasSpace(pool, pairs));
    return List.copyOf(pairs.subList(0, pairs.size() - 2 * 42));
  }

  private static boolean hasSpace(ThinPool pool, List<ThinPool.SnapshotPair> pairs) {
    var metadata = pool.metadata();
    return metadata.canAllocate(metadata.blocksForSnapshots(pairs));
  }

  @Test
  @DisplayName("thin-remove-works-after-resize")
  void aDeviceCanBeDeletedAfterTheMetadataHasGrown() throws IOException {
    try (var scenario = new ThinPoolFixture(SMALL, 40_000, BLOCK, FAILING)) {
      try (var device = scenario.create(0, 40_000)) {
        exhaust(device);
      }
      scenario.pool().extendMetadata(1 << 20);
      scenario.pool().message("delete 0");
      assertThat(scenario.usedBlocks()).isZero();
    }
  }

  @SeededTest(seeds = 10)
  @DisplayName("recover-after-crash")
  void poolOutOfMetadataIsConsistentAfterACrash(Random random) throws IOException {
    try (var scenario = new ThinPoolFixture(SMALL, 40_000, BLOCK, FAILING)) {
      var device = scenario.create(0, 40_000);
      device.write(0, bytes(9, 512));
      device.flush();
      exhaust(device);
      scenario.crash(random);
      assertThat(ThinPoolFixture.read(scenario.device(0, 40_000), 0, 1)[0])
          .isIn((byte) 9, (byte) 1);
      scenario.pool().extendMetadata(1 << 20);
      scenario.pool().message("create_thin 1");
    }
  }

  /// With low metadata space, every operation is rejected before it starts and never fails midway.
  @SeededTest(seeds = 20)
  void noUpdateFailsMidwayWithTinyMetadata(Random random) throws IOException {
    long blocks = 64L + random.nextInt(100);
    var options = PoolOptions.DEFAULT.withErrorIfNoSpace(true);
    try (var scenario = new ThinPoolFixture(blocks * 4096, 2_000, BLOCK, options)) {
      var devices = new ArrayList<Integer>();
      int nextId = 0;
      int refused = 0;
      for (int step = 0; step < 600; step++) {
        try {
          switch (random.nextInt(12)) {
            case 0 -> {
              scenario.pool().createThin(new ThinDeviceId(nextId));
              devices.add(nextId++);
            }
            case 1, 2 -> {
              if (!devices.isEmpty()) {
                int origin = devices.get(random.nextInt(devices.size()));
                scenario.pool().createSnapshot(new ThinDeviceId(nextId), new ThinDeviceId(origin));
                devices.add(nextId++);
              }
            }
            case 3 -> {
              if (devices.size() > 3) {
                Integer id = devices.get(random.nextInt(devices.size()));
                scenario.pool().delete(new ThinDeviceId(id));
                devices.removeIf(id::equals);
              }
            }
            case 4 -> scenario.pool().commit();
            default -> {
              if (!devices.isEmpty()) {
                try (var device =
                    scenario.device(devices.get(random.nextInt(devices.size())), 2000)) {
                  long block = random.nextInt(2000);
                  if (random.nextInt(5) == 0) {
                    device.discard(block * BLOCK, Math.min(100, 2000 - block) * BLOCK);
                  } else {
                    for (int i = 0; i < 20; i++) {
                      device.write(random.nextInt(2000) * (long) BLOCK, bytes(1, 16));
                    }
                  }
                }
              }
            }
          }
        } catch (StorageException.OutOfSpace | StorageException.Unsupported full) {
          refused++;
        }
        assertThat(scenario.pool().status().needsCheck()).isFalse();
      }
      assertThat(refused).isPositive();
      scenario.pool().commit();
      scenario.checkConsistent();
      scenario.pool().extendMetadata(8 << 20);
      scenario.pool().createThin(new ThinDeviceId(nextId));
    }
  }
}
