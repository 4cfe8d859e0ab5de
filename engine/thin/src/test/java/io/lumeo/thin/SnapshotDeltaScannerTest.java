package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.DiskFault.Operation;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.metadata.Superblock;
import io.lumeo.thin.repair.ThinPoolFixture;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a delta turns a copy of one snapshot into the other, at a cost proportional to the
/// difference.
class SnapshotDeltaScannerTest {
  private static final long MIB = 1 << 20;

  @TempDir private Path directory;

  private record ChangedExtent(long offset, long length, ExtentState state) {}

  /// A snapshot and a copy of its content.
  private record SnapshotContent(ThinDevice snapshot, byte[] content) {}

  // Correctness

  @SeededTest(seeds = 12)
  void applyingTheDeltaReproducesTheSnapshot(Random random) throws IOException {
    // Unwritten bytes read as the data block's previous content.
    var options = PoolOptions.DEFAULT.withZeroNewBlocks(random.nextBoolean());
    int originBytes = random.nextBoolean() ? 0 : 1 + random.nextInt(8 * BLOCK);
    try (var scenario = new ThinPoolFixture(400, options);
        var origin = new MemoryDevice(originBytes)) {
      origin.write(0, ThinPoolFixture.randomBytes(random, originBytes));
      var copies = new ArrayList<SnapshotContent>();
      scenario.pool().createThin(new ThinDeviceId(0));
      var volume =
          scenario.pool().openDevice(new ThinDeviceId(0), size(random), false, origin(origin));
      for (int id = 1; id < 12; id++) {
        for (int i = random.nextInt(4); i >= 0; i--) {
          change(scenario.pool(), volume, random);
        }
        scenario.pool().createSnapshot(new ThinDeviceId(id), new ThinDeviceId(0));
        scenario.pool().commit();
        var snapshot =
            scenario
                .pool()
                .openDevice(new ThinDeviceId(id), volume.sizeBytes(), true, origin(origin));
        var base = copies.isEmpty() ? null : copies.get(random.nextInt(copies.size()));
        var copy = applyDelta(base, snapshot, random);
        assertThat(copy).isEqualTo(ThinPoolFixture.read(snapshot));
        copies.add(new SnapshotContent(snapshot, copy));
      }
    }
  }

  private static @Nullable BlockDevice origin(MemoryDevice origin) {
    return origin.sizeBytes() == 0 ? null : origin;
  }

  private static long size(Random random) {
    return 512L * (1 + random.nextInt(12 * BLOCK / 512));
  }

  private static void change(ThinPool pool, ThinDevice volume, Random random) throws IOException {
    int offset = random.nextInt((int) volume.sizeBytes());
    int length = 1 + random.nextInt((int) volume.sizeBytes() - offset);
    switch (random.nextInt(5)) {
      case 0, 1 ->
          volume.write(offset, ThinPoolFixture.randomBytes(random, Math.min(length, BLOCK + 9)));
      case 2 -> volume.write(offset, ThinPoolFixture.randomBytes(random, length));
      case 3 -> volume.discard(offset, length);
      default -> {
        long size = size(random);
        if (size < volume.sizeBytes()) {
          volume.shrink(size);
        } else {
          pool.changeSettings(volume.id(), device -> device.resize(size));
        }
      }
    }
  }

  /// Reads only the reported extents, in pieces.
  private static byte[] applyDelta(
      @Nullable SnapshotContent base, ThinDevice snapshot, Random random) throws IOException {
    var size = (int) snapshot.sizeBytes();
    var copy = base == null ? new byte[size] : Arrays.copyOf(base.content(), size);
    int limit = 1 + random.nextInt(4);
    long at = 0;
    while (true) {
      var piece = changes(base == null ? null : base.snapshot(), snapshot, at, limit);
      for (var found : piece) {
        assertThat(found.offset()).isGreaterThanOrEqualTo(at);
        at = found.offset() + found.length();
        var now =
            found.state() == ExtentState.HOLE
                ? new byte[(int) found.length()]
                : ThinPoolFixture.read(snapshot, found.offset(), found.length());
        System.arraycopy(now, 0, copy, (int) found.offset(), now.length);
      }
      if (piece.size() < limit) {
        return copy;
      }
    }
  }

