package io.lumeo.cluster.store;

import io.lumeo.block.Invariant;
import io.lumeo.thin.BlockInitializingDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;

/// Write-ahead logging for the files of a store: the writes between two calls of [#seal] survive a
/// crash atomically.
///
/// Live data is overwritten in place only after it is logged; until then the new bytes are read
/// from memory. Only writes to unreferenced data blocks bypass the log.
///
/// **Threads.** Reads and writes may be concurrent, but no write may overlap [#seal]. One thread at
/// a time seals, commits and checkpoints.
final class ExtentStoreJournal {
  /// Copying this much triggers a checkpoint, which bounds the replay time.
  private static final long CHECKPOINT_COPIED_BYTES = 256L << 20;

  /// Freeing this much triggers a checkpoint, which returns the space to the file system.
  private static final long CHECKPOINT_FREED_BYTES = 16L << 20;

  /// The batch that accepts writes and the batch being committed.
  private record ActiveBatches(JournalBatch open, JournalBatch sealed) {
    void overlay(ExtentStoreFileType part, long offset, MemorySegment target) {
      sealed.overlay(part, offset, target);
      open.overlay(part, offset, target);
    }
  }

  private static final JournalBatch NONE = new JournalBatch(0);

  private final ExtentStoreFileSet files;
  private final ExtentStoreFileLabel label;
  private final int blockBytes;
  private final WriteAheadLog log;
  private final RecentBlockTracker recent;
  private final Checkpointer checkpointer;
  private final BackgroundFlusher writeBehind;
  private final WritebackThrottle writeback;
  private final RedoRecordBuffer records = new RedoRecordBuffer();
  private final AtomicLong freedBytes = new AtomicLong();
  private volatile ActiveBatches batches = new ActiveBatches(new JournalBatch(1), NONE);
  private long committedBatch;
  private long copiedBytes;

  /// Creates a journal on files for which [WalReplayer] has returned `label`.
  ExtentStoreJournal(
      ExtentStoreFileSet files,
      ExtentStoreFileLabel label,
      Executor background,
      ExtentStoreHealth health,
      LongSupplier clock) {
    this.files = files;
    this.label = label;
    this.blockBytes = label.geometry().blockBytes();
    this.log = new WriteAheadLog(files.get(ExtentStoreFileType.LOG), label);
    this.recent = new RecentBlockTracker(files.get(ExtentStoreFileType.DATA), blockBytes);
    this.writeback = new WritebackThrottle(files, background, health, clock);
    this.writeBehind =
        new BackgroundFlusher(
            () -> writeback.measure(file(ExtentStoreFileType.DATA)::flush), background, health);
    this.checkpointer = new Checkpointer(files, label, recent, writeback, background, health);
  }

  ExtentStoreFile file(ExtentStoreFileType part) {
    return files.get(part);
  }

  WritebackThrottle writeback() {
    return writeback;
  }

  void read(ExtentStoreFileType part, long offset, MemorySegment target) throws IOException {
    var now = batches; // read first: older batches are already in the file
    files.get(part).read(offset, target);
    now.overlay(part, offset, target);
  }

  /// Like [#read] of the data file, but from the medium.
  void readDataUncached(long offset, MemorySegment target) throws IOException {
    var now = batches;
    file(ExtentStoreFileType.DATA).readUncached(offset, target);
    now.overlay(ExtentStoreFileType.DATA, offset, target);
  }

  /// Like [#read], but returns false instead of waiting for the disk.
  boolean tryRead(ExtentStoreFileType part, long offset, MemorySegment target) throws IOException {
    var now = batches;
    if (!files.get(part).tryRead(offset, target)) {
      return false;
    }
    now.overlay(part, offset, target);
    return true;
  }

  /// The range must be allocated in the file system, because the write cannot be rejected later.
  void write(ExtentStoreFileType part, long offset, MemorySegment source) throws IOException {
    batches.open().write(part, offset, source, this::read);
    writeback.onDirtied(part, offset, source.byteSize());
  }

  /// Writes whole pages of one data block. A large write to a block that is new in this batch
  /// bypasses the log, so streams bypass it even if their requests are smaller than a block.
  void writeData(long offset, MemorySegment pages) throws IOException {
    if (pages.byteSize() >= blockBytes / 4
        && batches.open().mayBypass(offset / blockBytes, offset, pages.byteSize())) {
      writeInPlace(offset, pages);
      recordBypass(pages.byteSize());
    } else {
      write(ExtentStoreFileType.DATA, offset, pages);
    }
  }

