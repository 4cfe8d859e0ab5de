package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.SimulatedStoreFiles.BLOCK;
import static io.lumeo.cluster.store.SimulatedStoreFiles.GEOMETRY;
import static io.lumeo.cluster.store.TestDataPatterns.HEADER;
import static io.lumeo.cluster.store.TestDataPatterns.filled;
import static io.lumeo.cluster.store.TestDataPatterns.holds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.TestRepetitions;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests that damage to any file is detected or harmless: no wrong data and no silent rollback.
class StoreDamageTest {
  @TempDir Path dir;

  @SeededTest(seeds = 1, nightly = 20)
  void aFlippedBitInAnyFileIsNoticedOrHarmless(Random random) throws IOException {
    var disks = SimulatedStoreFiles.formatted(32);
    var store = disks.open();
    var workload = new RandomStoreWorkload(store, ExtentStoreModel.EMPTY, random);
    workload.steps(60);
    store.close();
    store = disks.open();
    workload = new RandomStoreWorkload(store, workload.now(), random);
    workload.steps(15);
    workload.flush();
    var killed = disks.copy();
    store.close();

    for (var part : ExtentStoreFileType.values()) {
      flipBits(killed, part, workload.now(), random);
      assertThat(flipBits(disks, part, workload.now(), random))
          .as("noticed in " + part)
          .isPositive();
    }
  }

  /// One at a time, in the label and in other sectors that hold something. Counts those noticed.
  private static int flipBits(
      SimulatedStoreFiles disks, ExtentStoreFileType part, ExtentStoreModel expected, Random random)
      throws IOException {
    var sectors = disks.usedSectors(part);
    Collections.shuffle(sectors.subList(1, sectors.size()), random);
    int noticed = 0;
    for (long sector : sectors.subList(0, Math.min(sectors.size(), TestRepetitions.of(25, 400)))) {
      var damaged = disks.copy();
      damaged.flip(part, sector + random.nextInt(ExtentStoreEncoding.SECTOR), random.nextInt(8));
      try {
        assertThat(ExtentStoreModel.of(damaged.open())).isEqualTo(expected);
      } catch (StorageException.Damaged _) {
        noticed++;
      }
    }
    return noticed;
  }

  @SeededTest(seeds = 1)
  void aFlippedBitInAnySectorOfTheLogIsNeverTakenForACrash(Random random) throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    var store = withFlushedBlock(disks);
    var withoutWitness = disks.copy();
    overwriteAndFlush(store, 3);
    int flipped = 0;

