package io.lumeo.thin.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.SimulatedPoolClock;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.checksum.ChecksumCoverage;
import io.lumeo.thin.checksum.ScrubTotals;
import io.lumeo.thin.disk.CorruptDataException;
import io.lumeo.thin.metadata.PoolMetadata;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A pool returns what was written, or an error.
class PoolChecksumsTest {
  private static final int PAGE = 4096;
  private static final int BLOCK = 64 << 10;
  private static final int SIZE = 6 * BLOCK;

  @TempDir Path directory;
  private final SimulatedPoolClock clock = new SimulatedPoolClock();
  private final Map<String, byte[]> model = new HashMap<>();
  private Random random = new Random(1);
  private PoolFiles files;
  private ThinVolumeManager pool;

  @AfterEach
  void close() throws IOException {
    pool.close();
  }

  @SeededTest(seeds = 12, nightly = 200)
  void everyReadIsRightOrFailsAndAllDamageCanBeHealed(Random seeded) throws IOException {
    random = seeded;
    create(List.of(BLOCK, 3 * BLOCK, 2 << 20).get(random.nextInt(3)));
    for (int step = 0; step < 60; step++) {
      var names = model.keySet().stream().sorted().toList();
      var name = names.get(random.nextInt(names.size()));
      switch (random.nextInt(10)) {
        case 0 -> snapshot("s" + step, name);
        case 1, 2 -> rot(name, random.nextInt(SIZE));
        case 3 -> reopen();
        case 4 -> scrub();
        case 5 -> move("moved" + step);
        case 6 -> readablePages(name);
        default -> writeUnlessItSplitsADamagedPage();
      }
    }

    scrub();
    for (var name : model.keySet()) {
      var reported = pool.damage().unreadable(pool.get(name));
      long reportedBytes = reported.stream().mapToLong(it -> it.end() - it.offset()).sum();
      assertThat(reportedBytes).as(name).isEqualTo(SIZE - (long) PAGE * readablePages(name));
    }
    for (var entry : model.entrySet()) {
      try (var device = pool.open(entry.getKey())) {
        assertThat(device.heal(0, MemorySegment.ofArray(bytes(SIZE)))).as("wrong data").isZero();
        var _ = device.heal(0, MemorySegment.ofArray(entry.getValue()));
      }
    }
    reopen();
    expectAllReadable();
    assertThat(scrub().damagedBytes()).isZero();
  }

  @SeededTest(seeds = 8)
  void anOlderVersionOfARecordWithItsOwnCrcIsNeitherReadNorTakenForARepair(Random seeded)
      throws IOException {
    random = seeded;
    create(BLOCK);
    var crc = random.nextBoolean() ? new CRC32C() : new CRC32();
    int start = random.nextInt(PAGE / 2);
    int length = random.nextInt(8, PAGE - start - Integer.BYTES + 1);
    var older = pageWithRecord(start, length, crc);
    var current = pageWithRecord(start, length, crc);
    write(0, current);
    try (var file = new RandomAccessFile(files.data().toFile(), "rw")) {
      file.seek(dataOffset("v", 0));
      file.write(older); // as if the disk had lost the last write
    }

    assertThat(isReadable("v", 0)).isFalse();
    try (var device = pool.open("v")) {
      assertThat(device.heal(0, MemorySegment.ofArray(older))).isZero();
      assertThat(device.heal(0, MemorySegment.ofArray(current))).isEqualTo(PAGE);
    }
    expectAllReadable();
  }

  @Test
  void aWriteNextToDamageCarriesItIntoTheCopy() throws IOException {
    create(BLOCK);
    snapshot("s", "v");
    rot("v", PAGE);

    write(2 * PAGE, bytes(PAGE));
    pool.delete("s", PoolProgressMonitor.NONE);
    reopen();

    assertThat(readablePages("v")).isEqualTo(SIZE / PAGE - 1);
    assertThat(pool.damage().unreadable(pool.get("v")))
        .singleElement()
        .returns((long) PAGE, VolumeDamageManager.UnreadableRange::offset);
  }

  @Test
  void acceptedDamageIsReadAsItIs() throws IOException {
    create(BLOCK);
    rot("v", 5);
    model.get("v")[5] += 1;
    scrub();

    pool.damage().resolve(pool.get("v").id(), 0, SIZE, true);
    reopen();

    expectAllReadable();
  }

