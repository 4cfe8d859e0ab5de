package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.Contents.HEADER;
import static io.lumeo.cluster.store.Contents.filled;
import static io.lumeo.cluster.store.Contents.holds;
import static io.lumeo.cluster.store.Disks.BLOCK;
import static io.lumeo.cluster.store.Disks.GEOMETRY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.testing.Repetitions;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests that damage to any file is detected or harmless: no wrong data and no silent rollback.
class StoreDamageTest {
  @TempDir Path dir;

  @SeededTest(seeds = 1, nightly = 20)
  void aFlippedBitInAnyFileIsNoticedOrHarmless(Random random) throws IOException {
    var disks = Disks.formatted(32);
    var store = disks.open();
    var workload = new Workload(store, Model.EMPTY, random);
    workload.steps(60);
    store.close();
    store = disks.open();
    workload = new Workload(store, workload.now(), random);
    workload.steps(15);
    workload.flush();
    var killed = disks.copy();
    store.close();

    for (var part : Part.values()) {
      flipBits(killed, part, workload.now(), random);
      assertThat(flipBits(disks, part, workload.now(), random))
          .as("noticed in " + part)
          .isPositive();
    }
  }

  /// One at a time, in the label and in other sectors that hold something. Counts those noticed.
  private static int flipBits(Disks disks, Part part, Model expected, Random random)
      throws IOException {
    var sectors = disks.usedSectors(part);
    Collections.shuffle(sectors.subList(1, sectors.size()), random);
    int noticed = 0;
    for (long sector : sectors.subList(0, Math.min(sectors.size(), Repetitions.of(25, 400)))) {
      var damaged = disks.copy();
      damaged.flip(part, sector + random.nextInt(Bytes.SECTOR), random.nextInt(8));
      try {
        assertThat(Model.of(damaged.open())).isEqualTo(expected);
      } catch (StorageException.Damaged _) {
        noticed++;
      }
    }
    return noticed;
  }

  @SeededTest(seeds = 1)
  void aFlippedBitInAnySectorOfTheLogIsNeverTakenForACrash(Random random) throws IOException {
    var disks = Disks.formatted(8);
    var store = withFlushedBlock(disks);
    var withoutWitness = disks.copy();
    overwriteAndFlush(store, 3);
    int flipped = 0;

    for (long sector : disks.usedSectors(Part.LOG)) {
      if (sector == 0 || sector >= logOffset(disks, Part.LOG)) {
        var damaged = disks.with(Part.EXTENTS, withoutWitness);
        damaged.flip(Part.LOG, sector + random.nextInt(Bytes.SECTOR), random.nextInt(8));
        assertThatThrownBy(damaged::open).isInstanceOf(StorageException.Damaged.class);
        flipped++;
      }
    }
    assertThat(flipped).isEqualTo(1 + 3 * 16);
  }

  @Test
  void anEntryThatIsWipedOutIsMissedByThoseAfterIt() throws IOException {
    var disks = Disks.formatted(8);
    var store = withFlushedBlock(disks);
    overwriteAndFlush(store, 2);
    disks.disk(Part.LOG).discard(logOffset(disks, Part.LOG), 8192);

    assertThatThrownBy(disks::open)
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("a later one exists");
  }

  @Test
  void theLastEntryIsMissedByItsWitness() throws IOException {
    var disks = Disks.formatted(8);
    var store = withFlushedBlock(disks);
    overwriteAndFlush(store, 2);
    disks.disk(Part.LOG).discard(logOffset(disks, Part.EXTENTS) - 8192, 8192);

    assertThatThrownBy(disks::open)
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("store.extents is at position");
  }

  @ParameterizedTest
  @EnumSource
  void anOldCopyOfAFileIsRefused(Part part) throws IOException {
    var disks = Disks.formatted(8);
    var store = withFlushedBlock(disks);
    var old = disks.copy();
    store.write(1, BLOCK, filled(4096, 2));
    store.close();

    assertThatThrownBy(disks.with(part, old)::open).isInstanceOf(StorageException.Damaged.class);
  }

  @ParameterizedTest
  @EnumSource
  void aFileOfAnotherStoreIsRefused(Part part) throws IOException {
    assertThatThrownBy(Disks.formatted(8).with(part, Disks.formatted(8))::open)
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("another store");
  }

  @Test
  void damagedMappingsStopTheStoreAndAreFoundWhenItIsOpenedAgain() throws IOException {
    var disks = Disks.formatted(8);
    var store = withFlushedBlock(disks);
    for (long sector : disks.usedSectors(Part.METADATA)) {
      if (sector > Part.METADATA.contentOffset && sector % Bytes.PAGE == 0) {
        disks.flip(Part.METADATA, sector, 0);
      }
    }

    assertThatThrownBy(() -> store.read(1, 0, filled(1, 0)))
        .isInstanceOf(StorageException.Failed.class);
    assertThatThrownBy(store::flush).isInstanceOf(StorageException.Failed.class);
    assertThatThrownBy(disks::open).isInstanceOf(StorageException.Damaged.class);
  }

