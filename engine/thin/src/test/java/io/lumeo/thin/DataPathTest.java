package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.assertHolds;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static io.lumeo.thin.repair.ThinPoolFixture.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.DiskFault.Operation;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.thin.disk.BadRange;
import io.lumeo.thin.disk.DiskErrorLog;
import io.lumeo.thin.disk.PoolDisk;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Counts the requests that a thin device's I/O makes to the disk.
class DataPathTest {
  private static final int MIB = 1 << 20;
  private static final int BLOCKS = 2048;

  private final SimulatedPoolClock clock = new SimulatedPoolClock();
  private final RecordingDisk disk = new RecordingDisk();

  @Test
  void adjacentBlocksAreOneRequest() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 64);
      var counter = new DiskIoCounter();
      scenario.data.inject(counter);

      device.write(0, bytes(1, MIB));
      device.write(4096, bytes(2, MIB - 8192));
      assertHolds(device, 4096, MIB - 8192, 2);

      assertThat(counter.operations(Operation.WRITE)).isEqualTo(2);
      assertThat(counter.operations(Operation.READ)).isEqualTo(1);
      assertThat(counter.bytes(Operation.READ)).isEqualTo(MIB - 8192);
    }
  }

  /// Streams of 16 MiB, in one volume or two, beside scattered writes.
  @SeededTest(seeds = 4)
  void interleavedStreamsKeepTheirBlocksAdjacent(Random random) throws IOException {
    try (var pool = open(clock)) {
      var first = create(pool, 0);
      var second = random.nextBoolean() ? first : create(pool, 1);
      var scattered = create(pool, 2);
      int length = BLOCK << random.nextInt(3);
      for (long at = 0; at < 16 * MIB; at += length) {
        first.write(at, bytes(1, length));
        second.write(64 * MIB + at, bytes(2, length));
        scattered.write((long) random.nextInt(BLOCKS) * BLOCK, bytes(3, 512));
      }

      assertThat(runs(first, 8 * MIB, 16 * MIB)).isLessThanOrEqualTo(3);
      assertThat(runs(second, 72 * MIB, 80 * MIB)).isLessThanOrEqualTo(3);
    }
  }

  /// ZFS syncs a dirty file to answer.
  @Test
  void smallFirstWritesSearchNoHolesWhereThatIsSlow() throws IOException {
    disk.findsHolesQuickly = false;
    try (var pool = open(clock)) {
      var device = create(pool, 0);
      for (long block = 0; block < 50; block++) {
        device.write(block * BLOCK, bytes(1, 4096));
      }

      assertThat(disk.holeSearches).isZero();
      assertHolds(device, 4096, BLOCK - 4096, 0);
    }
  }

  @Test
  void aJobIsLimitedOnlyWhileAVolumeUsesTheDisk() throws IOException {
    try (var pool = open(clock)) {
      var job = new Object();
      try (var _ = pool.admitJob(job, 16 * MIB)) {
        pool.admitJob(job, 16 * MIB).release();
      }

      var database = create(pool, 0);
      database.write(0, bytes(1, 4096));
      try (var first = pool.admitJob(job, 16 * MIB);
          var second = BackgroundTask.run(() -> pool.admitJob(job, 16 * MIB).release())) {
        await().until(() -> second.thread().getState() == Thread.State.WAITING);
        database.writeThrough(0, bytes(2, 4096));
        assertThat(second.isDone()).isFalse();

        first.release();
        second.join();
      }
    }
  }

  @Test
  void aFlushCommitsMetadataOnlyIfItsDeviceHasNewMappings() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var database = scenario.create(0, 8);
      var neighbor = scenario.create(1, 8);
      database.writeThrough(0, bytes(1, BLOCK));
      var counter = new DiskIoCounter();
      scenario.metadata.inject(counter);

      neighbor.write(0, bytes(2, BLOCK));
      database.writeThrough(0, bytes(3, 4096));
      assertThat(counter.operations(Operation.FLUSH)).isZero();
      assertThat(scenario.data.unflushedCount()).isZero();

      neighbor.flush();
      scenario.crash(new Random(1));
      assertHolds(scenario.device(0, 8), 0, 4096, 3);
      assertHolds(scenario.device(1, 8), 0, BLOCK, 2);
    }
  }

  @Test
  void aCommitSendsItsMetadataBeforeItWaitsForTheDataAndItsSuperblockLast() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var device = scenario.create(0, 8);
      device.write(0, bytes(1, BLOCK));
      var steps = new LinkedHashSet<String>();
      scenario.data.inject((operation, _, _) -> steps.add("data " + operation));
      scenario.metadata.inject((operation, offset, _) ->
          steps.add(
              operation == Operation.WRITE && offset == 0 ? "superblock" : "tree " + operation));

      device.flush();

      assertThat(steps).containsExactly("tree WRITE", "data FLUSH", "tree FLUSH", "superblock");
    }
  }

  @SeededTest(seeds = 2)
  void fewCommitsWriteToAHoleOfTheMetadataFile(Random random) throws IOException {
    try (var scenario = new ThinPoolFixture(128)) {
      scenario.data.enableAsynchronousIo();
      var device = scenario.create(0, 100);
      int commitsWithHoles = 0;
      for (int block = 0; block < 100; block++) {
        long holeBytes = holeBytes(scenario.metadata);
        device.writeThrough((long) block * BLOCK, bytes(block, BLOCK));
        commitsWithHoles += holeBytes(scenario.metadata) < holeBytes ? 1 : 0;
      }

      assertThat(commitsWithHoles).isBetween(1, 10);
      scenario.crash(random);
      assertHolds(scenario.device(0, 100), 99L * BLOCK, BLOCK, 99);
    }
  }

  @Test
  void aFlushOfOverwritesPassesTheCommitOfANeighbor() throws IOException {
    try (var scenario = new ThinPoolFixture(64)) {
      var database = scenario.create(0, 8);
      var neighbor = scenario.create(1, 8);
      database.writeThrough(0, bytes(1, BLOCK));
      var gate = new DiskOperationGate(Operation.FLUSH);
      scenario.metadata.inject(gate);
      try (var commit = BackgroundTask.run(() -> neighbor.writeThrough(0, bytes(2, BLOCK)))) {
        gate.awaitArrival();

        database.writeThrough(0, bytes(3, 4096));

        assertThat(scenario.data.unflushedCount()).isZero();
        gate.open();
        commit.join();
      }
    }
  }

  /// Linux reports lost writes once, so a second attempt would succeed.
  @Test
  void aFailedDataFlushIsNotRepeatedAndStopsThePool() throws IOException {
    var scenario = new ThinPoolFixture(64);
    var device = scenario.create(0, 8);
    device.writeThrough(0, bytes(1, BLOCK));
    scenario.data.inject(DiskFault.atNth(Operation.FLUSH, 1));

    assertThatThrownBy(() -> device.writeThrough(0, bytes(2, 4096))).hasMessageContaining("FLUSH");

    assertThat(scenario.pool().mode()).isEqualTo(PoolMode.READ_ONLY);
    assertThatThrownBy(device::flush).hasMessageContaining("later writes may be lost");
  }

  @Test
  void aFlushDoesNotWaitForTheDiscardsOfManyFreedBlocks() throws IOException {
    var options = PoolOptions.DEFAULT.withCommitPeriod(TestTimeouts.HANG);
    var data = new CrashingDisk(64L * BLOCK);
    var metadata = new MemoryDevice(ThinPoolFixture.METADATA_BYTES);
    ThinPool.format(metadata, data, BLOCK);
    var gate = new DiskOperationGate(Operation.DISCARD);
    try (var pool = ThinPool.open(metadata, data, options, PoolClock.system())) {
      var neighbor = create(pool, 0);
      neighbor.writeThrough(0, bytes(1, 48 * BLOCK));
      for (long block = 0; block < 48; block += 2) {
        neighbor.discard(block * BLOCK, BLOCK);
      }
      data.inject(gate);

      create(pool, 1).writeThrough(0, bytes(2, 4096));

      gate.awaitArrival();
      gate.open();
      pool.awaitDataDevice();
      assertThat(pool.status().dataUsedBlocks()).isEqualTo(25);
    }
  }

  @Test
  void scatteredBlocksOfOneWriteAreInFlightTogether() throws IOException {
    try (var pool = open(PoolClock.system())) {
      var device = fragmented(pool);
      disk.together = new CountDownLatch(16);

      device.write(0, Arena.ofAuto().allocate(MIB).fill((byte) 7));

      assertThat(disk.together.getCount()).isZero();
      try (var arena = Arena.ofConfined()) {
        device.write(0, arena.allocate(MIB).fill((byte) 8)); // only this thread may read it
      }
      assertHolds(device, 0, MIB, 8);
    }
  }

  @Test
  void scatteredBlocksOfOneReadAreAllRequestedBeforeTheFirstIsAwaited() throws IOException {
    try (var pool = open(clock)) {
      var device = fragmented(pool);

      var _ = read(device, 0, MIB);

      assertThat(disk.prefetchedAtFirstRead).isEqualTo(16);
    }
  }

  @Test
  void aLongReadBypassesThePageCacheWithAllItsRequestsInFlight() throws IOException {
    try (var pool = open(PoolClock.system())) {
      var device = fragmented(pool);
      device.write(MIB, bytes(1, MIB));
      disk.together = new CountDownLatch(17);

      assertHolds(device, 0, 2 * MIB, 1);

      assertThat(disk.together.getCount()).isZero();
      assertThat(disk.prefetchedAtFirstRead).as("no cached read").isEqualTo(-1);
      assertThat(disk.prefetched.isEmpty()).isTrue();
    }
  }

  @Test
  void aLongReadOfInheritedBlocksStaysCachedForOtherClones() throws IOException {
    try (var pool = open(clock)) {
      create(pool, 0).write(0, bytes(1, 2 * MIB));
      pool.createSnapshot(new ThinDeviceId(1), new ThinDeviceId(0));

      assertHolds(pool.openDevice(new ThinDeviceId(1), 2 * MIB, false, null), 0, 2 * MIB, 1);

      assertThat(disk.prefetchedAtFirstRead).isPositive();
    }
  }

  @Test
  void onlySequentialReadsOfAnUncontendedDiskReadAhead() throws IOException {
    try (var pool = open(clock)) {
      var device = create(pool, 0);
      device.write(0, bytes(1, 32 * MIB));
      for (long at : new long[] {20 * MIB, 4 * MIB, 28 * MIB, 12 * MIB}) {
        var _ = read(device, at, 128 << 10);
      }
      assertThat(disk.prefetched.isEmpty()).isTrue();

      for (long at = 0; at < 2 * MIB; at += 128 << 10) {
        var _ = read(device, at, 128 << 10);
      }
      assertThat(disk.prefetched.nextClearBit(2) * BLOCK).isBetween(3 * MIB, 6 * MIB);

      create(pool, 1).flush();
      disk.prefetched.clear();
      for (long at = 8 * MIB; at < 10 * MIB; at += 128 << 10) {
        var _ = read(device, at, 128 << 10);
      }
      assertThat(disk.prefetched.isEmpty()).isTrue();
    }
  }

  /// The data file has space for exactly the mapped blocks soon after any history, and at all times
  /// for each of them.
  @SeededTest(seeds = 5)
  void preallocatedSpaceIsUsedOrReturned(Random random) throws IOException {
    try (var pool = open(clock)) {
      var devices = List.of(create(pool, 0), create(pool, 1));
      long[] ends = new long[2];
      for (int step = 0; step < 150; step++) {
        int which = random.nextInt(2);
        var device = devices.get(which);
        long anywhere = (long) random.nextInt(512) * BLOCK;
        switch (random.nextInt(12)) {
          case 0 -> device.discard(anywhere, 8 * BLOCK);
          case 1 -> clock.advance(DataBlockAllocator.SWEEP_INTERVAL);
          case 2 -> pool.punchFreeBlocks(0);
          case 3, 4 -> device.write(anywhere + 512, bytes(1, 512));
          default -> {
            int length = 4096 * (1 + random.nextInt(64));
            device.write(ends[which], bytes(2, length));
            ends[which] += length;
          }
        }
        device.mappings(
            0,
            device.sizeBytes(),
            (_, dataOffset) -> {
              assertThat(disk.allocated.get((int) (dataOffset / BLOCK))).isTrue();
              return true;
            });
      }
      clock.advance(DataBlockAllocator.SWEEP_INTERVAL.multipliedBy(2));

      assertThat((long) disk.allocated.cardinality()).isEqualTo(pool.status().dataUsedBlocks());
    }
  }

  @Test
  void aStreamNeedsFewAllocationsAndClosingReturnsTheRest() throws IOException {
    try (var pool = open(clock)) {
      var device = create(pool, 0);
      for (long block = 0; block < 1000; block++) {
        device.write(block * BLOCK, bytes(1, 4096));
      }
      assertThat(disk.allocations).isLessThan(25);
      assertThat(disk.allocated.cardinality()).isBetween(1001, 1256);
    }
    assertThat(disk.allocated.cardinality()).isEqualTo(1000);
  }

  @Test
  void aNearlyFullFileSystemGetsNoPreallocation() throws IOException {
    disk.freeBytes = 100 * MIB;
    try (var pool = open(clock)) {
      create(pool, 0).write(0, bytes(1, 8 * MIB));

      assertThat(disk.allocated.cardinality()).isEqualTo(128);
    }
  }

  @Test
  void aFailedMergedRequestBlamesOnlyTheBadBlock(@TempDir Path directory) throws IOException {
    var medium = new CrashingDisk(MIB);
    try (var errors = DiskErrorLog.open(directory.resolve("errors"), BLOCK);
        var data = new PoolDisk(medium, errors, true)) {
      medium.inject(DiskFault.atNth(Operation.WRITE, 1));
      data.write(0, bytes(1, MIB));
      assertThat(errors.counts().writes()).isOne();
      assertThat(errors.rangesIn(0, MIB)).isEmpty();

      medium.inject(DiskFault.inRange(Operation.READ, 5 * BLOCK + 512, 512));
      assertThatThrownBy(() -> read(data, 0, MIB)).isInstanceOf(IOException.class);
      assertThat(errors.counts().reads()).isOne();
      assertThat(errors.rangesIn(0, MIB))
          .containsExactly(new BadRange(5 * BLOCK, 6 * BLOCK, BadRange.State.FAILED));
    }
  }

  private ThinPool open(PoolClock poolClock) throws IOException {
    var metadata = new MemoryDevice(ThinPoolFixture.METADATA_BYTES);
    ThinPool.format(metadata, disk, BLOCK);
    return ThinPool.open(metadata, disk, PoolOptions.DEFAULT, poolClock);
  }

  private static ThinDevice create(ThinPool pool, int id) throws IOException {
    pool.createThin(new ThinDeviceId(id));
    return pool.openDevice(new ThinDeviceId(id), (long) BLOCKS * BLOCK, false, null);
  }

  /// Maps the first sixteen blocks in reverse order.
  private static ThinDevice fragmented(ThinPool pool) throws IOException {
    var device = create(pool, 0);
    for (long block = 15; block >= 0; block--) {
      device.write(block * BLOCK, bytes(1, BLOCK));
    }
    assertThat(runs(device, 0, MIB)).isEqualTo(16);
    return device;
  }

  private static long runs(ThinDevice device, long begin, long end) throws IOException {
    var shifts = new ArrayList<Long>();
    device.mappings(
        begin,
        end,
        (offset, dataOffset) ->
            (!shifts.isEmpty() && shifts.getLast() == dataOffset - offset)
                || shifts.add(dataOffset - offset));
    return shifts.size();
  }

  private static long holeBytes(BlockDevice device) throws IOException {
    var total = new AtomicLong();
    device.extents(
        0,
        device.sizeBytes(),
        (_, lengthBytes, state) ->
            total.addAndGet(state == ExtentState.HOLE ? lengthBytes : 0) >= 0);
    return total.get();
  }

  /// A sparse file with direct I/O, which records by block what is allocated and prefetched.
  private static final class RecordingDisk implements BlockDevice {
    private final MemoryDevice content = new MemoryDevice((long) BLOCKS * BLOCK);
    private final BitSet allocated = new BitSet();
    private final BitSet prefetched = new BitSet();
    private int allocations;
    private int holeSearches;
    private boolean findsHolesQuickly = true;
    private int prefetchedAtFirstRead = -1;
    private long freeBytes = Long.MAX_VALUE;

    /// Each write and uncached read waits until this many have begun.
    private volatile CountDownLatch together = new CountDownLatch(0);

    @Override
    public long sizeBytes() {
      return content.sizeBytes();
    }

    @Override
    public boolean hasBlockingWrites() {
      return true;
    }

    @Override
    public Optional<HostSpace> hostSpace() {
      return Optional.of(new HostSpace(0, Long.MAX_VALUE, freeBytes, 1, false));
    }

    @Override
    public void prefetch(long offset, long lengthBytes) {
      prefetched.set((int) (offset / BLOCK), (int) Math.ceilDiv(offset + lengthBytes, BLOCK));
    }

    @Override
    public void read(long offset, MemorySegment target) throws IOException {
      if (prefetchedAtFirstRead < 0) {
        prefetchedAtFirstRead = prefetched.cardinality();
      }
      content.read(offset, target);
    }

    @Override
    public void readUncached(long offset, MemorySegment target) throws IOException {
      awaitOthers();
      content.read(offset, target);
    }

    private void awaitOthers() {
      together.countDown();
      try {
        assertThat(together.await(TestTimeouts.HANG.toSeconds(), TimeUnit.SECONDS)).isTrue();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public void write(long offset, MemorySegment source) throws IOException {
      awaitOthers();
      content.write(offset, source);
      if (source.byteSize() >= BLOCK) {
        setAllocated(offset, source.byteSize(), true);
      }
    }

    @Override
    public void allocate(long offset, long lengthBytes) {
      allocations++;
      setAllocated(offset, lengthBytes, true);
    }

    @Override
    public void discard(long offset, long lengthBytes) throws IOException {
      content.discard(offset, lengthBytes);
      setAllocated(offset, lengthBytes, false);
    }

    @Override
    public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) {
      throw new AssertionError("a pool does not zero its data device");
    }

    @Override
    public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
      holeSearches++;
      content.extents(offset, lengthBytes, visitor);
    }

    @Override
    public boolean findsHolesQuickly() {
      return findsHolesQuickly;
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}

    /// Only whole blocks count.
    private synchronized void setAllocated(long offset, long lengthBytes, boolean value) {
      int first = (int) Math.ceilDiv(offset, BLOCK);
      allocated.set(first, (int) Math.max(first, (offset + lengthBytes) / BLOCK), value);
    }
  }
}
