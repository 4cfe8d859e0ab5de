package io.lumeo.cluster.store;

import io.lumeo.thin.ProvisioningDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/// Write-ahead logging for the files of a store: the writes between two calls of [#seal] survive a
/// crash atomically.
///
/// Live data is overwritten in place only after it is logged; until then the new bytes are read
/// from memory. Only writes to unreferenced data blocks bypass the log.
///
/// **Threads.** Reads and writes may be concurrent, but no write may overlap [#seal]. One thread at
/// a time seals, commits and checkpoints.
final class Journal {
  /// Copying this much triggers a checkpoint, which bounds the replay time.
  private static final long CHECKPOINT_COPIED_BYTES = 256L << 20;

  /// Freeing this much triggers a checkpoint, which returns the space to the file system.
  private static final long CHECKPOINT_FREED_BYTES = 16L << 20;

  /// The batch that accepts writes and the batch being committed.
  private record Batches(Batch open, Batch sealed) {}

  private static final Batch NONE = new Batch(0);

  private final StoreFiles files;
  private final Label label;
  private final int blockBytes;
  private final Log log;
  private final RecentBlocks recent;
  private final Checkpoints checkpoints;
  private final WriteBehind writeBehind;
  private final RedoRecords records = new RedoRecords();
  private final AtomicLong freedBytes = new AtomicLong();
  private volatile Batches batches = new Batches(new Batch(1), NONE);
  private long committedBatch;
  private long copiedBytes;

  /// Creates a journal on files for which [Replay] has returned `label`.
  Journal(StoreFiles files, Label label, Executor background, Health health) {
    this.files = files;
    this.label = label;
    this.blockBytes = label.geometry().blockBytes();
    this.log = new Log(files.get(Part.LOG), label);
    this.recent = new RecentBlocks(files.get(Part.DATA), blockBytes);
    this.writeBehind = new WriteBehind(files.get(Part.DATA), background, health);
    this.checkpoints = new Checkpoints(files, label, recent, background, health);
  }

  StoreFile file(Part part) {
    return files.get(part);
  }

  void read(Part part, long offset, MemorySegment target) throws IOException {
    var now = batches; // read first: older batches are already in the file
    files.get(part).read(offset, target);
    now.sealed().overlay(part, offset, target);
    now.open().overlay(part, offset, target);
  }

  /// The range must be allocated in the file system, because the write cannot be rejected later.
  void write(Part part, long offset, MemorySegment source) throws IOException {
    batches.open().write(part, offset, source, this::read);
  }

  /// Writes whole pages of one data block. A large write to a block that is new in this batch
  /// bypasses the log, so streams bypass it even if their requests are smaller than a block.
  void writeData(long offset, MemorySegment pages) throws IOException {
    if (pages.byteSize() >= blockBytes / 4
        && batches.open().mayBypass(offset / blockBytes, offset, pages.byteSize())) {
      file(Part.DATA).write(offset, pages);
      noteBypass(pages.byteSize());
    } else {
      write(Part.DATA, offset, pages);
    }
  }

  private void noteBypass(long lengthBytes) {
    batches.open().noteBypass();
    writeBehind.written(lengthBytes);
  }

  /// Fills a free data block, bypassing the log if that is safe.
  void fillBlock(long block, MemorySegment content) throws IOException {
    if (fillInPlace(block, content)) {
      noteBypass(blockBytes);
    }
  }

  /// Like [#fillBlock] for the `content` of block `origin`. Logs only a copy record.
  void copyBlock(long block, long origin, MemorySegment content) throws IOException {
    if (fillInPlace(block, content)) {
      batches.open().noteCopy(new Batch.Copy(block, origin));
    }
  }

  /// As [#fillBlock], with zeroes.
  void zeroBlock(long block) throws IOException {
    var open = batches.open();
    if (recent.take(block, open.number)) {
      file(Part.DATA).zero(block * blockBytes, blockBytes);
      open.noteFilledInPlace(block);
      open.noteCopy(new Batch.Copy(block, ProvisioningDevice.ZEROES));
    } else {
      fillThroughLog(block, Bytes.ZEROES.asSlice(0, blockBytes));
    }
  }

