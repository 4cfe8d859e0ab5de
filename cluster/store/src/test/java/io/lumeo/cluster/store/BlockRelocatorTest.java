package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.TestDataPatterns.HEADER;
import static io.lumeo.cluster.store.TestDataPatterns.filled;
import static io.lumeo.cluster.store.TestDataPatterns.holds;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Overwrites an extent that has the cluster's block size, and counts the bytes that reach the
/// store's files. [StoreCrashTest] checks the content after power cuts.
class BlockRelocatorTest {
  private static final int BLOCK = 256 << 10;
  private static final int MEBIBYTE = 1 << 20;
  private static final int EXTENT = 16 * MEBIBYTE;
  private static final ExtentGeometry GEOMETRY = new ExtentGeometry(BLOCK, EXTENT / BLOCK);

  /// An extent, and the spare space that relocation needs.
  private static final int AMPLE = 4 * EXTENT;

  @ParameterizedTest
  @CsvSource({"64, 0", "128, 0", "256, 0", "1024, 0", "64, 512", "256, 4096", "1024, 32256"})
  void aStreamOverExistingDataIsWrittenOnce(int requestKibibytes, int start) throws IOException {
    var files = withFullExtent(AMPLE, 128);
    var store = files.open(Runnable::run);
    var written = countWrittenBytes(files);

    long streamed = stream(store, start, requestKibibytes << 10, false);
    store.checkpoint();

    assertThat(written.get() / (double) streamed).isBetween(1.0, 1.1);
    assertThat(holds(files.crash(new Random(1)).open(), 1, start, streamed, 2)).isTrue();
    assertThat(store.usedBytes()).isEqualTo(EXTENT);
    assertThat(files.dataFootprintBytes()).isEqualTo(EXTENT);
  }

  /// Each flush also logs metadata, and the parts of blocks that it finds.
  @ParameterizedTest
  @CsvSource({"1024, 0, 1.1", "256, 0, 1.4", "1024, 4096, 1.4", "64, 0, 2.3"})
  void aFlushAfterEachRequestCostsMore(int requestKibibytes, int start, double maxAmplification)
      throws IOException {
    var files = withFullExtent(AMPLE, 128);
    var store = files.open(Runnable::run);
    var written = countWrittenBytes(files);

    long streamed = stream(store, start, requestKibibytes << 10, true);

    assertThat(written.get() / (double) streamed).isLessThan(maxAmplification);
    assertThat(holds(files.crash(new Random(1)).open(), 1, start, streamed, 2)).isTrue();
  }

  /// A hole, a shared block and an unshared one.
  @ParameterizedTest
  @CsvSource({"0, false", "1, false", "1, true"})
  void eachRequestOfAStreamIsOneWriteToTheDisk(long parent, boolean overwritten)
      throws IOException {
    var files = withFullExtent(AMPLE, 128);
    var store = files.open(Runnable::run);
    var request = Payload.copyOf(filled(MEBIBYTE, 2)).segment();
    store.create(2, parent, HEADER);
    if (overwritten) {
      store.write(2, 0, filled(4 * MEBIBYTE, 3));
    }
    store.flush();
    var lengths = new ArrayList<Long>();
    files
        .disk(ExtentStoreFileType.DATA)
        .inject((operation, _, length) -> {
          if (operation == DiskFault.Operation.WRITE) {
            lengths.add(length);
          }
        });

    for (int at = 0; at < 4 * MEBIBYTE; at += MEBIBYTE) {
      store.write(2, at, request);
    }

    assertThat(lengths).hasSize(4).containsOnly((long) MEBIBYTE);
    store.flush();
    var reopened = files.crash(new Random(1)).open();
    assertThat(holds(reopened, 2, 0, 4 * MEBIBYTE, 2)).isTrue();
    assertThat(holds(reopened, 1, 0, EXTENT, 1)).isTrue();
  }

  @Test
  void theBlocksThatAStreamHasJustFreedAreSkipped() throws IOException {
    var files = withFullExtent(AMPLE, 128);
    try (var store = files.open(Runnable::run)) {
      store.zero(1, 0, MEBIBYTE, true); // where the allocator starts again
    }
    var store = files.open(Runnable::run);
    var written = countWrittenBytes(files);

    long streamed = stream(store, MEBIBYTE, MEBIBYTE, true);

    assertThat(written.get() / (double) streamed).isLessThan(1.1);
  }

  @Test
  void aStreamDoesNotReadTheDataThatItReplaces() throws IOException {
    var files = withFullExtent(AMPLE, 128);
    var store = files.open(Runnable::run);
    files.disk(ExtentStoreFileType.DATA).inject(DiskFault.always(DiskFault.Operation.READ));

    assertThat(stream(store, 0, BLOCK / 4, false)).isEqualTo(EXTENT);
  }

