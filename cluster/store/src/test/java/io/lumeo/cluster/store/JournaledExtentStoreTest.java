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
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournaledExtentStoreTest {
  @TempDir Path dir;

  private JournaledExtentStore open(long blocks) throws IOException {
    return JournaledExtentStore.open(dir, blocks * BLOCK, GEOMETRY);
  }

  @Test
  void sparseCopyRegainsReservedSpace(@TempDir Path copy) throws Exception {
    try (var store = open(64)) {
      store.create(1, 0, HEADER);
      store.zero(1, 0, 3 * BLOCK, false);
    }
    run("cp", "-a", "--sparse=always", dir + "/.", copy.toString());
    assertThat(allocatedBytes(copy, ExtentStoreFileType.DATA)).isLessThan(BLOCK);

    JournaledExtentStore.open(copy, 64L * BLOCK, GEOMETRY).close();

    for (var part :
        List.of(
            ExtentStoreFileType.LOG, ExtentStoreFileType.METADATA, ExtentStoreFileType.EXTENTS)) {
      assertThat(allocatedBytes(copy, part))
          .isGreaterThanOrEqualTo(Files.size(copy.resolve(part.fileName())));
    }
    assertThat(allocatedBytes(copy, ExtentStoreFileType.DATA)).isBetween(3L * BLOCK, 4L * BLOCK);
  }

  private static long allocatedBytes(Path store, ExtentStoreFileType part) throws Exception {
    return 512 * Long.parseLong(run("stat", "-c", "%b", store.resolve(part.fileName()).toString()));
  }

  private static String run(String... command) throws Exception {
    var process = new ProcessBuilder(command).start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).isZero();
    return output.strip();
  }

  @SeededTest(seeds = 2, nightly = 20)
  void realFilesHoldWhatTheModelHolds(Random random) throws IOException {
    var model = ExtentStoreModel.EMPTY;
    for (int life = 0; life < 3; life++) {
      try (var store = open(12)) {
        assertThat(ExtentStoreModel.of(store)).isEqualTo(model);
        var workload = new RandomStoreWorkload(store, model, random);
        workload.steps(300);
        model = workload.now();
        assertThat(ExtentStoreModel.of(store)).isEqualTo(model);
      }
    }
  }

  @Test
  void aChildSharesItsParentsBlocksUntilItWritesThem() throws IOException {
    try (var store = open(8)) {
      store.create(1, 0, HEADER);
      store.write(1, 0, filled(3 * BLOCK, 1));
      store.create(2, 1, HEADER);
      assertThat(store.usedBytes()).isEqualTo(3 * BLOCK);
      assertThat(store.unsharedBlocks(2, 1).isEmpty()).isTrue();

      store.zero(2, 0, BLOCK, true);
      store.write(2, BLOCK, filled(1, 2));
      store.write(2, 3 * BLOCK, filled(1, 2));

      assertThat(store.mappedBlocks(2).stream()).containsExactly(1, 2, 3);
      assertThat(store.unsharedBlocks(2, 1).stream()).containsExactly(0, 1, 3);
      assertThat(store.unsharedBlocks(1, 2).stream()).containsExactly(0, 1, 3);
      assertThat(store.usedBytes()).isEqualTo(5 * BLOCK);
      store.delete(1);
      assertThat(store.usedBytes()).isEqualTo(3 * BLOCK);
    }
  }

  @Test
  void aSmallWriteIsDurableByOneFlushOfOneFile() throws IOException {
    var disks = SimulatedStoreFiles.formatted(8, 4);
    var store = disks.open();
    store.create(1, 0, HEADER);
    store.write(1, 0, filled(2 * BLOCK, 1));
    store.create(2, 1, HEADER);
    store.write(2, 0, filled(BLOCK, 2));
    store.flush();
    var flushes = new AtomicInteger();
    disks.inject(
        (operation, _, _) -> flushes.addAndGet(operation == DiskFault.Operation.FLUSH ? 1 : 0));

    for (long ownSharedOrHole = 0; ownSharedOrHole < 3; ownSharedOrHole++) {
      store.write(2, ownSharedOrHole * BLOCK, filled(4096, 3));
      store.flush();
      store.flush();
      assertThat(flushes.getAndSet(0)).isEqualTo(1);
    }
  }

  @Test
  void invalidRequestsAreRejectedWithoutSideEffects() throws IOException {
    try (var store = open(8)) {
      store.create(1, 0, HEADER);

      assertThatThrownBy(() -> store.create(1, 0, HEADER))
          .isInstanceOf(StorageException.AlreadyExists.class);
      assertThatThrownBy(() -> store.create(2, 3, HEADER))
          .isInstanceOf(StorageException.NotFound.class);
      assertThatThrownBy(() -> store.read(2, 0, filled(1, 0)))
          .isInstanceOf(StorageException.NotFound.class);
      assertThatThrownBy(() -> store.setHeader(1, new byte[97]))
          .isInstanceOf(StorageException.InvalidArgument.class);
      assertThatThrownBy(() -> store.write(1, 3 * BLOCK, filled(BLOCK + 1, 1)))
          .isInstanceOf(StorageException.OutOfRange.class);

      assertThat(ExtentStoreModel.of(store)).isEqualTo(ExtentStoreModel.EMPTY.create(1, 0, HEADER));
    }
  }

  @Test
  void impossibleSizesAreRefused() {
    assertThatThrownBy(() -> open(0)).isInstanceOf(StorageException.InvalidArgument.class);
    assertThatThrownBy(() -> JournaledExtentStore.open(dir, 1 << 20, new ExtentGeometry(4096, 4)))
        .isInstanceOf(StorageException.InvalidArgument.class);
  }

  @Test
  void aStoreIsOpenedByOneAtATimeEvenWithoutItsLockFile() throws IOException {
    var store = open(8);
    assertThatThrownBy(() -> open(8)).isInstanceOf(StorageException.Busy.class);
    Files.delete(dir.resolve("store.lock"));
    assertThatThrownBy(() -> open(8)).isInstanceOf(StorageException.Busy.class);

    store.close();
    store.close();

    assertThatThrownBy(store::flush).isInstanceOf(StorageException.Unavailable.class);
    open(8).close();
  }

  @Test
  void anIncompleteStoreIsRecreated() throws IOException {
    Files.createFile(dir.resolve("store.unfinished"));
    Files.createFile(dir.resolve("store.log"));
    assertThat(JournaledExtentStore.exists(dir)).isFalse();

    open(8).close();

    assertThat(JournaledExtentStore.exists(dir)).isTrue();
  }

  @Test
  void aStoreGrowsAndDoesNotShrink() throws IOException {
    open(1).close();
    try (var store = open(2000)) {
      store.create(1, 0, HEADER);
      store.write(1, 0, filled(4 * BLOCK, 1));
    }
    try (var store = open(1)) {
      assertThat(store.capacityBytes()).isEqualTo(2000 * BLOCK);
      assertThat(holds(store, 1, 0, 4 * BLOCK, 1)).isTrue();
    }
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aFullStoreGrowsDurablyWhileItIsOpen(Random random) throws IOException {
    var disks = SimulatedStoreFiles.formatted(2);
    var store = disks.open();
    store.create(1, 0, HEADER);
    store.write(1, 0, filled(2 * BLOCK, 1));
    assertThatThrownBy(() -> store.write(1, 2 * BLOCK, filled(BLOCK, 1)))
        .isInstanceOf(StorageException.OutOfSpace.class);

    store.growTo(4 * BLOCK + 1);
    store.growTo(BLOCK);
    store.write(1, 2 * BLOCK, filled(2 * BLOCK, 1));
    assertThat(disks.crash(random).open().capacityBytes()).isEqualTo(4 * BLOCK);

    store.flush();
    assertThat(holds(disks.crash(random).open(), 1, 0, 4 * BLOCK, 1)).isTrue();
  }

  @Test
  void theMetadataGrowsWithTheExtents() throws IOException {
    try (var store = open(8)) {
      for (long pid = 1; pid <= 5000; pid++) {
        store.create(pid, 0, HEADER);
      }
    }
    try (var store = open(8)) {
      assertThat(store.headers()).hasSize(5000);
    }
  }

  @Test
  void aStreamIntoHolesGoesPastTheLogAlsoInHalfBlocks() throws IOException {
    var disks = SimulatedStoreFiles.formatted(300, 16);
    var store = disks.open(Runnable::run);
    for (long pid = 1; pid <= 70; pid++) {
      store.create(pid, 0, HEADER);
    }
    store.flush();
    long before = disks.get(ExtentStoreFileType.EXTENTS).readLabel().position();

    for (long pid = 1; pid <= 70; pid++) {
      for (long offset = 0; offset < 4 * BLOCK; offset += BLOCK / 2) {
        store.write(pid, offset, filled(BLOCK / 2, 1));
      }
    }
    store.flush();

    long logged =
        (disks.get(ExtentStoreFileType.EXTENTS).readLabel().position() - before)
            * ExtentStoreEncoding.SECTOR;
    assertThat(logged).isLessThan(store.usedBytes() / 20);
    assertThat(holds(disks.crash(new Random(1)).open(), 70, 0, 4 * BLOCK, 1)).isTrue();
  }

  @Test
  void aFullPoolRejectsWritesAtomicallyAndServesOtherRequests() throws IOException {
    try (var store = open(3)) {
      store.create(1, 0, HEADER);
      store.write(1, 0, filled(2 * BLOCK, 1));
      var before = ExtentStoreModel.of(store);

      assertThatThrownBy(() -> store.write(1, 0, filled(4 * BLOCK, 2)))
          .isInstanceOf(StorageException.OutOfSpace.class);

      assertThat(ExtentStoreModel.of(store)).isEqualTo(before);
      store.write(1, 0, filled(3 * BLOCK, 3));
      store.create(2, 1, HEADER);
      store.flush();
      assertThatThrownBy(() -> store.zero(2, 0, BLOCK + 1, true))
          .isInstanceOf(StorageException.OutOfSpace.class);
      store.delete(1);
      store.write(2, 0, filled(3 * BLOCK, 4));
      store.zero(2, 0, BLOCK, true);
      store.write(2, 3 * BLOCK, filled(BLOCK, 4));
      assertThat(holds(store, 2, BLOCK, 3 * BLOCK, 4)).isTrue();
    }
  }
}
