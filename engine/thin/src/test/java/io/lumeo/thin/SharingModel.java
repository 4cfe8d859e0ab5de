package io.lumeo.thin;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import io.lumeo.thin.metadata.BlockMapping;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A pool paired with a naive model of its metadata: each device's mapped virtual blocks, each with
/// a content id. Two devices must map a block to the same data block if and only if the ids are
/// equal.
public final class SharingModel {
  static final long BLOCK_BYTES = 64 << 10;

  private static final long MAX_METADATA_BYTES = 6L << 20;

  /// The free metadata blocks below which the model frees space, because running out in the middle
  /// of an update ends writing, as with the kernel.
  private static final long ENOUGH_METADATA_BLOCKS = 250;

  private static final long MAX_DATA_BLOCKS = 40_000;
  private static final PoolOptions OPTIONS =
      PoolOptions.DEFAULT.withZeroNewBlocks(false).withErrorIfNoSpace(true);

  /// @param blocks its size, in virtual blocks
  private record Device(
      int blocks,
      NavigableMap<Long, Long> content,
      long transactionId,
      int createdAt,
      int snapshotAt) {
    Device copy() {
      return new Device(blocks, new TreeMap<>(content), transactionId, createdAt, snapshotAt);
    }

    Device snapshotAt(int time) {
      return new Device(blocks, content, transactionId, createdAt, time);
    }

    Device resized(int newBlocks) {
      return new Device(newBlocks, content, transactionId, createdAt, snapshotAt);
    }
  }

  /// The expected content of a metadata snapshot, regardless of later changes.
  private record MetadataSnapshot(
      SortedMap<ThinDeviceId, Device> devices, int time, long transactionId) {}

  final List<String> log = new ArrayList<>();

  private final Random random;
  private final BlockDevice metadata;
  private final BlockDevice data;

  /// Virtual blocks in a device at most: small ones break sharing, large ones have deep trees.
  private final int deviceBlocks;

  private final Map<ThinDeviceId, ThinDevice> open = new HashMap<>();
  private ThinPool pool;
  private SortedMap<ThinDeviceId, Device> devices = new TreeMap<>();
  private int time;
  private long transactionId;
  private @Nullable MetadataSnapshot held;
  private int nextId;
  private long nextContent;

  public SharingModel(Random random, BlockDevice metadata, BlockDevice data) throws IOException {
    this.random = random;
    this.metadata = metadata;
    this.data = data;
    this.deviceBlocks = random.nextBoolean() ? 40 : 3000;
    ThinPool.format(metadata, data, BLOCK_BYTES);
    this.pool = openPool();
  }

  private ThinPool openPool() throws IOException {
    return ThinPool.open(metadata, data, OPTIONS, new SimulatedPoolClock());
  }

  /// Gives the first data blocks to a device that the history leaves alone. thin_repair takes a
  /// leaf that maps nothing but data block 0 for one of the top-level tree, and finds no roots
  /// then.
  void keepFirstBlocks() throws IOException {
    var keeper = newId();
    pool.createThin(keeper);
    try (var device = pool.openDevice(keeper, 10 * BLOCK_BYTES, false, null)) {
      device.write(0, MemorySegment.ofArray(new byte[(int) (10 * BLOCK_BYTES)]));
    }
  }

  /// Some changes and a commit.
  public void nextCommit() throws IOException {
    int steps = 1 + random.nextInt(12);
    for (int i = 0; i < steps; i++) {
      freeMetadata();
      step();
    }
    freeMetadata();
    switch (random.nextInt(8)) {
      case 0 -> reopen();
      case 1 -> loseUncommitted();
      default -> pool.commit();
    }
    log.add("committed");
  }

  private void freeMetadata() throws IOException {
    while (freeMetadataBlocks() < ENOUGH_METADATA_BLOCKS) {
      if (pool.status().metadataTotalBytes() < MAX_METADATA_BYTES) {
        extendMetadata();
      } else {
        delete();
        pool.commit();
      }
    }
  }

  private long freeMetadataBlocks() {
    var status = pool.status();
    return status.metadataTotalBlocks() - status.metadataUsedBlocks();
  }

