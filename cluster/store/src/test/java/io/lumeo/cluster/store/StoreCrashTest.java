package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.SimulatedStoreFiles.BLOCK;
import static io.lumeo.cluster.store.TestDataPatterns.HEADER;
import static io.lumeo.cluster.store.TestDataPatterns.filled;
import static io.lumeo.cluster.store.TestDataPatterns.holds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/// The power is cut at every flush of every file. What is found must be, byte for byte, a state
/// that the store has had since its last flush: so no write is lost, no header torn, no child
/// without its parent's content, and nothing is called damaged.
class StoreCrashTest {
  @SeededTest(seeds = 4, nightly = 100)
  void aPowerCutLeavesAStateSinceTheLastFlush(Random random) throws IOException {
    live(SimulatedStoreFiles.formatted(64), random);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aFullPoolThatReusesFreedBlocksSurvivesAPowerCut(Random random) throws IOException {
    assertThat(live(SimulatedStoreFiles.formatted(5), random)).isPositive();
  }

  /// A batch of this log holds several blocks, and the allocator soon returns to freed ones.
  @SeededTest(seeds = 3, nightly = 100)
  void blocksThatAreRelocatedFromABatchSurviveAPowerCut(Random random) throws IOException {
    live(SimulatedStoreFiles.formatted(32, 8), random);
  }

  /// Each life begins with a recovery, in which the power is cut as well. Returns the refusals.
  private static int live(SimulatedStoreFiles formatted, Random random) throws IOException {
    var disks = formatted;
    var model = ExtentStoreModel.EMPTY;
    int refusals = 0;
    for (int life = 0; life < 2; life++) {
      var store = disks.open();
      var workload = new RandomStoreWorkload(store, model, random);
      cutAtEveryFlush(disks, workload, random);
      for (int step = 0; step < 100; step++) {
        workload.step();
        if (random.nextInt(10) == 0) {
          disks.runBackground();
        }
      }
      assertThat(ExtentStoreModel.of(store)).isEqualTo(workload.now());
      refusals += workload.refusals();
      disks = disks.crash(random);
      cutAtEveryFlush(disks, workload, random);
      model = requirePossible(disks, workload);
    }
    return refusals;
  }

  private static void cutAtEveryFlush(
      SimulatedStoreFiles disks, RandomStoreWorkload workload, Random random) {
    disks.inject((operation, _, _) -> {
      if (operation == DiskFault.Operation.FLUSH) {
        requirePossible(disks.crash(random), workload);
      }
    });
  }

  private static ExtentStoreModel requirePossible(
      SimulatedStoreFiles disks, RandomStoreWorkload workload) {
    try {
      var found = ExtentStoreModel.of(disks.open());
      assertThat(workload.mayBeLeft(found)).as("a state since the last flush").isTrue();
      return found;
    } catch (IOException e) {
      throw new AssertionError("the store cannot be read after the crash", e);
    }
  }

  @SeededTest(seeds = 8, nightly = 200)
  void afterAFailedWriteOrFlushNothingMoreIsAcknowledged(Random random) throws IOException {
    var disks = SimulatedStoreFiles.formatted(64);
    var store = disks.open(Runnable::run);
    var workload = new RandomStoreWorkload(store, ExtentStoreModel.EMPTY, random);
    var kind = random.nextBoolean() ? DiskFault.Operation.WRITE : DiskFault.Operation.FLUSH;
    disks.inject(DiskFault.atNth(kind, random.nextInt(1, 40)));

    assertThatThrownBy(() -> workload.steps(10_000))
        .isInstanceOf(StorageException.Unavailable.class);

    assertThatThrownBy(store::flush).hasMessageContaining("injected error");
    store.close();
    requirePossible(disks.crash(random), workload);
    // The process is started again, and what it has served then must outlast a power cut.
    cutAtEveryFlush(disks, workload, random);
    var served = requirePossible(disks, workload);
    assertThat(ExtentStoreModel.of(disks.crash(random).open())).isEqualTo(served);
  }

  @SeededTest(seeds = 4)
  void aCopyKeepsItsContentWhenItsOriginIsOverwrittenLater(Random random) throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    var store = disks.open();
    store.create(1, 0, HEADER);
    store.write(1, 0, filled(BLOCK, 1));
    store.create(2, 1, HEADER);
    store.close();
    store = disks.open();
    store.write(2, 0, filled(4096, 2));
    store.flush();
    store.write(1, 4096, filled(4096, 3));
    store.flush();

    var found = disks.crash(random).open();

    assertThat(holds(found, 2, 4096, BLOCK - 4096, 1)).isTrue();
    assertThat(holds(found, 1, 4096, 4096, 3)).isTrue();
  }