  private void writeInPlace(long offset, MemorySegment pages) throws IOException {
    checkUnreferenced(offset, pages.byteSize());
    file(ExtentStoreFileType.DATA).write(offset, pages);
    writeback.onDirtied(ExtentStoreFileType.DATA, offset, pages.byteSize());
  }

  /// Guards every change of the data file that is not in the log.
  private void checkUnreferenced(long offset, long lengthBytes) {
    long block = offset / blockBytes;
    long batch = batches.open().number;
    Invariant.check(
        offset % blockBytes + lengthBytes <= blockBytes
            && recent.isReassignedIn(block, batch)
            && !recent.isOrigin(block),
        "only a block that is new in the open batch bypasses the log",
        offset,
        lengthBytes,
        batch);
  }

  private void recordBypass(long lengthBytes) {
    batches.open().markBypassed();
    writeBehind.onWritten(lengthBytes);
  }

  /// Fills a free data block, bypassing the log if that is safe.
  void fillBlock(long block, MemorySegment content) throws IOException {
    if (fillInPlace(block, content)) {
      recordBypass(blockBytes);
    }
  }

  /// Fills adjacent free data blocks that [can be filled in place][#canFillInPlace], with one
  /// write. A single block goes to the page cache, which may merge it with later ones.
  void fillBlocks(long firstBlock, MemorySegment content) throws IOException {
    var open = batches.open();
    long endBlock = firstBlock + content.byteSize() / blockBytes;
    for (long block = firstBlock; block < endBlock; block++) {
      Invariant.check(
          recent.markAllocated(block, open.number),
          "no replay touches a block that is filled",
          block);
      checkUnreferenced(block * blockBytes, blockBytes);
    }
    var data = file(ExtentStoreFileType.DATA);
    long offset = firstBlock * blockBytes;
    if (content.byteSize() > blockBytes && data.tryWriteUncached(offset, content)) {
      open.markBypassed();
    } else {
      data.write(offset, content);
      writeback.onDirtied(ExtentStoreFileType.DATA, offset, content.byteSize());
      recordBypass(content.byteSize());
    }
    LongStream.range(firstBlock, endBlock).forEach(open::markFilledInPlace);
  }

  /// Like [#fillBlock] for the `content` of block `origin`. Logs only a copy record.
  void copyBlock(long block, long origin, MemorySegment content) throws IOException {
    if (fillInPlace(block, content)) {
      batches.open().addCopy(new JournalBatch.BlockCopy(block, origin));
    }
  }

  /// As [#fillBlock], with zeroes.
  void zeroBlock(long block) throws IOException {
    var open = batches.open();
    if (recent.markAllocated(block, open.number)) {
      checkUnreferenced(block * blockBytes, blockBytes);
      file(ExtentStoreFileType.DATA).zero(block * blockBytes, blockBytes);
      open.markFilledInPlace(block);
      open.addCopy(new JournalBatch.BlockCopy(block, BlockInitializingDevice.ZEROES));
    } else {
      fillThroughLog(block, ExtentStoreEncoding.ZEROES.asSlice(0, blockBytes));
    }
  }

  /// False if it had to go through the log.
  private boolean fillInPlace(long block, MemorySegment content) throws IOException {
    if (recent.markAllocated(block, batches.open().number)) {
      writeInPlace(block * blockBytes, content);
      batches.open().markFilledInPlace(block);
      return true;
    }
    fillThroughLog(block, content);
    return false;
  }

  private void fillThroughLog(long block, MemorySegment content) throws IOException {
    file(ExtentStoreFileType.DATA).allocate(block * blockBytes, blockBytes);
    write(ExtentStoreFileType.DATA, block * blockBytes, content);
  }

  /// Records that the open batch frees the data blocks from `begin` to `end`, exclusive.
  void freeBlocks(long begin, long end) {
    Invariant.check(
        0 <= begin
            && begin <= end
            && end * blockBytes <= file(ExtentStoreFileType.DATA).sizeBytes(),
        "freed blocks are in the data file",
        begin,
        end);
    recent.free(begin, end, batches.open().number);
    freedBytes.addAndGet((end - begin) * blockBytes);
  }

  /// Whether filling this free data block would bypass the log.
  boolean canFillInPlace(long block) {
    return !recent.isReassigned(block);
  }

  /// Whether the open batch has allocated or freed a data block.
  boolean isReassignedInOpenBatch(long block) {
    return recent.isReassignedIn(block, batches.open().number);
  }

  /// Whether the open batch holds every page of a data block.
  boolean isFullyBuffered(long block) {
    return batches.open().holdsAll(block * blockBytes, blockBytes);
  }