  private void step() throws IOException {
    try {
      int dice = random.nextInt(100);
      if (devices.isEmpty() || dice < 6) {
        create();
      } else if (dice < 45) {
        write();
      } else if (dice < 58) {
        discard();
      } else if (dice < 62) {
        resize();
      } else if (dice < 76) {
        snapshot();
      } else if (dice < 84) {
        delete();
      } else if (dice < 88) {
        rollBack();
      } else if (dice < 91) {
        extendData();
      } else if (dice < 93) {
        extendMetadata();
      } else if (dice < 97) {
        holdOrRelease();
      } else {
        setTransactionId();
      }
    } catch (StorageException.OutOfSpace full) {
      log.add("full: " + full.getMessage());
      extendData();
    }
  }

  private ThinDeviceId any() {
    return List.copyOf(devices.keySet()).get(random.nextInt(devices.size()));
  }

  private ThinDeviceId newId() {
    // Ids far apart and near each other.
    nextId += random.nextInt(4) == 0 ? 1 + random.nextInt(100_000) : 1;
    return new ThinDeviceId(nextId);
  }

  private ThinDevice device(ThinDeviceId id) throws IOException {
    var device = open.get(id);
    if (device == null) {
      device = pool.openDevice(id, devices.get(id).blocks() * BLOCK_BYTES, false, null);
      open.put(id, device);
    }
    return device;
  }

  private void create() throws IOException {
    int count = random.nextInt(20) == 0 ? 100 : 1;
    for (int i = 0; i < count; i++) {
      var id = newId();
      log.add("create " + id);
      pool.message("create_thin " + id);
      devices.put(id, new Device(deviceBlocks, new TreeMap<>(), transactionId, time, time));
    }
  }

  private void write() throws IOException {
    var id = any();
    int blocks = devices.get(id).blocks();
    long length = 1L + random.nextInt(random.nextInt(3) == 0 ? blocks : Math.min(blocks, 5));
    long first = random.nextInt((int) (blocks - length + 1));
    long stride = random.nextInt(4) == 0 ? 2 : 1;
    log.add("write %s blocks %d+%d by %d".formatted(id, first, length, stride));
    for (long block = first; block < first + length; block += stride) {
      device(id).write(block * BLOCK_BYTES, MemorySegment.ofArray(new byte[512]));
      devices.get(id).content().put(block, nextContent++);
    }
  }

  private void discard() throws IOException {
    var id = any();
    int blocks = devices.get(id).blocks();
    long length = 1L + random.nextInt(blocks);
    long first = random.nextInt((int) (blocks - length + 1));
    log.add("discard %s blocks %d+%d".formatted(id, first, length));
    device(id).discard(first * BLOCK_BYTES, length * BLOCK_BYTES);
    devices.get(id).content().subMap(first, first + length).clear();
  }

  /// A shrink frees the tail, which is a hole if the device grows again.
  private void resize() throws IOException {
    var id = any();
    int blocks = 1 + random.nextInt(deviceBlocks);
    log.add("resize %s to %d blocks".formatted(id, blocks));
    var device = devices.get(id);
    if (blocks < device.blocks()) {
      device(id).shrink(blocks * BLOCK_BYTES);
      device.content().tailMap((long) blocks, true).clear();
    } else {
      pool.changeSettings(id, open -> open.sizeBytes = blocks * BLOCK_BYTES);
    }
    devices.put(id, device.resized(blocks));
  }

  private void snapshot() throws IOException {
    int count = random.nextInt(4) == 0 ? 1 + random.nextInt(20) : 1;
    var pairs = new ArrayList<ThinPool.SnapshotPair>();
    for (int i = 0; i < count; i++) {
      pairs.add(new ThinPool.SnapshotPair(newId(), any()));
    }
    log.add("snapshots " + pairs);
    pool.createSnapshots(pairs);
    time++;
    for (var pair : pairs) {
      var origin = devices.get(pair.origin()).snapshotAt(time);
      devices.put(pair.origin(), origin);
      devices.put(
          pair.snapshot(),
          new Device(origin.blocks(), new TreeMap<>(origin.content()), transactionId, time, time));
    }
  }

