package io.lumeo.cluster.store;

import io.lumeo.thin.ProvisioningDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/// Write-ahead logging for the files of a store: what is written between two calls of [#seal]
/// survives a crash as a whole or not at all.
///
/// Bytes that are in use change in their place only after the log has them; until then they are
/// read from memory. Only a data block that nothing refers to is written past the log.
///
/// **Threads.** Many may read and write. Nobody writes during [#seal]. One at a time seals, commits
/// and takes checkpoints.
final class Journal {
  /// A checkpoint begins after so much was copied, which bounds the time of a replay.
  private static final long CHECKPOINT_COPIED_BYTES = 256L << 20;

  /// And after so much was freed, which the file system gets back then.
  private static final long CHECKPOINT_FREED_BYTES = 16L << 20;

  /// The batch that takes writes, and the one that is on its way to the log.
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

  /// On files that [Replay] has left with `label`.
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
    var now = batches; // first: what is in neither of these is in the file already
    files.get(part).read(offset, target);
    now.sealed().overlay(part, offset, target);
    now.open().overlay(part, offset, target);
  }

  /// The range must have its space in the file system: there is no refusing it later.
  void write(Part part, long offset, MemorySegment source) throws IOException {
    batches.open().write(part, offset, source, this::read);
  }

  /// Writes whole pages of one data block. A large piece of a block that is new in this batch goes
  /// past the log: so does a stream whose requests are smaller than a block.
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

  /// Gives a free data block its content: past the log where that is safe.
  void fillBlock(long block, MemorySegment content) throws IOException {
    if (fillInPlace(block, content)) {
      noteBypass(blockBytes);
    }
  }

  /// As [#fillBlock], where `content` is what block `origin` holds. Logs only that.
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

  /// Notes that the data blocks from `begin` to before `end` are free from the open batch on.
  void freeBlocks(long begin, long end) {
    recent.free(begin, end, batches.open().number);
    freedBytes.addAndGet((end - begin) * blockBytes);
  }

  /// Whether the open batch, with so much more, should be committed before it grows further.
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
      // A witness in another file, which costs no flush: a log that loses its end is found out.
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

  /// Whether a [#checkpoint] would give the file system space back.
  boolean holdsFreedSpace() {
    return recent.hasUnpunched();
  }

  /// Empties the log, and gives back the space of what committed batches have freed.
  void checkpoint() throws IOException {
    checkpoints.take(committed());
    recent.punch();
  }

  private Checkpoints.Mark committed() {
    return new Checkpoints.Mark(committedBatch, log.end());
  }
}