  @Test
  void knownDamageStillFailsAfterTheChecksumsAreLost() throws IOException {
    create(BLOCK);
    rot("v", 5);
    scrub();
    pool.close();
    Files.delete(files.checksums());
    open();

    assertThat(scrub().damagedBytes()).isEqualTo(PAGE);
    assertThat(readablePages("v")).isEqualTo(SIZE / PAGE - 1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "deleted",
        "emptied",
        "truncated",
        "header",
        "table",
        "zeroed",
        "older",
        "newer",
        "foreign"
      })
  void aBadChecksumFileMakesNoDataUnreadableAndIsRebuilt(String fault) throws IOException {
    create(BLOCK);
    pool.close();
    var earlier = copy(files, PoolFiles.in(Files.createDirectory(directory.resolve("earlier"))));
    var earlierContent = model.get("v").clone();
    open();
    write(0, bytes(SIZE));
    pool.close();
    try (var file = new RandomAccessFile(files.checksums().toFile(), "rw")) {
      switch (fault) {
        case "deleted" -> Files.delete(files.checksums());
        case "emptied" -> file.setLength(0);
        case "truncated" -> file.setLength(64 << 10);
        case "header" -> file.write(bytes(20));
        case "table", "zeroed" -> {
          file.seek(64 << 10);
          file.write(fault.equals("table") ? bytes(6) : new byte[PAGE]);
        }
        case "older" ->
            Files.copy(earlier.checksums(), files.checksums(), StandardCopyOption.REPLACE_EXISTING);
        case "newer" -> {
          Files.copy(files.checksums(), earlier.checksums(), StandardCopyOption.REPLACE_EXISTING);
          files = earlier;
          model.put("v", earlierContent);
        }
        default -> writeAsAnotherProgram();
      }
    }
    open();

    expectAllReadable();
    assertThat(scrub()).isEqualTo(new ScrubTotals(0, 0, SIZE, 0));
    assertThat(checksums().coverage().state()).isEqualTo(ChecksumCoverage.State.UNCONFIRMED);
    reopen();
    rot("v", 0);
    assertThat(scrub()).isEqualTo(new ScrubTotals(SIZE - PAGE, PAGE, 0, 0));
  }

  @Test
  void buildingChecksumsShowsItsProgressAndContinuesAfterARestart() throws IOException {
    create(BLOCK);
    pool.close();
    Files.delete(files.checksums());
    open();

    var first = checksums().scrub(0, SIZE / 2);
    assertThat(checksums().builtPercent()).isEqualTo(50);
    reopen();

    assertThat(checksums().coverage().builtBytes()).isEqualTo(first.nextOffset());
    assertThat(checksums().scrub(first.nextOffset(), SIZE).totals().uncheckedBytes())
        .isEqualTo(SIZE / 2);
    checksums().confirm();
    assertThat(checksums().coverage()).isEqualTo(ChecksumCoverage.COMPLETE);
  }

  @Test
  void noCommitLeavesABlockThatTheKernelWouldOverwriteInPlace() throws IOException {
    var disks = simulated();
    long mappedAt = pool.status().snapshotTime();
    pool.resize("v", SIZE + BLOCK);
    try (var device = pool.open("v")) {
      device.writeThrough(SIZE, MemorySegment.ofArray(bytes(PAGE)));
    }

    pool = disks.crash(random).open(null, clock, false);

    assertThat((long) pool.details().get("v").snapshotTime())
        .isGreaterThan(mappedAt)
        .isEqualTo(pool.status().snapshotTime());
    long before = dataOffset("v", 0);
    write(0, bytes(PAGE));
    assertThat(dataOffset("v", 0)).as("Lumeo still does").isEqualTo(before);
  }

  @Test
  void aChecksumFileThatWasCopiedWhileInUseIsNotTrustedAfterTheShutdown() throws IOException {
    create(BLOCK);
    clock.advance(ChecksumManager.CHECKPOINT_INTERVAL.multipliedBy(3));
    var copy = Files.copy(files.checksums(), directory.resolve("copy"));
    write(0, bytes(SIZE));
    pool.close();
    Files.copy(copy, files.checksums(), StandardCopyOption.REPLACE_EXISTING);
    open();

    expectAllReadable();
  }

  @Test
  void aBadSectorInTheChecksumFileStopsNoWrite() throws IOException {
    var disks = simulated();
    var isBad = new AtomicBoolean(true);
    disks
        .checksums()
        .inject((operation, offset, length) -> {
          if (offset >= 64 << 10 && operation != DiskFault.Operation.EXTEND && isBad.get()) {
            if (operation == DiskFault.Operation.READ || length < PAGE) {
              throw new IOException("bad sector");
            }
            isBad.set(false);
          }
        });

    write(0, bytes(PAGE));
    snapshot("s", "v");

    assertThat(isBad).isFalse();
    expectAllReadable();
  }