  /// Reads a data block that [#isFullyBuffered].
  void readBuffered(long block, MemorySegment target) {
    Invariant.check(isFullyBuffered(block), "the open batch has every page of the block", block);
    batches.open().overlay(ExtentStoreFileType.DATA, block * blockBytes, target);
  }

  /// Records that a new block has replaced a data block, whose buffered pages need not be logged.
  void onRelocated(long block) {
    var open = batches.open();
    open.addRelocated(blockBytes);
    // The block may be the origin of a copy in this batch, whose replay would lack those pages.
    open.markBypassed();
    // A commit of the pool may have freed it just now, and the pages may be its next owner's.
    recent.unlessReassignedIn(block, open.number, () -> open.drop(block * blockBytes, blockBytes));
  }

  /// Whether the open batch, including the additional bytes, should be committed before it grows
  /// further. Relocated blocks count because their old copies hold space until then.
  boolean isBatchFull(long additionalBytes) {
    long logBytes = (long) label.logSectors() * ExtentStoreEncoding.SECTOR;
    var open = batches.open();
    return open.bufferedBytes() + additionalBytes > logBytes / 16
        || open.relocatedBytes() >= logBytes / 2;
  }

  /// Ends the open batch, which is to be committed next.
  void seal() {
    var open = batches.open();
    Invariant.check(
        committedBatch == open.number - 1,
        "a batch is dropped only after its commit",
        committedBatch,
        open.number);
    batches = new ActiveBatches(new JournalBatch(open.number + 1), open);
  }

  /// Makes the sealed batch durable, and applies it.
  void commit() throws IOException {
    var batch = batches.sealed();
    if (!batch.isEmpty()) {
      long position = log.end();
      append(batch);
      Invariant.check(
          log.end() - position == WriteAheadLog.sectorsFor(records.entry().byteSize()),
          "an entry is logged before it is written in place",
          position,
          log.end());
      RedoRecordBuffer.writeBack(records.entry(), files);
      // Recording the log's end in another file detects a truncated log without an extra flush.
      file(ExtentStoreFileType.EXTENTS).writeLabel(label.withPosition(log.end()));
    }
    batches = new ActiveBatches(batches.open(), NONE);
    committedBatch = batch.number;
    if (isCheckpointDue()) {
      copiedBytes = 0;
      freedBytes.set(0);
      checkpointer.begin(committed());
    }
  }

  private void append(JournalBatch batch) throws IOException {
    // A copy record is replayed by reading its origin, which must not have changed since.
    var changed = batch.changedBlocks(blockBytes);
    if (recent.hasOriginAmong(changed)) {
      checkpointer.runNow(committed());
    }
    var copies = batch.copies();
    if (batch.hasBypassed() || copies.stream().anyMatch(copy -> changed.contains(copy.origin()))) {
      writeBehind.flush();
      copies = List.of();
    }
    records.clear();
    for (var copy : copies) {
      records.addCopy(copy, blockBytes);
      if (copy.origin() != BlockInitializingDevice.ZEROES) {
        recent.markOrigin(copy.origin(), batch.number);
        copiedBytes += blockBytes;
      }
    }
    batch.addWritesTo(records);
    ensureLogSpace(WriteAheadLog.sectorsFor(records.entry().byteSize()));
    log.append(records.entry());
  }

  private void ensureLogSpace(long sectors) throws IOException {
    if (!hasLogSpace(sectors)) {
      checkpointer.finish();
    }
    if (!hasLogSpace(sectors)) {
      checkpointer.runNow(committed());
    }
    Invariant.check(
        hasLogSpace(sectors),
        "an entry overwrites none that a replay needs",
        sectors,
        label.logSectors());
  }

  private boolean hasLogSpace(long sectors) {
    return log.end() + sectors - checkpointer.position() <= label.logSectors();
  }

  private boolean isCheckpointDue() {
    return log.end() - checkpointer.requestedPosition() > label.logSectors() / 2
        || copiedBytes >= CHECKPOINT_COPIED_BYTES
        || freedBytes.get() >= CHECKPOINT_FREED_BYTES;
  }

  /// Whether a [#checkpoint] would return space to the file system.
  boolean holdsFreedSpace() {
    return recent.hasUnpunched();
  }

  /// Empties the log and releases the space that committed batches have freed.
  void checkpoint() throws IOException {
    checkpointer.runNow(committed());
    recent.punch();
  }

  private Checkpointer.CheckpointPosition committed() {
    return new Checkpointer.CheckpointPosition(committedBatch, log.end());
  }
}
