package io.lumeo.thin.log;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.thin.log.MappingLogHeader.LoggedCommit;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// Keeps the mappings of uncommitted transactions in the page cache, which survives a killed
/// process. See `docs/design/mapping-log.md`.
///
/// Every change of the metadata takes the next *position*. A mapping or an unmap is stored in a
/// ring. Any other change leaves a *gap*, as does every change while the ring is full or the log is
/// stopped. A replay ends at the first gap, so later changes are safe only when that is committed.
///
/// [#append] needs the pool's metadata lock, and does no I/O. The monitor is acquired after all
/// other locks.
public final class MappingLog {
  private static final System.Logger LOG = System.getLogger(MappingLog.class.getName());

  /// Starts at 1, so that an empty slot is no record.
  private volatile long next = 1;

  private volatile long lastGap;

  /// The changes before this position are committed or in the file.
  private volatile long safe = 1;

  private volatile LoggedCommit committed = new LoggedCommit(new UUID(0, 0), 1);
  private volatile @Nullable OpenLog open;

  // Guarded by this.
  private LoggedCommit pending = committed;
  private int metadataWriters;
  private boolean isCommitting;

  /// @param ring the file's content after its header, with the records that are not written yet
  private record OpenLog(MappingLogStore store, UUID cacheId, MemorySegment ring) {}

  /// Creates a log that has not been started.
  public MappingLog() {}

  /// Starts to use an unused file. Needs the commit lock.
  public synchronized void start(MappingLogStore store, BlockDevice metadata) throws IOException {
    var cacheId =
        store
            .cacheId()
            .orElseThrow(() ->
                new StorageException.Unsupported(
                    "it needs a pool of files on ext4, XFS, Btrfs or tmpfs, and Linux 5.8"));
    var file = store.file();
    var started =
        new OpenLog(
            store, cacheId, Arena.ofAuto().allocate(file.sizeBytes() - MappingLogHeader.BYTES));
    file.write(MappingLogHeader.BYTES, started.ring); // erases old records, and allocates the file
    committed = new LoggedCommit(LoggedCommit.hash(metadata), committed.position());
    pending = committed;
    try {
      writeHeader(started);
      file.flush(); // so that a lost cache is noticed
    } catch (IOException e) {
      try (Closeable _ = () -> MappingLogHeader.markUnused(file)) {
        throw e;
      }
    }
    open = started;
  }

  /// Leaves the file unused. All changes must be committed, and no other may be made meanwhile. If
  /// the disk is full, logging continues.
  public synchronized void stop() throws IOException {
    var stopped = open;
    open = null;
    if (stopped != null) {
      try {
        MappingLogHeader.erase(stopped.store.file());
      } catch (StorageException.OutOfSpace e) {
        open = stopped;
        throw e;
      }
      stopped.store.file().flush();
    }
  }

  /// Prevents a replay, because the transaction is aborted.
  public synchronized void invalidate() {
    var stopped = open;
    open = null;
    try {
      if (stopped != null) {
        MappingLogHeader.markInvalid(stopped.store.file());
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING, "cannot invalidate the mapping log: {0}", e.getMessage());
    }
  }

  public boolean isStarted() {
    return open != null;
  }

  /// The position of the next change.
  public long position() {
    return next;
  }

  /// Whether the changes before `end` are durable.
  public boolean isCommitted(long end) {
    return end <= committed.position();
  }

  /// Adds a change, or a gap for null. Returns the position after it.
  public long append(@Nullable MappingLogRecord record) {
    var log = open;
    long position = next;
    if (record == null
        || log == null
        || (position - committed.position()) * MappingLogRecord.BYTES >= log.ring.byteSize()) {
      lastGap = position;
    } else {
      record.write(log.ring, position);
    }
    next = position + 1;
    return position + 1;
  }

  /// Whether the changes before `end` survive this process.
  public boolean isSafe(long end) {
    return safe >= end;
  }

  /// Makes the changes before `end` survive this process. Returns false if that takes a commit.
  public boolean write(long end) throws IOException {
    if (!isSafe(end)) {
      writeAll();
    }
    return isSafe(end);
  }

  private synchronized void writeAll() throws IOException {
    var log = open;
    long end = next; // read first, so that no gap before it is missed
    if (log == null || lastGap >= committed.position()) {
      return;
    }
    for (long at = safe; at < end; ) {
      long offset = MappingLogRecord.offset(log.ring, at);
      long lengthBytes =
          Math.min((end - at) * MappingLogRecord.BYTES, log.ring.byteSize() - offset);
      log.store
          .file()
          .write(MappingLogHeader.BYTES + offset, log.ring.asSlice(offset, lengthBytes));
      at += lengthBytes / MappingLogRecord.BYTES;
    }
    safe = end;
  }

  /// Announces a commit with the changes before `position`, before it writes any metadata. It may
  /// be repeated.
  public synchronized void beginCommit(MemorySegment superblock, long position) throws IOException {
    pending =
        new LoggedCommit(
            isStarted() ? LoggedCommit.hash(superblock) : committed.superblock(), position);
    isCommitting = true;
    writeHeader(open);
  }

  /// Drops the records of a durable commit. Only then may its freed blocks be reused.
  public synchronized void endCommit() throws IOException {
    committed = pending;
    safe = Math.max(safe, committed.position());
    isCommitting = false;
    writeHeader(open);
  }

  /// Announces a write, so that a replay does not take it for that of another program.
  public synchronized void beginMetadataWrite() throws IOException {
    metadataWriters++;
    writeHeader(open);
  }

  public synchronized void endMetadataWrite() throws IOException {
    metadataWriters--;
    writeHeader(open);
  }

  private void writeHeader(@Nullable OpenLog log) throws IOException {
    if (log != null) {
      long version =
          isCommitting || metadataWriters > 0
              ? MappingLogHeader.CHANGING
              : log.store.metadataVersion();
      new MappingLogHeader(log.cacheId, version, committed, pending).write(log.store.file());
    }
  }
}