  @Test
  void racingReadsAndWritesOfOnePageCauseNoMismatch() throws Exception {
    create(BLOCK);
    try (var threads = Executors.newFixedThreadPool(4);
        var device = pool.open("v")) {
      var results = new ArrayList<Future<Boolean>>();
      for (int thread = 0; thread < 4; thread++) {
        var chance = new Random(thread);
        results.add(
            threads.submit(() -> {
              for (int i = 0; i < 3000; i++) {
                var bytes = new byte[chance.nextInt(1, 2 * PAGE)];
                chance.nextBytes(bytes);
                switch (chance.nextInt(40)) {
                  case 0 -> assertThat(scrub().damagedBytes()).isZero();
                  case 1 -> device.discard(0, BLOCK);
                  case 2 -> device.flush();
                  default -> {
                    device.write(chance.nextInt(PAGE), MemorySegment.ofArray(bytes));
                    device.read(chance.nextInt(PAGE), MemorySegment.ofArray(bytes));
                  }
                }
              }
              return true;
            }));
      }
      for (var result : results) {
        assertThat(result.get()).isTrue();
      }
    }
    assertThat(scrub().verifiedBytes()).isEqualTo(pool.status().dataUsedBytes());
  }

  @Test
  void aColdReadTakesTwoDiskReadsAndAWarmFlushedWriteNoExtraOperation() throws IOException {
    var disks = simulated();
    var operations = new ArrayList<DiskFault.Operation>();
    var page = MemorySegment.ofArray(new byte[PAGE]);
    try (var device = pool.open("v")) {
      disks.data().inject((operation, _, _) -> operations.add(operation));
      disks.checksums().inject((operation, _, _) -> operations.add(operation));

      device.read(0, page);
      assertThat(operations).containsExactly(DiskFault.Operation.READ, DiskFault.Operation.READ);

      device.writeThrough(0, page);
      operations.clear();
      device.writeThrough(PAGE, page);
      assertThat(operations).containsExactly(DiskFault.Operation.WRITE, DiskFault.Operation.FLUSH);
    }
  }

  @Test
  void aWriteFailsIfItsRegionCannotBeMarked() throws IOException {
    var disks = simulated();
    disks.checksums().inject(DiskFault.always(DiskFault.Operation.WRITE));

    assertThatThrownBy(() -> write(0, bytes(PAGE))).hasMessageContaining("injected");

    disks.checksums().inject(DiskFault.NONE);
    expectAllReadable();
  }

  @Test
  void anUnreadableChecksumFileFailsNoRead() throws IOException {
    var disks = simulated();
    disks.checksums().inject(DiskFault.always(DiskFault.Operation.READ));

    expectAllReadable();

    assertThat(checksums().coverage().state()).isEqualTo(ChecksumCoverage.State.BUILDING);
  }

  @Test
  void aScrubRefusesAnOffsetWithinAPage() throws IOException {
    create(BLOCK);
    assertThatThrownBy(() -> checksums().scrub(1, PAGE))
        .isInstanceOf(StorageException.InvalidArgument.class);
  }

  private void create(int blockBytes) throws IOException {
    files = PoolFiles.in(Files.createDirectory(directory.resolve("pool")));
    var format =
        new ThinVolumeManager.FormatOptions(
            blockBytes, 64L * blockBytes, 1 << 20, PoolOptions.DEFAULT);
    pool = ThinVolumeManager.create(files, format, clock);
    fill();
  }

  /// Returns the disks of a pool that has just been opened again.
  private SimulatedPool simulated() throws IOException {
    var disks = SimulatedPool.format(BLOCK, 64);
    pool = disks.open(null, clock, false);
    fill();
    pool.close();
    disks = disks.copy();
    pool = disks.open(null, clock, false);
    return disks;
  }

  private void fill() throws IOException {
    pool.createVolume("v", SIZE, Set.of(), null, null);
    model.put("v", new byte[SIZE]);
    write(0, bytes(SIZE));
  }

  private void open() throws IOException {
    pool = ThinVolumeManager.open(files, null, clock);
  }

  private void reopen() throws IOException {
    pool.close();
    open();
  }

  private void move(String name) throws IOException {
    var target = Files.createDirectory(directory.resolve(name));
    try (var move =
        new PoolMove(pool, new PoolMoveRecord(name, files.data().getParent(), target))) {
      move.copy(PoolProgressMonitor.NONE);
      move.commit();
    }
    files = pool.files();
  }

