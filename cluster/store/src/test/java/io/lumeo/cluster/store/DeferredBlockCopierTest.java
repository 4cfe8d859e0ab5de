package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.ExtentStoreEncoding.PAGE;
import static io.lumeo.cluster.store.SimulatedStoreFiles.BLOCK;
import static io.lumeo.cluster.store.TestDataPatterns.filled;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DeferredBlockCopierTest {
  private static final int BLOCKS = 32;
  private static final long MAX_PENDING = DeferredBlockCopier.MAX_PENDING_BYTES / BLOCK;
  private static final int BLOCK_PAGES = BLOCK / PAGE;

  private final CrashingDisk disk =
      new CrashingDisk(ExtentStoreFileType.DATA.contentOffset + (MAX_PENDING + 2) * BLOCK);
  private final ExtentStoreFile data = new ExtentStoreFile(ExtentStoreFileType.DATA, "data", disk);

  private final List<Runnable> background = new ArrayList<>();
  private final DeferredBlockCopier copier =
      new DeferredBlockCopier(data, BLOCK, background::add, new ExtentStoreHealth("data"));

  /// Only the newest block is written, because an origin must not change.
  @SeededTest(seeds = 4, nightly = 100)
  void deferredCopiesReadLikeImmediateOnes(Random random) throws IOException {
    var model = filled(BLOCKS * BLOCK, 0);
    model.asSlice(0, BLOCK).copyFrom(randomPages(BLOCK_PAGES, random));
    data.write(0, model);

    for (long block = 1; block < BLOCKS; block++) {
      long origin = random.nextLong(block);
      copier.add(block, origin);
      MemorySegment.copy(model, origin * BLOCK, model, block * BLOCK, BLOCK);
      for (int writes = random.nextInt(4); writes > 0; writes--) {
        int first = random.nextInt(BLOCK_PAGES);
        long offset = block * BLOCK + (long) first * PAGE;
        var pages = randomPages(1 + random.nextInt(BLOCK_PAGES - first), random);
        copier.exclude(offset, pages.byteSize());
        data.write(offset, pages);
        model.asSlice(offset).copyFrom(pages);
      }
      long offset = random.nextLong((block + 1) * BLOCK_PAGES) * PAGE;
      var found = filled(BLOCK - offset % BLOCK, 0);
      copier.read(offset, found);
      assertThat(found.mismatch(model.asSlice(offset, found.byteSize()))).isNegative();
    }
    copier.completeAll();

    assertThat(inFile(0, BLOCKS * BLOCK)).isEqualTo(model.toArray(JAVA_BYTE));
  }

  @Test
  void aBacklogIsCopiedInTheBackgroundAndBeyondItsLimitByTheWriter() throws IOException {
    data.write(0, filled(BLOCK, 1));

    for (long block = 1; block <= MAX_PENDING + 1; block++) {
      copier.add(block, 0);
    }

    assertThat(inFile(MAX_PENDING * BLOCK, BLOCK)).containsOnly(0);
    assertThat(inFile((MAX_PENDING + 1) * BLOCK, BLOCK)).containsOnly(1);
    assertThat(background).hasSize(1);
    background.getFirst().run();
    assertThat(inFile(MAX_PENDING * BLOCK, BLOCK)).containsOnly(1);
  }

  private byte[] inFile(long offset, int lengthBytes) throws IOException {
    var bytes = new byte[lengthBytes];
    data.read(offset, MemorySegment.ofArray(bytes));
    return bytes;
  }

  private static MemorySegment randomPages(int count, Random random) {
    var bytes = new byte[count * PAGE];
    random.nextBytes(bytes);
    return MemorySegment.ofArray(bytes);
  }
}