  private void delete() throws IOException {
    int count = random.nextInt(5) == 0 ? devices.size() / 2 : 1;
    for (int i = 0; i < count; i++) {
      var id = any();
      log.add("delete " + id);
      var device = open.remove(id);
      if (device != null) {
        device.close();
      }
      if (random.nextBoolean()) {
        pool.delete(id);
      } else {
        assertThat(pool.deleteIncrementally(id, PoolProgressMonitor.NONE)).isTrue();
      }
      devices.remove(id);
    }
  }

  private void rollBack() throws IOException {
    var target = any();
    var source = any();
    if (target.equals(source)) {
      return;
    }
    log.add("roll back %s to %s".formatted(target, source));
    pool.rollBack(target, source, null, devices.get(source).blocks() * BLOCK_BYTES, null);
    time++;
    var from = devices.get(source).snapshotAt(time);
    var to = devices.get(target);
    devices.put(source, from);
    devices.put(
        target,
        new Device(
            from.blocks(),
            new TreeMap<>(from.content()),
            to.transactionId(),
            to.createdAt(),
            time));
  }

  private void extendData() throws IOException {
    long blocks = pool.status().dataTotalBlocks() + 1 + random.nextInt(2000);
    if (blocks < MAX_DATA_BLOCKS) {
      log.add("extend data to " + blocks);
      pool.extendData(blocks * BLOCK_BYTES);
    }
  }

  private void extendMetadata() throws IOException {
    long blocks = pool.status().metadataTotalBlocks() + 1 + random.nextInt(100);
    log.add("extend metadata to " + blocks);
    pool.extendMetadata(blocks * 4096);
  }

  private void holdOrRelease() throws IOException {
    if (held == null) {
      log.add("reserve");
      pool.message("reserve_metadata_snap");
      held = new MetadataSnapshot(copyOf(devices), time, transactionId);
    } else {
      log.add("release");
      pool.message("release_metadata_snap");
      held = null;
    }
  }

  private static SortedMap<ThinDeviceId, Device> copyOf(SortedMap<ThinDeviceId, Device> devices) {
    var copy = new TreeMap<ThinDeviceId, Device>();
    devices.forEach((id, device) -> copy.put(id, device.copy()));
    return copy;
  }

  /// Sets an arbitrary unsigned 64-bit id.
  private void setTransactionId() throws IOException {
    long next = random.nextBoolean() ? transactionId + 1 : random.nextLong();
    log.add("transaction id " + Long.toUnsignedString(next));
    pool.setTransactionId(transactionId, next);
    transactionId = next;
  }

  private void reopen() throws IOException {
    log.add("reopen");
    pool.close();
    open.clear();
    pool = openPool();
  }

  /// Simulates a process crash, which loses uncommitted changes.
  private void loseUncommitted() throws IOException {
    pool.commit();
    var committed = copyOf(devices);
    int committedTime = time;
    for (int i = 0; i < 3; i++) {
      snapshot();
      discard();
    }
    log.add("lose the last 6");
    open.clear();
    pool = openPool();
    devices = committed;
    time = committedTime;
  }

  /// Ends the history, without a metadata snapshot.
  public void close() throws IOException {
    if (isHeld()) {
      holdOrRelease();
    }
    pool.close();
  }

  /// Checks a dump of the committed metadata.
  void check(ThinDump dump) {
    assertThat(dump.time()).as("time").isEqualTo(time);
    assertThat(dump.transactionId()).as("transaction id").isEqualTo(transactionId);
    assertThat(dump.dataBlockSectors()).isEqualTo(BLOCK_BYTES / 512);
    assertThat(dump.dataBlocks()).isEqualTo(pool.status().dataTotalBlocks());
    long expected = checkDevices(dump, devices);
    checkKernelSeesSharing(dump);
    long used = pool.status().dataUsedBlocks();
    assertThat(used)
        .as("data blocks in use")
        .isBetween(expected, isHeld() ? Long.MAX_VALUE : expected);
  }