  private static List<ChangedExtent> changes(
      @Nullable ThinDevice since, ThinDevice snapshot, long begin, int limit) throws IOException {
    var found = new ArrayList<ChangedExtent>();
    snapshot.changes(
        since,
        begin,
        (offset, length, state) -> {
          found.add(new ChangedExtent(offset, length, state));
          return found.size() < limit;
        });
    return found;
  }

  // Cost

  /// Snapshots of 2.5 GiB, between which one block was written and one was discarded.
  @Test
  void aSmallDifferenceOfLargeSnapshotsTakesFewBlocksOfMetadata() throws IOException {
    int blocks = 40_000;
    try (var scenario = new ThinPoolFixture(32L << 20, 50_000, BLOCK, PoolOptions.DEFAULT)) {
      try (var device = scenario.create(0, blocks)) {
        for (long block = 0; block < blocks; block++) {
          device.write(block * BLOCK, bytes(1, 512));
        }
        scenario.pool().createSnapshot(new ThinDeviceId(1), new ThinDeviceId(0));
        device.write(17_000L * BLOCK, bytes(2, 512));
        device.discard(30_000L * BLOCK, BLOCK);
        scenario.pool().createSnapshot(new ThinDeviceId(2), new ThinDeviceId(0));
      }
      scenario.reopen(PoolOptions.DEFAULT.withMetadataCacheBytes(1 << 20));
      try (var older = scenario.device(1, blocks);
          var newer = scenario.device(2, blocks)) {
        var traffic = new DiskIoCounter();
        scenario.metadata.inject(traffic);

        assertThat(changes(older, newer, 0, 10))
            .containsExactly(
                new ChangedExtent(17_000L * BLOCK, BLOCK, ExtentState.DATA),
                new ChangedExtent(30_000L * BLOCK, BLOCK, ExtentState.HOLE));

        scenario.metadata.inject(DiskFault.NONE);
        // For each tree: the path to its first leaf, to find its height, and to two others.
        assertThat(traffic.bytes(Operation.READ) / Superblock.BLOCK_BYTES).isLessThanOrEqualTo(14);
      }
    }
  }

  // By name

  @Test
  void onlySnapshotsCanBeCompared() throws IOException {
    var origin = directory.resolve("origin");
    Files.write(origin, new byte[BLOCK]);
    var format = new ThinVolumeManager.FormatOptions(BLOCK, 16 * MIB, MIB, PoolOptions.DEFAULT);
    try (var volumes = ThinVolumeManager.create(PoolFiles.in(directory), format)) {
      volumes.createVolume("v", MIB, Set.of(), null, null);
      volumes.createVolume("over", MIB, Set.of(), null, origin.toString());
      volumes.createSnapshot("s", "v", Set.of());
      volumes.createSnapshot("o", "over", Set.of());

      assertRefused(volumes, "v", null, "take a snapshot of it");
      assertRefused(volumes, "s", "v", "'v' is not a snapshot");
      assertRefused(volumes, "s", "o", "different external origins");
      volumes.changes(
          "o",
          null,
          0,
          (offset, length, state) -> {
            assertThat(new ChangedExtent(offset, length, state))
                .isEqualTo(new ChangedExtent(0, BLOCK, ExtentState.DATA));
            assertThatThrownBy(() -> volumes.delete("o", PoolProgressMonitor.NONE))
                .isInstanceOf(StorageException.Busy.class);
            return true;
          });
    }
  }

  private static void assertRefused(
      ThinVolumeManager volumes, String snapshot, @Nullable String since, String expectedText) {
    assertThatThrownBy(() -> volumes.changes(snapshot, since, 0, (_, _, _) -> true))
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessageContaining(expectedText);
  }
}
