package io.lumeo.thin.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.BlockDevice;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.thin.PoolEvent;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.SimulatedPoolClock;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/// A pool on two crashing disks with a simulated clock, and helpers for scenario tests. Closing it
/// checks the metadata.
public final class ThinPoolFixture implements AutoCloseable {
  public static final int BLOCK = 64 << 10;
  public static final long METADATA_BYTES = 4L << 20;

  public final SimulatedPoolClock clock = new SimulatedPoolClock();
  public final List<PoolEvent> events = Collections.synchronizedList(new ArrayList<>());
  final long blockBytes;
  public CrashingDisk metadata;
  public CrashingDisk data;
  private ThinPool pool;

  /// A pool of `dataBlocks` blocks of 64 KiB.
  public ThinPoolFixture(long dataBlocks) throws IOException {
    this(METADATA_BYTES, dataBlocks, BLOCK, PoolOptions.DEFAULT);
  }

  public ThinPoolFixture(long dataBlocks, PoolOptions options) throws IOException {
    this(METADATA_BYTES, dataBlocks, BLOCK, options);
  }

  public ThinPoolFixture(long metadataBytes, long dataBlocks, long blockBytes, PoolOptions options)
      throws IOException {
    this.blockBytes = blockBytes;
    this.metadata = new CrashingDisk(metadataBytes);
    this.data = new CrashingDisk(dataBlocks * blockBytes);
    ThinPool.format(metadata, data, blockBytes);
    this.pool = open(options);
  }

  private ThinPool open(PoolOptions options) throws IOException {
    var opened = ThinPool.open(metadata, data, options, clock);
    opened.addListener(events::add);
    return opened;
  }

  public ThinPool pool() {
    return pool;
  }

  /// Closes the pool and opens it again.
  public ThinPool reopen(PoolOptions options) throws IOException {
    pool.close();
    checkConsistent();
    pool = open(options);
    return pool;
  }

  public ThinPool reopen() throws IOException {
    return reopen(PoolOptions.DEFAULT);
  }

  /// Simulates a power failure and reopens the pool. The old instance is abandoned.
  public ThinPool crash(Random random) throws IOException {
    metadata = metadata.crash(random);
    data = data.crash(random);
    checkConsistent();
    pool = open(PoolOptions.DEFAULT);
    return pool;
  }

  /// Creates a thin device of `blocks` blocks and opens it.
  public ThinDevice create(int id, long blocks) throws IOException {
    pool.createThin(new ThinDeviceId(id));
    return device(id, blocks);
  }

  public ThinDevice device(int id, long blocks) throws IOException {
    return pool.openDevice(new ThinDeviceId(id), blocks * blockBytes, false, null);
  }

  /// Snapshots a device and opens the snapshot.
  public ThinDevice snapshot(int id, int origin, long blocks) throws IOException {
    pool.createSnapshot(new ThinDeviceId(id), new ThinDeviceId(origin));
    return device(id, blocks);
  }

  public long usedBlocks() {
    return pool.status().dataUsedBlocks();
  }

  public long usedBlocksAfterCommit() throws IOException {
    pool.commit();
    return usedBlocks();
  }

  public <T extends PoolEvent> List<T> eventsOf(Class<T> type) {
    synchronized (events) {
      return events.stream().filter(type::isInstance).map(type::cast).toList();
    }
  }

  public void checkConsistent() throws IOException {
    checkConsistent(metadata);
  }

  public static void checkConsistent(BlockDevice metadata) throws IOException {
    assertThat(new PoolMetadataChecker(metadata, PoolProgressMonitor.NONE).run().problems())
        .isEmpty();
  }

  /// Closes the pool, and checks that it is consistent and reopens.
  @Override
  public void close() throws IOException {
    pool.close();
    checkConsistent();
  }

  // Bytes

  public static MemorySegment bytes(int value, long length) {
    var segment = MemorySegment.ofArray(new byte[Math.toIntExact(length)]);
    segment.fill((byte) value);
    return segment;
  }

  static MemorySegment block(int value) {
    return bytes(value, BLOCK);
  }

  public static MemorySegment randomBytes(Random random, int length) {
    var bytes = new byte[length];
    random.nextBytes(bytes);
    return MemorySegment.ofArray(bytes);
  }

  public static byte[] read(BlockDevice device, long offset, long length) throws IOException {
    var target = MemorySegment.ofArray(new byte[Math.toIntExact(length)]);
    device.read(offset, target);
    return target.toArray(ValueLayout.JAVA_BYTE);
  }

  public static byte[] read(BlockDevice device) throws IOException {
    return read(device, 0, device.sizeBytes());
  }

  /// The range of the device holds `value` in every byte.
  public static void assertHolds(BlockDevice device, long offset, long length, int value)
      throws IOException {
    var expected = bytes(value, length);
    var found = MemorySegment.ofArray(read(device, offset, length));
    assertThat(expected.mismatch(found))
        .as("first byte that is not %d from %d on", value, offset)
        .isEqualTo(-1);
  }
}
