package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.SimulatedStoreFiles.BLOCK;
import static io.lumeo.cluster.store.SimulatedStoreFiles.GEOMETRY;
import static io.lumeo.cluster.store.TestDataPatterns.filled;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Covers sequences that a store produces only if its pool commits in the middle of a batch.
class ExtentStoreJournalTest {
  /// The overwrite is logged if the origin is from an earlier batch, and bypasses the log
  /// otherwise.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCopyDoesNotGetWhatItsOriginGetsLaterInTheSameBatch(boolean originFromEarlierBatch)
      throws IOException {
    var disks = SimulatedStoreFiles.formatted(8);
    var journal = open(disks);
    journal.fillBlock(0, filled(BLOCK, 1));
    if (originFromEarlierBatch) {
      commit(journal);
    }

    journal.copyBlock(1, 0);
    journal.writeData(0, filled(BLOCK, 2));
    commit(journal);

    assertThat(block(journal, 1)).containsOnly(1);
    assertThat(block(open(disks.copy()), 1)).containsOnly(1);
  }

  private static ExtentStoreJournal open(SimulatedStoreFiles disks) throws IOException {
    return new ExtentStoreJournal(
        disks, WalReplayer.run(disks, GEOMETRY), Runnable::run, new ExtentStoreHealth("store"));
  }

  /// Adds a checksum, because a batch without a logged page is skipped.
  private static void commit(ExtentStoreJournal journal) throws IOException {
    journal.write(ExtentStoreFileType.CHECKSUMS, 0, filled(4, 1));
    journal.seal();
    journal.commit();
  }

  private static byte[] block(ExtentStoreJournal journal, long block) throws IOException {
    var bytes = new byte[BLOCK];
    journal.read(ExtentStoreFileType.DATA, block * BLOCK, MemorySegment.ofArray(bytes));
    return bytes;
  }
}