  /// False if it had to go through the log.
  private boolean fillInPlace(long block, MemorySegment content) throws IOException {
    if (recent.take(block, batches.open().number)) {
      file(Part.DATA).write(block * blockBytes, content);
      batches.open().noteFilledInPlace(block);
      return true;
    }
    fillThroughLog(block, content);
    return false;
  }

  private void fillThroughLog(long block, MemorySegment content) throws IOException {
    file(Part.DATA).allocate(block * blockBytes, blockBytes);
    write(Part.DATA, block * blockBytes, content);
  }

  /// Records that the open batch frees the data blocks from `begin` to `end`, exclusive.
  void freeBlocks(long begin, long end) {
    recent.free(begin, end, batches.open().number);
    freedBytes.addAndGet((end - begin) * blockBytes);
  }

  /// Whether the open batch, including the additional bytes, should be committed before it grows
  /// further.
  boolean isBatchFull(long comingBytes) {
    return batches.open().heldBytes() + comingBytes > (long) label.logSectors() * Bytes.SECTOR / 16;
  }

  /// Ends the open batch, which is to be committed next.
  void seal() {
    var open = batches.open();
    batches = new Batches(new Batch(open.number + 1), open);
  }

  /// Makes the sealed batch durable, and applies it.
  void commit() throws IOException {
    var batch = batches.sealed();
    if (!batch.isEmpty()) {
      append(batch);
      RedoRecords.writeBack(records.entry(), files);
      // Recording the log's end in another file detects a truncated log without an extra flush.
      file(Part.EXTENTS).writeLabel(label.at(log.end()));
    }
    batches = new Batches(batches.open(), NONE);
    committedBatch = batch.number;
    if (isCheckpointDue()) {
      copiedBytes = 0;
      freedBytes.set(0);
      checkpoints.begin(committed());
    }
  }

  private void append(Batch batch) throws IOException {
    // A copy record is replayed by reading its origin, which must not have changed since.
    var changed = batch.changedBlocks(blockBytes);
    if (recent.hasOriginAmong(changed)) {
      checkpoints.take(committed());
    }
    var copies = batch.copies();
    if (batch.hasBypassed() || copies.stream().anyMatch(copy -> changed.contains(copy.origin()))) {
      writeBehind.flush();
      copies = List.of();
    }
    records.clear();
    for (var copy : copies) {
      records.addCopy(copy, blockBytes);
      if (copy.origin() != ProvisioningDevice.ZEROES) {
        recent.noteOrigin(copy.origin(), batch.number);
        copiedBytes += blockBytes;
      }
    }
    batch.addWritesTo(records);
    makeRoom(Log.sectorsFor(records.entry().byteSize()));
    log.append(records.entry());
  }

  private void makeRoom(long sectors) throws IOException {
    if (!hasRoom(sectors)) {
      checkpoints.finish();
    }
    if (!hasRoom(sectors)) {
      checkpoints.take(committed());
    }
    if (!hasRoom(sectors)) {
      throw new IllegalStateException(
          "a batch of %d sectors does not fit a log of %d".formatted(sectors, label.logSectors()));
    }
  }

  private boolean hasRoom(long sectors) {
    return log.end() + sectors - checkpoints.position() <= label.logSectors();
  }

  private boolean isCheckpointDue() {
    return log.end() - checkpoints.wantedPosition() > label.logSectors() / 2
        || copiedBytes >= CHECKPOINT_COPIED_BYTES
        || freedBytes.get() >= CHECKPOINT_FREED_BYTES;
  }

  /// Whether a [#checkpoint] would return space to the file system.
  boolean holdsFreedSpace() {
    return recent.hasUnpunched();
  }

  /// Empties the log and releases the space that committed batches have freed.
  void checkpoint() throws IOException {
    checkpoints.take(committed());
    recent.punch();
  }

  private Checkpoints.Mark committed() {
    return new Checkpoints.Mark(committedBatch, log.end());
  }
}