  private static PoolFiles copy(PoolFiles from, PoolFiles to) throws IOException {
    Files.copy(from.metadata(), to.metadata());
    Files.copy(from.data(), to.data());
    Files.copy(from.catalog(), to.catalog());
    Files.copy(from.checksums(), to.checksums());
    return to;
  }

  /// Overwrites data in place, and commits without the stamp.
  private void writeAsAnotherProgram() throws IOException {
    try (var metadata = FileDevice.open(files.metadata(), FileDevice.AccessMode.READ_WRITE);
        var data = FileDevice.open(files.data(), FileDevice.AccessMode.READ_WRITE);
        var other = ThinPool.open(metadata, data, PoolOptions.DEFAULT, clock);
        var device = other.openDevice(other.devices().getFirst().id(), SIZE, false, null)) {
      assertThat(PoolMetadata.readSuperblock(metadata, true).checksumStamp()).isNotZero();
      model.put("v", bytes(SIZE));
      device.write(0, MemorySegment.ofArray(model.get("v")));
      other.commitChecksumStamp(0, List.of());
    }
  }

  private void snapshot(String name, String origin) throws IOException {
    pool.createSnapshot(name, origin, Set.of());
    model.put(name, model.get(origin).clone());
  }

  private void write(int offset, byte[] bytes) throws IOException {
    try (var device = pool.open("v")) {
      device.writeThrough(offset, MemorySegment.ofArray(bytes));
    }
    System.arraycopy(bytes, 0, model.get("v"), offset, bytes.length);
  }

  private void writeUnlessItSplitsADamagedPage() throws IOException {
    int page = random.nextInt(SIZE / PAGE) * PAGE;
    if (random.nextBoolean()) {
      write(page, bytes(Math.min(SIZE - page, PAGE * random.nextInt(1, 30))));
    } else if (isReadable("v", page)) {
      write(page + 100, bytes(1000));
    } else {
      assertThatThrownBy(() -> write(page + 100, bytes(1000)))
          .isInstanceOf(CorruptDataException.class);
    }
  }

  /// Returns zeroes around random bytes that end with their CRC, like the superblock of ext4.
  private byte[] pageWithRecord(int start, int length, Checksum crc) {
    var record = bytes(length);
    crc.reset();
    crc.update(record);
    var page = ByteBuffer.allocate(PAGE).order(ByteOrder.LITTLE_ENDIAN).position(start);
    return page.put(record).putInt((int) crc.getValue()).array();
  }

  /// Adds 1 to a byte on the disk.
  private void rot(String name, int offset) throws IOException {
    try (var file = new RandomAccessFile(files.data().toFile(), "rw")) {
      long position = dataOffset(name, offset);
      file.seek(position);
      int old = file.read();
      file.seek(position);
      file.write(old + 1);
    }
  }

  private long dataOffset(String name, int offset) throws IOException {
    var found = new ArrayList<Long>();
    try (var device = pool.open(name)) {
      device.mappings(offset, offset + 1, (at, dataOffset) -> found.add(dataOffset + offset - at));
    }
    return found.getFirst();
  }

  private ScrubTotals scrub() throws IOException {
    var totals = ScrubTotals.NONE;
    for (long at = 0; at >= 0; ) {
      var step = checksums().scrub(at, 5 * BLOCK);
      totals = totals.plus(step.totals());
      at = step.nextOffset();
    }
    return totals;
  }

  private void expectAllReadable() throws IOException {
    for (var name : model.keySet()) {
      assertThat(readablePages(name)).as(name).isEqualTo(SIZE / PAGE);
    }
  }

  private int readablePages(String name) throws IOException {
    int count = 0;
    for (int at = 0; at < SIZE; at += PAGE) {
      count += isReadable(name, at) ? 1 : 0;
    }
    return count;
  }

  /// Fails the test if the page is readable but wrong.
  private boolean isReadable(String name, int offset) throws IOException {
    var page = new byte[PAGE];
    try (var device = pool.open(name)) {
      if (!device.tryRead(offset, MemorySegment.ofArray(page))) {
        device.read(offset, MemorySegment.ofArray(page));
      }
    } catch (CorruptDataException _) {
      return false;
    }
    assertThat(Arrays.equals(page, 0, PAGE, model.get(name), offset, offset + PAGE))
        .as("%s at %d", name, offset)
        .isTrue();
    return true;
  }

  private ChecksumManager checksums() {
    return pool.checksums().orElseThrow();
  }

  private byte[] bytes(int length) {
    var bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }
}