  @Test
  void aRowThatIsWipedOutIsMissed() throws IOException {
    var disks = Disks.formatted(8);
    withFlushedBlock(disks);
    disks.get(Part.EXTENTS).punch(0, 4096);

    assertThatThrownBy(disks::open).isInstanceOf(StorageException.Damaged.class);
  }

  @Test
  void dataIsMissedEvenIfItsChecksumsAreWipedOutWithIt() throws IOException {
    var disks = Disks.formatted(8);
    var store = withFlushedBlock(disks);
    disks.get(Part.DATA).punch(0, 8 * BLOCK);
    disks.get(Part.CHECKSUMS).punch(0, 4096);

    assertDamaged(store, 1, 0);
  }

  @Test
  void damageIsCopiedWithItsBlockAndMendedByWritingWholePages() throws IOException {
    var disks = Disks.formatted(8);
    var store = withFlushedBlock(disks);
    disks.flip(Part.DATA, Part.DATA.contentOffset + 5000, 0);
    store.create(2, 1, HEADER);

    store.write(2, 0, filled(100, 2));
    assertThatThrownBy(() -> store.write(2, 4096, filled(100, 2)))
        .isInstanceOf(StorageException.Damaged.class);

    assertDamaged(store, 1, 4096);
    assertDamaged(store, 2, 4096);
    assertThat(holds(store, 2, 8192, BLOCK - 8192, 1)).isTrue();
    store.write(2, 4096, filled(4096, 2));
    store.zero(1, 0, BLOCK, true);
    assertThat(holds(store, 2, 4096, 4096, 2)).isTrue();
    assertThat(holds(store, 1, 0, BLOCK, 0)).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void aStoreThatHasLostAFileIsRefusedAndCanBeSetAside(Part part) throws IOException {
    makeStoreInDirectory();
    Files.delete(dir.resolve(part.fileName()));

    assertThat(LoggedStore.exists(dir)).isTrue();
    assertThatThrownBy(() -> LoggedStore.open(dir, 8 * BLOCK, GEOMETRY))
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining(part.fileName() + " is missing");
    try (var store = LoggedStore.openOrSetAside(dir, 8 * BLOCK, GEOMETRY);
        var kept = Files.list(dir.resolve("damaged-1"))) {
      assertThat(store.headers()).isEmpty();
      assertThat(kept).hasSize(Part.values().length - 1);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aFileThatIsCutShortIsRefused(Part part) throws IOException {
    makeStoreInDirectory();
    var path = dir.resolve(part.fileName());

    for (long size : new long[] {Files.size(path) - 4096, part.contentOffset, 0}) {
      try (var file = FileChannel.open(path, StandardOpenOption.WRITE)) {
        file.truncate(size);
      }
      assertThatThrownBy(() -> LoggedStore.open(dir, 8 * BLOCK, GEOMETRY))
          .isInstanceOf(StorageException.Damaged.class);
    }
  }

  @Test
  void whatIsNotDamagedIsNotSetAside() throws IOException {
    makeStoreInDirectory();
    Files.delete(dir.resolve("store.lock"));

    assertThatThrownBy(() -> LoggedStore.openOrSetAside(dir.resolve("away"), BLOCK, GEOMETRY))
        .isInstanceOf(StorageException.NotFound.class);
    assertThatThrownBy(() -> LoggedStore.openOrSetAside(dir, BLOCK, new Geometry(BLOCK, 8)))
        .isInstanceOf(StorageException.InvalidArgument.class);
    try (var store = LoggedStore.openOrSetAside(dir, BLOCK, GEOMETRY)) {
      assertThatThrownBy(() -> LoggedStore.openOrSetAside(dir, BLOCK, GEOMETRY))
          .isInstanceOf(StorageException.Busy.class);
      assertThat(holds(store, 1, 0, BLOCK, 1)).isTrue();
    }
  }

  private void makeStoreInDirectory() throws IOException {
    try (var store = LoggedStore.open(dir, 8 * BLOCK, GEOMETRY)) {
      store.create(1, 0, HEADER);
      store.write(1, 0, filled(BLOCK, 1));
    }
  }

  /// A store with an empty log, whose extent 1 has a block of ones in data block 0.
  private static LoggedStore withFlushedBlock(Disks disks) throws IOException {
    try (var store = disks.open()) {
      store.create(1, 0, HEADER);
      store.write(1, 0, filled(BLOCK, 1));
    }
    return disks.open();
  }

  /// Makes entries of 8 KiB.
  private static void overwriteAndFlush(ExtentStore store, int times) throws IOException {
    for (int i = 0; i < times; i++) {
      store.write(1, 0, filled(4096, 2 + i));
      store.flush();
    }
  }

  /// The log file offset of the position in the label of `part`.
  private static long logOffset(Disks disks, Part part) throws IOException {
    return Part.LOG.contentOffset + disks.get(part).readLabel().position() * Bytes.SECTOR;
  }

  private static void assertDamaged(ExtentStore store, long pid, long offset) {
    assertThatThrownBy(() -> store.read(pid, offset, filled(1, 0)))
        .isInstanceOf(StorageException.Damaged.class);
  }
}