  @Test
  void replacedBlocksAreReturnedWithoutAFlush() throws IOException {
    var files = withFullExtent(16 * EXTENT, 16);
    var store = files.open(Runnable::run);

    for (int pass = 0; pass < 5; pass++) {
      stream(store, 0, MEBIBYTE, false);
      // What starts a checkpoint, and what fills a batch.
      assertThat(files.dataFootprintBytes() - EXTENT).isLessThanOrEqualTo((16 + 8) * MEBIBYTE);
    }
  }

  @Test
  void aNearlyFullStoreOverwritesInPlace() throws IOException {
    assertOverwritesInPlace(withFullExtent(2 * EXTENT, 16));
  }

  @Test
  void aNearlyFullFileSystemOverwritesInPlace() throws IOException {
    var files = withFullExtent(AMPLE, 16);
    files.setUsableBytes(EXTENT);

    assertOverwritesInPlace(files);
  }

  @Test
  void aFileSystemThatRefusesNewBlocksOverwritesInPlace() throws IOException {
    var files = withFullExtent(AMPLE, 16);
    files
        .disk(ExtentStoreFileType.DATA)
        .inject((operation, offset, _) -> {
          if (operation == DiskFault.Operation.WRITE
              && offset >= ExtentStoreFileType.DATA.contentOffset + EXTENT) {
            throw new StorageException.OutOfSpace("disk quota exceeded");
          }
        });

    assertOverwritesInPlace(files);
  }

  private static void assertOverwritesInPlace(SimulatedStoreFiles files) throws IOException {
    var store = files.open(Runnable::run);

    store.write(1, 0, filled(MEBIBYTE, 2));
    for (int at = MEBIBYTE; at < 2 * MEBIBYTE; at += BLOCK / 4) {
      store.write(1, at, filled(BLOCK / 4, 2));
    }
    store.flush();

    assertThat(files.dataFootprintBytes()).isEqualTo(EXTENT);
    assertThat(holds(files.crash(new Random(1)).open(), 1, 0, 2 * MEBIBYTE, 2)).isTrue();
  }

  @Test
  void relocationKeepsTheSharingOfOtherBlocks() throws IOException {
    var store = withFullExtent(AMPLE, 16).open();
    store.create(2, 1, HEADER);

    for (int value = 2; value <= 3; value++) { // first shared, then exclusive
      store.write(2, BLOCK, filled(BLOCK, value));
      store.flush();
    }

    assertThat(store.unsharedBlocks(2, 1).stream()).containsExactly(1);
    assertThat(store.usedBytes()).isEqualTo(EXTENT + BLOCK);
    assertThat(holds(store, 1, 0, 3 * BLOCK, 1)).isTrue();
    assertThat(holds(store, 2, BLOCK, BLOCK, 3)).isTrue();
  }

  @SeededTest(seeds = 4, nightly = 100)
  void noBlockIsLeaked(Random random) throws IOException {
    var files = SimulatedStoreFiles.formatted(32, 8);
    var store = files.open(Runnable::run);
    var workload = new RandomStoreWorkload(store, ExtentStoreModel.EMPTY, random);

    for (int round = 0; round < 10; round++) {
      workload.steps(30);
      assertThat(ExtentStoreModel.of(store)).isEqualTo(workload.now());
      store.checkpoint();
      assertThat(files.dataFootprintBytes()).isLessThanOrEqualTo(store.usedBytes());
    }
    for (long pid : store.headers().keySet()) {
      store.delete(pid);
    }

    assertThat(store.usedBytes()).isZero();
    assertThat(workload.refusals()).isZero();
  }

  /// The files of a closed store, whose extent 1 is filled with ones.
  private static SimulatedStoreFiles withFullExtent(long capacityBytes, long logMebibytes)
      throws IOException {
    var files =
        SimulatedStoreFiles.formatted(
            new ExtentStoreFormat(capacityBytes, GEOMETRY, logMebibytes * MEBIBYTE));
    try (var store = files.open(Runnable::run)) {
      store.create(1, 0, HEADER);
      store.write(1, 0, filled(EXTENT, 1));
    }
    return files;
  }

  /// Excludes the zeroes that prepare the first lap of the log, page by page.
  private static AtomicLong countWrittenBytes(SimulatedStoreFiles files) {
    var written = new AtomicLong();
    DiskFault count =
        (operation, _, length) ->
            written.addAndGet(operation == DiskFault.Operation.WRITE ? length : 0);
    files.inject(count);
    files
        .disk(ExtentStoreFileType.LOG)
        .inject((operation, offset, length) ->
            count.before(operation, offset, length == ExtentStoreEncoding.PAGE ? 0 : length));
    return written;
  }

  /// Writes twos up to the end of the extent, and returns their number.
  private static long stream(ExtentStore store, int start, int requestBytes, boolean flushEach)
      throws IOException {
    var request = filled(requestBytes, 2);
    long at = start;
    for (; at + requestBytes <= EXTENT; at += requestBytes) {
      store.write(1, at, request);
      if (flushEach) {
        store.flush();
      }
    }
    return at - start;
  }
}
