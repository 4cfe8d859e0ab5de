package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.log.MappingLog;
import io.lumeo.thin.metadata.PoolMetadata;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The state shared by a pool's components: metadata, locks, options and mode. It also rolls back
/// to the last commit when an update or a commit fails.
///
/// **Modes** follow the kernel's:
///
/// ```
/// write ⇄ out of data space      no data block is free / blocks are free again
/// write ⇄ out of metadata space  no metadata block is free / the metadata was extended
/// any   → read only              a commit or update failed; rolled back, needs_check is set
/// any   → fail                   the last commit is unreadable
/// ```
final class PoolState {
  private static final System.Logger LOG = System.getLogger(ThinPool.class.getName());

  final BlockDevice metadataDevice;
  final BlockDevice data;
  final long dataBlockBytes;
  final PoolEventDispatcher events = new PoolEventDispatcher();
  final MappingLog log = new MappingLog();

  /// Held for the duration of a commit. Acquired before the metadata lock.
  final ReentrantLock commitLock = new ReentrantLock();

  private final ReentrantLock metadataLock = new ReentrantLock();
  private final Condition changed = metadataLock.newCondition();

  /// The number of times that waiters have been signaled.
  private long changeCount;

  private volatile PoolMetadata metadata;
  private volatile PoolOptions options;
  private volatile PoolMode mode = PoolMode.WRITE;
  private volatile boolean closed;

  /// The failure that aborted the running transaction. Set under the metadata lock, and cleared
  /// after the rollback to the last commit.
  private volatile @Nullable Exception broken;

  private volatile @Nullable Exception lastFailure;

  PoolState(
      PoolMetadata metadata, BlockDevice metadataDevice, BlockDevice data, PoolOptions options) {
    this.metadata = metadata;
    this.metadataDevice = metadataDevice;
    this.data = data;
    this.options = options;
    this.dataBlockBytes = (long) metadata.dataBlockSectors() * BlockDevice.SECTOR_BYTES;
    if (options.readOnly()) {
      mode = PoolMode.READ_ONLY;
    } else if (metadata.needsCheck()) {
      mode = PoolMode.READ_ONLY;
      LOG.log(System.Logger.Level.WARNING, "the pool is read-only until its metadata is checked");
    }
  }

  /// Returns the current metadata, which is replaced after a failure. Modify it only under the
  /// [lock][#lock].
  PoolMetadata metadata() {
    return metadata;
  }

  PoolOptions options() {
    return options;
  }

  /// Updates the options, except for the read-only flag and the cache size.
  void setOptions(PoolOptions requested) {
    options =
        requested
            .withReadOnly(options.readOnly())
            .withMetadataCacheBytes(options.metadataCacheBytes());
  }

  PoolMode mode() {
    return mode;
  }

  boolean isClosed() {
    return closed;
  }

  /// Marks the pool closed and wakes all waiters. Waits for a running commit, so the devices can be
  /// closed on return.
  void close() {
    commitLock.lock();
    lock();
    try {
      closed = true;
      signalChange();
    } finally {
      unlock();
      commitLock.unlock();
    }
  }

  // The metadata lock and its condition

  void lock() {
    metadataLock.lock();
  }

  /// Releases the lock, and rolls back to the last commit if an update under it failed midway.
  void unlock() {
    metadataLock.unlock();
    recoverIfBroken();
  }

  /// Wakes all waiters. Requires the lock.
  void signalChange() {
    changeCount++;
    changed.signalAll();
  }

  /// Returns the change counter. Requires the lock.
  long changeCount() {
    return changeCount;
  }

