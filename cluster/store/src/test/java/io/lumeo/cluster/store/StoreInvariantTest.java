package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.ExtentStoreFileType.DATA;
import static io.lumeo.cluster.store.ExtentStoreFileType.EXTENTS;
import static io.lumeo.cluster.store.SimulatedStoreFiles.BLOCK;
import static io.lumeo.cluster.store.SimulatedStoreFiles.GEOMETRY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Each test makes the mistake that an invariant guards against, and compares the files.
class StoreInvariantTest {
  private static final int BLOCKS = 8;
  private static final long PID = 7;

  private SimulatedStoreFiles files;

  @BeforeEach
  void format() throws IOException {
    files = SimulatedStoreFiles.formatted(BLOCKS);
  }

  @Test
  void deletionOfAnotherExtentsDeviceStopsTheStore() throws IOException {
    var store = files.open();
    store.create(PID, 0, new byte[1]);
    store.write(PID, 0, block(1));
    store.checkpoint();
    long pidInFirstRow = files.usedSectors(EXTENTS).getLast() + Long.BYTES;
    files.flip(EXTENTS, pidInFirstRow, 0);
    var before = contents();

    assertThatThrownBy(() -> store.delete(PID))
        .hasMessageContaining("invariant violated: a deleted device belongs to its extent");
    for (var later :
        List.<ThrowingCallable>of(
            () -> store.write(PID, 0, block(2)),
            () -> store.zero(PID, 0, BLOCK, true),
            store::flush,
            store::checkpoint)) {
      assertThatThrownBy(later).isInstanceOf(StorageException.Unavailable.class);
    }
    store.close();
    files.runBackground();
    assertThat(contents()).isEqualTo(before);

    files.flip(EXTENTS, pidInFirstRow, 0);
    var read = block(0);
    files.open().read(PID, 0, read);
    assertThat(read.mismatch(block(1))).isEqualTo(-1);
  }

  @Test
  void originOfALoggedCopyIsNotWrittenInPlace() throws IOException {
    var journal = journal();
    files.disk(DATA).write(0, block(1));
    journal.copyBlock(1, 0, block(1));
    journal.write(DATA, BLOCK, block(3).asSlice(0, 4096));
    journal.seal();
    journal.commit();

    assertRefused(() -> journal.fillBlock(0, block(2)), "only a block that is new");
  }

  @Test
  void writeInPlaceStaysInItsBlock() throws IOException {
    var journal = journal();
    var twoBlocks = MemorySegment.ofArray(new byte[2 * BLOCK]).fill((byte) 1);

    assertRefused(() -> journal.fillBlock(0, twoBlocks), "only a block that is new");
  }

  @Test
  void rangeBeyondTheDataFileIsNotFreed() throws IOException {
    var journal = journal();

    assertRefused(() -> journal.freeBlocks(0, BLOCKS + 1), "freed blocks are in the data file");
    assertThat(journal.holdsFreedSpace()).isFalse();
  }

  @Test
  void blockThatAReplayReadsIsNotPunched() throws IOException {
    files.disk(DATA).write(0, block(1));
    var recent = new RecentBlockTracker(files.get(DATA), BLOCK);
    recent.free(0, 1, 1);
    recent.markOrigin(0, 2);
    recent.expireUpTo(1);

    assertRefused(recent::punch, "no replay reads a block that is punched");
  }

  @Test
  void uncommittedBatchIsNotDropped() throws IOException {
    var journal = journal();
    journal.write(DATA, 0, block(1));
    journal.seal();

    assertRefused(journal::seal, "a batch is dropped only after its commit");
  }

  private void assertRefused(ThrowingCallable mistake, String rule) throws IOException {
    var before = contents();
    assertThatThrownBy(mistake).hasMessageContaining("invariant violated: " + rule);
    assertThat(contents()).isEqualTo(before);
  }

  private ExtentStoreJournal journal() throws IOException {
    var label = WalReplayer.run(files, GEOMETRY);
    return new ExtentStoreJournal(
        files, label, Runnable::run, new ExtentStoreHealth("store"), () -> 0);
  }

  private List<ByteBuffer> contents() throws IOException {
    var contents = new ArrayList<ByteBuffer>();
    for (var type : ExtentStoreFileType.values()) {
      var bytes = new byte[Math.toIntExact(files.disk(type).sizeBytes())];
      files.disk(type).read(0, MemorySegment.ofArray(bytes));
      contents.add(ByteBuffer.wrap(bytes));
    }
    return contents;
  }

  private static MemorySegment block(int value) {
    return MemorySegment.ofArray(new byte[BLOCK]).fill((byte) value);
  }
}