  @SeededTest(seeds = 8)
  void aCopyHasWhatItsOriginGotInTheSameBatch(Random random) throws IOException {
    var disks = SimulatedStoreFiles.formatted(8, 16);
    var store = disks.open();
    store.create(1, 0, HEADER);
    store.write(1, 0, filled(BLOCK, 1));
    store.flush();
    store.write(1, 0, filled(4096, 2));
    store.create(2, 1, HEADER);
    store.write(2, 4096, filled(4096, 3));
    store.flush();

    assertThat(holds(disks.crash(random).open(), 2, 0, 4096, 2)).isTrue();
  }

  @Test
  void aFreedBlockIsNotPunchedWhileAReplayWouldCopyFromIt() throws IOException {
    var disks = SimulatedStoreFiles.formatted(8, 4);
    var store = disks.open();
    store.create(1, 0, HEADER);
    store.write(1, 0, filled(BLOCK, 1));
    for (int i = 0; i < 40; i++) { // half of the log, so that a checkpoint is begun
      store.write(1, BLOCK, filled(BLOCK - 4096, 1));
      store.flush();
    }
    store.create(2, 1, HEADER);
    store.write(2, 0, filled(4096, 2));
    store.delete(1);
    store.flush();

    disks.runBackground();

    assertThat(disks.get(ExtentStoreFileType.LOG).readLabel().position()).isGreaterThan(4096);
    assertThat(holds(disks.copy().open(), 2, 4096, BLOCK - 4096, 1)).isTrue();
  }

  @Test
  void twoTornEntriesDoNotFormAValidOne() throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    try (var store = disks.open()) {
      store.create(1, 0, HEADER);
      store.write(1, 0, filled(BLOCK, 1));
    }
    for (int page = 0; page < 2; page++) {
      disks = afterTornWrite(disks, page);
    }

    assertThat(holds(disks.open(), 1, 0, BLOCK, 1)).isTrue();
  }

  /// The disks after a write whose entry has two pages, of which only one has reached the log.
  private static SimulatedStoreFiles afterTornWrite(SimulatedStoreFiles disks, long keptPage)
      throws IOException {
    var store = disks.open();
    var torn = disks.copy();
    store.write(1, 0, filled(4096, 2));
    store.flush();
    long offset =
        disks.get(ExtentStoreFileType.LOG).readLabel().position() * ExtentStoreEncoding.SECTOR
            + keptPage * ExtentStoreEncoding.PAGE;
    var page = ExtentStoreEncoding.onHeap(ExtentStoreEncoding.PAGE);
    disks.get(ExtentStoreFileType.LOG).read(offset, page);
    torn.get(ExtentStoreFileType.LOG).write(offset, page);
    return torn;
  }

  @SeededTest(seeds = 2, nightly = 50)
  void concurrentlyFlushedWritesSurvive(Random random) throws Exception {
    var disks = SimulatedStoreFiles.formatted(128, 4);
    try (var threads = Executors.newCachedThreadPool()) {
      var store = disks.open(threads);
      for (long pid = 1; pid <= 6; pid++) {
        store.create(pid, 0, HEADER);
      }
      var writers = new ArrayList<Future<?>>();
      for (long pid = 1; pid <= 6; pid++) {
        long own = pid;

        writers.add(threads.submit(() -> writeAndFlush(store, own)));
      }
      for (var writer : writers) {
        writer.get();
      }
    }

    var found = disks.crash(random).open();

    for (long pid = 1; pid <= 6; pid++) {
      assertThat(holds(found, pid, 100, BLOCK + 5000, 40)).isTrue();
      assertThat(holds(found, pid + 100, 100, BLOCK + 5000, 39)).isTrue();
    }
  }

  private static boolean writeAndFlush(ExtentStore store, long pid) throws IOException {
    store.create(pid + 100, pid, HEADER);
    for (int round = 1; round <= 40; round++) {
      if (round % 4 == 0) {
        store.delete(pid + 100);
        store.create(pid + 100, pid, HEADER);
      }
      store.write(pid, 100, filled(BLOCK + 5000, round));
      assertThat(holds(store, pid, 100, BLOCK + 5000, round)).isTrue();
      store.read(pid % 6 + 1, 0, filled(2 * BLOCK, 0)); // of an extent that is being written
      store.flush();
    }
    return true;
  }
}