  /// Waits until the change counter differs from `seen`. Call without the lock.
  void awaitChange(long seen) throws InterruptedIOException {
    metadataLock.lock();
    try {
      while (changeCount == seen) {
        changed.await();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      var interrupted =
          new InterruptedIOException("interrupted while waiting for space in the pool");
      interrupted.initCause(e);
      throw interrupted;
    } finally {
      metadataLock.unlock();
    }
  }

  /// Waits until `done` returns true; it is evaluated under the lock after each change. Call
  /// without the lock.
  void awaitUntil(BooleanSupplier done) {
    metadataLock.lock();
    try {
      while (!done.getAsBoolean()) {
        changed.awaitUninterruptibly();
      }
    } finally {
      metadataLock.unlock();
    }
  }

  // Mode checks

  /// Rejects I/O if the pool is closed or has failed.
  void requireReadable() throws StorageException {
    if (closed) {
      throw new StorageException.Unavailable("the pool is closed; open it again");
    }
    if (mode == PoolMode.FAIL) {
      throw new StorageException.Unavailable(
          "the pool has failed: its metadata cannot be read",
          RemedyAction.CHECK_POOL.of().withInstruction("run '{command}'"));
    }
  }

  void requireWritable() throws StorageException {
    requireReadable();
    if (mode == PoolMode.READ_ONLY) {
      throw readOnlyError();
    }
  }

  void requireChangeable() throws StorageException {
    requireReadable();
    switch (mode) {
      case WRITE, OUT_OF_DATA_SPACE -> {}
      case OUT_OF_METADATA_SPACE ->
          throw new StorageException.Unsupported(
              "the pool is out of metadata space and allows only deletions and discards",
              RemedyAction.EXTEND_POOL_METADATA
                  .of("", "+SIZE")
                  .withInstruction("extend its metadata with '{command}'"));
      case READ_ONLY, FAIL -> throw readOnlyError();
    }
  }

  StorageException readOnlyError() {
    return options.readOnly()
        ? new StorageException.ReadOnly("the pool was opened read-only; open it for writing")
        : new StorageException.ReadOnly(
            "the pool is read-only because its metadata needs a check",
            RemedyAction.CLEAR_NEEDS_CHECK
                .of()
                .withInstruction("stop all users of the pool and run '{command}'"));
  }

  void setMode(PoolMode requested, String reason) {
    if (mode == requested || mode == PoolMode.FAIL) {
      return;
    }
    if (mode == PoolMode.READ_ONLY && requested != PoolMode.FAIL) {
      return;
    }
    events.add(new PoolEvent.ModeChanged(mode, requested, reason));
    mode = requested;
  }

  // Invariants that protect data

  /// Punches out the data blocks `[begin, end)`, which must be free. Call without the lock.
  void punch(long begin, long end) throws IOException {
    long used;
    lock();
    try {
      used = metadata.usedDataBlocks(begin, end);
    } finally {
      unlock();
    }
    if (used > 0) {
      throw violation(
          "cannot discard the data blocks %d to %d: %d of them are in use"
              .formatted(begin, end - 1, used));
    }
    data.discard(begin * dataBlockBytes, (end - begin) * dataBlockBytes);
  }

  /// Checks that a mapped block, which is about to be overwritten, is not free for others to take.
  void requireAllocated(PoolMetadata mapped, long dataBlock) throws IOException {
    if (mapped.referencesTo(dataBlock) == 0) {
      throw violation(
          "cannot overwrite data block %d: it is mapped, but free".formatted(dataBlock));
    }
  }

  /// Stops the pool, before a defect or damaged metadata destroys data.
  private StorageException violation(String message) {
    var failure =
        new StorageException.Damaged(
            message, RemedyAction.CHECK_POOL.of().withInstruction("run '{command}'"));
    if (mode != PoolMode.READ_ONLY) {
      fail(failure);
    }
    return failure;
  }

  // Failure handling

  /// An operation whose failure may leave the transaction inconsistent.
  interface MetadataOperation<T extends @Nullable Object> {
    T run() throws IOException;
  }

  /// Runs an operation under the lock. If it fails, the transaction is aborted and the pool becomes
  /// read-only. Invalid requests are exempt, because they are rejected before anything is modified.
  <T extends @Nullable Object> T runOrAbort(MetadataOperation<T> operation) throws IOException {
    try {
      return operation.run();
    } catch (StorageException.NotFound
        | StorageException.AlreadyExists
        | StorageException.InvalidArgument
        | StorageException.Busy
        | StorageException.Unsupported refused) {
      throw refused;
    } catch (IOException | RuntimeException | Error e) {
      broken = asException(e);
      setMode(PoolMode.READ_ONLY, "a metadata update failed: " + e.getMessage());
      throw e;
    }
  }

  private static Exception asException(Throwable failure) {
    return failure instanceof Exception exception ? exception : new IllegalStateException(failure);
  }

  boolean isBroken() {
    return broken != null;
  }

  /// Aborts the transaction after a failed commit.
  void fail(Throwable cause) {
    lock();
    try {
      broken = asException(cause);
      setMode(PoolMode.READ_ONLY, "a commit failed: " + cause.getMessage());
    } finally {
      unlock();
    }
  }

  void requireCommitted() throws StorageException {
    var failure = lastFailure;
    if (failure != null) {
      throw new StorageException.Unavailable(
          "the pool rolled back to its last commit and is read-only: later writes may be lost",
          failure,
          RemedyAction.CHECK_POOL.of().withInstruction("run '{command}'"));
    }
  }

  /// Recovers from a failed update or commit: discards the in-memory state, reloads the last commit
  /// and sets the needs-check flag. Waits for a running commit first, because its outcome
  /// determines which commit is the last.
  private void recoverIfBroken() {
    if (broken == null || metadataLock.isHeldByCurrentThread()) {
      return;
    }
    commitLock.lock();
    metadataLock.lock();
    try {
      if (broken == null) {
        return;
      }
      lastFailure = broken;
      log.invalidate();
      recover();
      broken = null;
      signalChange();
    } finally {
      metadataLock.unlock();
      commitLock.unlock();
    }
  }

  private void recover() {
    try {
      var committed = PoolMetadata.open(metadataDevice, options.metadataCacheBytes(), true);
      markAsNeedingCheck(committed);
      for (var state : metadata.pinned()) {
        committed.adopt(state);
      }
      metadata = committed;
    } catch (IOException | RuntimeException e) {
      setMode(PoolMode.FAIL, "the last commit cannot be read: " + e.getMessage());
    }
  }

  /// Sets the needs-check flag. Once the flag is durable, so is the reloaded commit. If it cannot
  /// be written, the commit may have been read from an unflushed cache, and the disk may hold the
  /// previous one.
  private static void markAsNeedingCheck(PoolMetadata committed) {
    try {
      committed.setNeedsCheck(true);
      var sealed = committed.seal();
      sealed.write();
      sealed.complete();
    } catch (IOException | RuntimeException e) {
      committed.markDurabilityUnknown();
      LOG.log(
          System.Logger.Level.ERROR,
          "cannot set the needs-check flag, so the pool rejects all writes: {0}",
          e.getMessage());
    }
  }
}
