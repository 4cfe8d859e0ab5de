package io.lumeo.thin.metadata;

import io.lumeo.block.BlockDevice;
import io.lumeo.thin.ThinDevice.PendingShrink;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.Nullable;

/// The in-memory state of a thin device that is open or was modified by the running transaction.
/// Idle devices have none.
///
/// Invariants: everything except [#openCount] and the settings changes only under the pool's
/// metadata lock. [#root] and the unshared nodes below it change only while [#tree] is also
/// write-locked. A node that another device can reach is never modified in place, so readers of
/// this device's tree need to validate against this lock only.
public final class ThinDeviceState {
  public final ThinDeviceId id;
  public final StampedLock tree = new StampedLock();
  final long transactionId;
  public final int creationTime;

  public long root;
  public volatile long mappedBlocks;
  public volatile int snapshotTime;

  /// The snapshot time to store, if that is later; see [PoolMetadata#guard].
  int guardTime;

  /// Whether the running transaction has modified this device. If so, its path in the top-level
  /// tree is unshared, and its entry there is stale.
  public boolean changed;

  /// Whether the reference counts show what it shares with the metadata snapshot. They do once its
  /// path in the top-level tree has been unshared.
  volatile boolean hasCurrentCounts;

  /// The position in the pool's mapping log after the last change of its mappings.
  public volatile long logPosition;

  /// The number of the first flush of the pool's data that covers all its completed writes.
  public final AtomicLong coveringDataFlush = new AtomicLong();

  /// Set when an aborted transaction has undone changes of its mappings.
  public volatile boolean isReverted;

  /// The number of open handles. Guarded by the metadata lock.
  public int openCount;

  /// Whether an incremental deletion is running. Guarded by the metadata lock.
  public boolean deleting;

  /// The number of blocks reserved for holes of this device. Guarded by the metadata lock.
  public long reservedBlocks;

  public volatile long sizeBytes;

  /// The shrink in progress, if any. A concurrent change of the size or content clears it. Set with
  /// all stripe locks held.
  public volatile @Nullable PendingShrink shrink;

  public volatile long quotaBlocks = Long.MAX_VALUE;
  public volatile @Nullable BlockDevice externalOrigin;

  /// Set when the device is gone after an aborted transaction: its creation was never committed.
  public volatile boolean lost;

  public ThinDeviceState(ThinDeviceDetails details, long root) {
    this.id = details.id();
    this.transactionId = details.transactionId();
    this.creationTime = details.creationTime();
    this.root = root;
    this.mappedBlocks = details.mappedBlocks();
    this.snapshotTime = details.snapshotTime();
  }

  /// Starts a shrink. The caller holds all stripe locks. It inherits the range that a superseded
  /// shrink has not yet freed.
  public PendingShrink shrink(long newSizeBytes) {
    var previous = shrink;
    var started = new PendingShrink(previous == null ? sizeBytes : previous.fromBytes);
    sizeBytes = newSizeBytes;
    shrink = started;
    return started;
  }

  /// Sets the size, superseding any shrink in progress.
  public void resize(long newSizeBytes) {
    sizeBytes = newSizeBytes;
    shrink = null;
  }

  /// The device properties that belong with its content but are not in the pool's metadata.
  public record Settings(long sizeBytes, @Nullable BlockDevice externalOrigin) {}

  /// Replaces the settings and returns the old ones. The caller holds the metadata lock.
  public Settings swapSettings(Settings settings) {
    var before = new Settings(sizeBytes, externalOrigin);
    resize(settings.sizeBytes());
    externalOrigin = settings.externalOrigin();
    return before;
  }

  public ThinDeviceDetails details() {
    return new ThinDeviceDetails(id, mappedBlocks, transactionId, creationTime, snapshotTime);
  }

  /// The details as a commit stores them.
  public ThinDeviceDetails storedDetails() {
    return new ThinDeviceDetails(
        id, mappedBlocks, transactionId, creationTime, Math.max(snapshotTime, guardTime));
  }

  /// Adjusts the mapped block count. The caller holds the metadata lock, so there is no concurrent
  /// update.
  public void addMapped(long blocks) {
    long before = mappedBlocks;
    mappedBlocks = before + blocks;
  }

  /// Points the device at another tree. The caller holds the metadata lock.
  public void setRoot(long newRoot) {
    long stamp = tree.writeLock();
    try {
      root = newRoot;
    } finally {
      tree.unlockWrite(stamp);
    }
  }

  /// Reverts to the state of the last commit.
  public void reset(ThinDeviceState committed) {
    if (root != committed.root) {
      isReverted = true;
    }
    setRoot(committed.root);
    mappedBlocks = committed.mappedBlocks;
    snapshotTime = committed.snapshotTime;
    changed = false;
  }
}