    for (long sector : disks.usedSectors(ExtentStoreFileType.LOG)) {
      if (sector == 0 || sector >= logOffset(disks, ExtentStoreFileType.LOG)) {
        var damaged = disks.with(ExtentStoreFileType.EXTENTS, withoutWitness);
        damaged.flip(
            ExtentStoreFileType.LOG,
            sector + random.nextInt(ExtentStoreEncoding.SECTOR),
            random.nextInt(8));
        assertThatThrownBy(damaged::open).isInstanceOf(StorageException.Damaged.class);
        flipped++;
      }
    }
    assertThat(flipped).isEqualTo(1 + 3 * 16);
  }

  @Test
  void aWipedEntryIsDetectedByLaterEntries() throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    var store = withFlushedBlock(disks);
    overwriteAndFlush(store, 2);
    disks.disk(ExtentStoreFileType.LOG).discard(logOffset(disks, ExtentStoreFileType.LOG), 8192);

    assertThatThrownBy(disks::open)
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("a later one exists");
  }

  @Test
  void aLostLastEntryIsDetectedByTheLabel() throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    var store = withFlushedBlock(disks);
    overwriteAndFlush(store, 2);
    disks
        .disk(ExtentStoreFileType.LOG)
        .discard(logOffset(disks, ExtentStoreFileType.EXTENTS) - 8192, 8192);

    assertThatThrownBy(disks::open)
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("store.extents is at position");
  }

  @ParameterizedTest
  @EnumSource
  void anOldCopyOfAFileIsRefused(ExtentStoreFileType part) throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    var store = withFlushedBlock(disks);
    var old = disks.copy();
    store.write(1, BLOCK, filled(4096, 2));
    store.close();

    assertThatThrownBy(disks.with(part, old)::open).isInstanceOf(StorageException.Damaged.class);
  }

  @ParameterizedTest
  @EnumSource
  void aFileOfAnotherStoreIsRefused(ExtentStoreFileType part) throws IOException {
    assertThatThrownBy(
            SimulatedStoreFiles.formatted(8).with(part, SimulatedStoreFiles.formatted(8))::open)
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("a different store");
  }

  @Test
  void damagedMappingsStopTheStoreAndAreFoundWhenItIsOpenedAgain() throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    var store = withFlushedBlock(disks);
    for (long sector : disks.usedSectors(ExtentStoreFileType.METADATA)) {
      if (sector > ExtentStoreFileType.METADATA.contentOffset
          && sector % ExtentStoreEncoding.PAGE == 0) {
        disks.flip(ExtentStoreFileType.METADATA, sector, 0);
      }
    }

    assertThatThrownBy(() -> store.read(1, 0, filled(1, 0)))
        .isInstanceOf(StorageException.Unavailable.class);
    assertThatThrownBy(store::flush).isInstanceOf(StorageException.Unavailable.class);
    assertThatThrownBy(disks::open).isInstanceOf(StorageException.Damaged.class);
  }

  @Test
  void aWipedRowIsDetected() throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    withFlushedBlock(disks);
    disks.get(ExtentStoreFileType.EXTENTS).punch(0, 4096);

    assertThatThrownBy(disks::open).isInstanceOf(StorageException.Damaged.class);
  }

  @Test
  void wipedDataIsDetectedEvenWithWipedChecksums() throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    var store = withFlushedBlock(disks);
    disks.get(ExtentStoreFileType.DATA).punch(0, 8 * BLOCK);
    disks.get(ExtentStoreFileType.CHECKSUMS).punch(0, 4096);

    assertDamaged(store, 1, 0);
  }

  @Test
  void aLostWriteOfAPageThatEndsWithItsOwnCrcIsDetected() throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    var store = withFlushedBlock(disks);
    store.write(1, 0, pageWithItsCrc(2));
    store.checkpoint();

    disks.get(ExtentStoreFileType.DATA).write(0, pageWithItsCrc(1));

    assertDamaged(store, 1, 0);
  }

  @Test
  void damageIsCopiedWithItsBlockAndRepairedByFullPageWrites() throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    var store = withFlushedBlock(disks);
    disks.flip(ExtentStoreFileType.DATA, ExtentStoreFileType.DATA.contentOffset + 5000, 0);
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

  @Test
  void aNonBlockingReadVerifiesChecksums() throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    var store = withFlushedBlock(disks);
    var page = filled(4096, 0);
    assertThat(store.tryRead(1, 0, page)).as("before the extent's metadata is loaded").isFalse();
    store.read(1, 4096, filled(4096, 0));
    assertThat(store.tryRead(1, 0, page)).isTrue();
    assertThat(page.mismatch(filled(4096, 1))).isEqualTo(-1);

    disks.flip(ExtentStoreFileType.DATA, ExtentStoreFileType.DATA.contentOffset, 0);

    assertThatThrownBy(() -> store.tryRead(1, 0, page))
        .isInstanceOf(StorageException.Damaged.class);
  }

  @ParameterizedTest
  @EnumSource
  void aStoreThatHasLostAFileIsRefusedAndCanBeSetAside(ExtentStoreFileType part)
      throws IOException {
    createStoreInDirectory();
    Files.delete(dir.resolve(part.fileName()));

    assertThat(JournaledExtentStore.exists(dir)).isTrue();
    assertThatThrownBy(() -> JournaledExtentStore.open(dir, 8 * BLOCK, GEOMETRY))
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining(part.fileName() + " is missing");
    try (var store = JournaledExtentStore.openOrQuarantine(dir, 8 * BLOCK, GEOMETRY);
        var kept = Files.list(dir.resolve("damaged-1"))) {
      assertThat(store.headers()).isEmpty();
      assertThat(kept).hasSize(ExtentStoreFileType.values().length - 1);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aFileThatIsCutShortIsRefused(ExtentStoreFileType part) throws IOException {
    createStoreInDirectory();
    var path = dir.resolve(part.fileName());

    for (long size : new long[] {Files.size(path) - 4096, part.contentOffset, 0}) {
      try (var file = FileChannel.open(path, StandardOpenOption.WRITE)) {
        file.truncate(size);
      }
      assertThatThrownBy(() -> JournaledExtentStore.open(dir, 8 * BLOCK, GEOMETRY))
          .isInstanceOf(StorageException.Damaged.class);
    }
  }

  @Test
  void anIntactStoreIsNotQuarantined() throws IOException {
    createStoreInDirectory();
    Files.delete(dir.resolve("store.lock"));

    assertThatThrownBy(
            () -> JournaledExtentStore.openOrQuarantine(dir.resolve("away"), BLOCK, GEOMETRY))
        .isInstanceOf(StorageException.NotFound.class);
    assertThatThrownBy(
            () -> JournaledExtentStore.openOrQuarantine(dir, BLOCK, new ExtentGeometry(BLOCK, 8)))
        .isInstanceOf(StorageException.InvalidArgument.class);
    try (var store = JournaledExtentStore.openOrQuarantine(dir, BLOCK, GEOMETRY)) {
      assertThatThrownBy(() -> JournaledExtentStore.openOrQuarantine(dir, BLOCK, GEOMETRY))
          .isInstanceOf(StorageException.Busy.class);
      assertThat(holds(store, 1, 0, BLOCK, 1)).isTrue();
    }
  }

  private void createStoreInDirectory() throws IOException {
    try (var store = JournaledExtentStore.open(dir, 8 * BLOCK, GEOMETRY)) {
      store.create(1, 0, HEADER);
      store.write(1, 0, filled(BLOCK, 1));
    }
  }

  /// A store with an empty log, whose extent 1 has a block of ones in data block 0.
  private static JournaledExtentStore withFlushedBlock(SimulatedStoreFiles disks)
      throws IOException {
    try (var store = disks.open()) {
      store.create(1, 0, HEADER);
      store.write(1, 0, filled(BLOCK, 1));
    }
    return disks.open();
  }

  /// Makes entries of 8 KiB.
  private static MemorySegment pageWithItsCrc(int version) {
    var page = ByteBuffer.allocate(4096).order(ByteOrder.LITTLE_ENDIAN).putInt(0, version);
    var crc = new CRC32C();
    crc.update(page.array(), 0, 4092);
    return MemorySegment.ofBuffer(page.putInt(4092, (int) crc.getValue()));
  }

  private static void overwriteAndFlush(ExtentStore store, int times) throws IOException {
    for (int i = 0; i < times; i++) {
      store.write(1, 0, filled(4096, 2 + i));
      store.flush();
    }
  }

  /// The log file offset of the position in the label of `part`.
  private static long logOffset(SimulatedStoreFiles disks, ExtentStoreFileType part)
      throws IOException {
    return ExtentStoreFileType.LOG.contentOffset
        + disks.get(part).readLabel().position() * ExtentStoreEncoding.SECTOR;
  }

  private static void assertDamaged(ExtentStore store, long pid, long offset) {
    assertThatThrownBy(() -> store.read(pid, offset, filled(1, 0)))
        .isInstanceOf(StorageException.Damaged.class);
  }
}
