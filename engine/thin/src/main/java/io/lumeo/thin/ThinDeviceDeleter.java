package io.lumeo.thin;

import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;

/// Deletes thin devices, in steps if the metadata is too full for one update. Thread-safe.
final class ThinDeviceDeleter {
  private final PoolState state;
  private final CommitCoordinator commits;
  private final MetadataUpdater updates;

  ThinDeviceDeleter(PoolState state, CommitCoordinator commits, MetadataUpdater updates) {
    this.state = state;
    this.commits = commits;
    this.updates = updates;
  }

  /// See [ThinPool#delete].
  void delete(ThinDeviceId id) throws IOException {
    try {
      commits.throttleDirtyMetadata();
      if (!tryDelete(id)) {
        commits.makeDurable();
        if (!tryDelete(id)) {
          deleteIncrementally(id, PoolProgressMonitor.NONE);
        }
      }
    } finally {
      state.events.deliver();
    }
  }

  /// Returns false, with no effect, if there is not enough metadata space.
  private boolean tryDelete(ThinDeviceId id) throws IOException {
    state.lock();
    try {
      state.requireWritable();
      var metadata = state.metadata();
      metadata.requireClosed(id);
      if (!metadata.canAllocate(metadata.blocksToDelete(id))) {
        return false;
      }
      updates.apply(now -> now.delete(id));
      return true;
    } finally {
      state.unlock();
    }
  }

  /// See [ThinPool#deleteIncrementally].
  boolean deleteIncrementally(ThinDeviceId id, PoolProgressMonitor progress) throws IOException {
    var device = updates.underMetadataLock(now -> now.beginDeletion(id));
    try {
      if (!unmapExclusive(device, progress)) {
        return false;
      }
      commits.makeDurable();
      while (!tryDelete(device)) {
        unmapFirstBatch(device);
        commits.makeDurable();
      }
      return true;
    } finally {
      endDeletion(device);
      state.events.deliver();
    }
  }

  /// Unmaps the device's unshared leaves, which leaves little work for the deletion. Returns false
  /// if canceled.
  private boolean unmapExclusive(ThinDeviceState device, PoolProgressMonitor progress)
      throws IOException {
    long end = updates.underMetadataLock(now -> now.highestMapped(device)) + 1;
    for (long at = 0; ; ) {
      if (!progress.update(Math.min(at, end), end)) {
        return false;
      }
      long from = at;
      var own =
          updates.underMetadataLock(
              now -> now.exclusiveBlocks(device, from, ThinDevice.UNMAP_STEP_BLOCKS));
      if (own.isEmpty()) {
        progress.update(end, end);
        return true;
      }
      for (at = own.begin(); at < own.end(); ) {
        at = updates.unmap(device, at, own.end(), PoolMetadata::blocksForDeletionStep);
      }
    }
  }

  /// See [ThinPool#requireDeletable].
  void requireDeletable(ThinDeviceId id) throws IOException {
    state.lock();
    try {
      state.requireWritable();
      state.metadata().requireClosed(id);
    } finally {
      state.unlock();
    }
  }

  /// Unmaps the first mapped blocks of a device that is being deleted.
  private void unmapFirstBatch(ThinDeviceState device) throws IOException {
    long first = updates.underMetadataLock(now -> now.lowestMapped(device));
    if (first < 0) {
      throw FreeSpaceManager.outOfMetadataSpace();
    }
    long end = first + ThinDevice.UNMAP_STEP_BLOCKS;
    for (long at = first; at < end; ) {
      at = updates.unmap(device, at, end, PoolMetadata::blocksForDeletionStep);
    }
  }

  private boolean tryDelete(ThinDeviceState deleting) throws IOException {
    state.lock();
    try {
      MetadataUpdater.requireNotLost(deleting);
      var metadata = state.metadata();
      if (!metadata.canAllocate(metadata.blocksToDelete(deleting.id))) {
        return false;
      }
      metadata.endDeletion(deleting);
      return tryDelete(deleting.id);
    } finally {
      state.unlock();
    }
  }

  private void endDeletion(ThinDeviceState deleting) {
    state.lock();
    try {
      state.metadata().endDeletion(deleting);
    } finally {
      state.unlock();
    }
  }
}