  /// Checks that the reported delta of two devices matches their content.
  void checkChanges() throws IOException {
    if (devices.isEmpty()) {
      return;
    }
    var older = any();
    var newer = any();
    var expected = new TreeMap<Long, ExtentState>();
    var was = devices.get(older).content().headMap((long) devices.get(newer).blocks());
    var is = devices.get(newer).content();
    was.keySet().stream()
        .filter(block -> !is.containsKey(block))
        .forEach(block -> expected.put(block, ExtentState.HOLE));
    is.forEach((block, content) -> {
      if (!content.equals(was.get(block))) {
        expected.put(block, ExtentState.DATA);
      }
    });
    var reported = new TreeMap<Long, ExtentState>();
    device(newer)
        .changes(
            device(older),
            0,
            (offset, length, state) -> {
              for (long at = offset; at < offset + length; at += BLOCK_BYTES) {
                reported.put(at / BLOCK_BYTES, state);
              }
              return true;
            });
    assertThat(reported).as("changes from %s to %s", older, newer).isEqualTo(expected);
  }

  /// Whether there is a metadata snapshot.
  boolean isHeld() {
    return held != null;
  }

  /// Checks that a dump of the metadata snapshot matches the pool when it was taken.
  void checkHeld(ThinDump dump) {
    var expected = Objects.requireNonNull(held);
    assertThat(dump.time()).as("time held").isEqualTo(expected.time());
    assertThat(dump.transactionId()).as("id held").isEqualTo(expected.transactionId());
    checkDevices(dump, expected.devices());
  }

  /// Returns how many data blocks they map.
  private static long checkDevices(ThinDump dump, SortedMap<ThinDeviceId, Device> devices) {
    assertThat(dump.devices().keySet())
        .containsExactlyElementsOf(devices.keySet().stream().map(ThinDeviceId::value).toList());
    var contentOf = new HashMap<Long, Long>();
    var dataBlockOf = new HashMap<Long, Long>();
    devices.forEach((id, device) -> {
      var found = dump.devices().get(id.value());
      checkDetails(id, device, found);
      device
          .content()
          .forEach((virtualBlock, content) -> {
            long mapping = found.mappings().get(virtualBlock);
            checkSharing(id, virtualBlock, content, mapping, contentOf, dataBlockOf);
          });
    });
    return contentOf.size();
  }

  private static void checkDetails(ThinDeviceId id, Device device, ThinDump.Device found) {
    assertThat(found.mappings().keySet())
        .as("what device %s maps", id)
        .isEqualTo(device.content().keySet());
    assertThat(found.mappedBlocks())
        .as("mapped blocks of %s", id)
        .isEqualTo(device.content().size());
    assertThat(found.transactionId()).isEqualTo(device.transactionId());
    assertThat(found.creationTime()).isEqualTo(device.createdAt());
    assertThat(found.snapshotTime()).isEqualTo(device.snapshotAt());
  }

  private static void checkSharing(
      ThinDeviceId id,
      long virtualBlock,
      long content,
      long mapping,
      Map<Long, Long> contentOf,
      Map<Long, Long> dataBlockOf) {
    var sameData = contentOf.putIfAbsent(BlockMapping.dataBlock(mapping), content);
    var sameContent = dataBlockOf.putIfAbsent(content, BlockMapping.dataBlock(mapping));
    if ((sameData != null && sameData != content)
        || (sameContent != null && sameContent != BlockMapping.dataBlock(mapping))) {
      throw new AssertionError(
          "device %s block %d is mapped to data block %d and must be another"
              .formatted(id, virtualBlock, BlockMapping.dataBlock(mapping)));
    }
  }

  /// The kernel treats a block as shared if its mapping is older than the device's snapshot time,
  /// so that must hold for every shared block.
  private static void checkKernelSeesSharing(ThinDump dump) {
    var users = new HashMap<Long, Integer>();
    int latest = 0;
    for (var device : dump.devices().values()) {
      for (long mapping : device.mappings().values()) {
        users.merge(BlockMapping.dataBlock(mapping), 1, Integer::sum);
        latest = Math.max(latest, BlockMapping.time(mapping));
      }
    }
    assertThat(latest).as("the latest mapping").isLessThanOrEqualTo((int) dump.time());
    dump.devices()
        .forEach((id, device) ->
            device
                .mappings()
                .forEach((virtualBlock, mapping) -> {
                  if (users.get(BlockMapping.dataBlock(mapping)) > 1
                      && BlockMapping.time(mapping) >= device.snapshotTime()) {
                    throw new AssertionError(
                        "the kernel would overwrite shared block %d of device %d in place"
                            .formatted(virtualBlock, id));
                  }
                }));
  }
}
