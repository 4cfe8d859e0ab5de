package io.lumeo.thin;

import io.lumeo.block.StorageException;
import io.lumeo.thin.DataBlockAllocator.Reservation;
import io.lumeo.thin.log.MappingLogRecord;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;

/// Reads and updates a pool's metadata under its lock. An update first makes sure that the metadata
/// has space for it, and commits if that frees some. Thread-safe.
final class MetadataUpdater {
  private final PoolState state;
  private final FreeSpaceManager space;
  private final CommitCoordinator commits;
  private final ChecksumCoordinator checksums;
  private final StripedBlockLocks stripes;

  MetadataUpdater(
      PoolState state,
      FreeSpaceManager space,
      CommitCoordinator commits,
      ChecksumCoordinator checksums,
      StripedBlockLocks stripes) {
    this.state = state;
    this.space = space;
    this.commits = commits;
    this.checksums = checksums;
    this.stripes = stripes;
  }

  /// An update that runs under the metadata lock.
  @FunctionalInterface
  interface MetadataUpdate {
    void apply(PoolMetadata metadata) throws IOException;
  }

  /// A query that runs under the metadata lock.
  @FunctionalInterface
  interface MetadataQuery<T> {
    T execute(PoolMetadata metadata) throws IOException;
  }

  /// The worst-case metadata blocks that an update needs, including its commit.
  @FunctionalInterface
  interface SpaceEstimate {
    long blocks(PoolMetadata metadata) throws IOException;
  }

  /// The worst-case metadata blocks for one step of a divisible update.
  @FunctionalInterface
  interface StepSpaceEstimate {
    long blocks(PoolMetadata metadata, long virtualBlocks);
  }

  /// An operation that returns false, with no effect, if a commit may free the metadata space that
  /// it needs.
  @FunctionalInterface
  interface Attempt {
    boolean tryOnce(int commitsLeft) throws IOException;
  }

  <T> T underMetadataLock(MetadataQuery<T> query) throws IOException {
    state.lock();
    try {
      state.requireReadable();
      return query.execute(state.metadata());
    } finally {
      state.unlock();
    }
  }

  /// Maps a hole to the reserved block, whose content has been written. Returns false, with no
  /// effect, if metadata space ran out in the meantime; the caller then proceeds as if the
  /// reservation had failed.
  boolean provision(long virtualBlock, Reservation reservation) throws IOException {
    return map(
        virtualBlock,
        reservation,
        now -> now.provision(reservation.device(), virtualBlock, reservation.dataBlock()));
  }

  /// Like [#provision], but replaces the mapping of a shared block.
  boolean unshare(long virtualBlock, Reservation reservation, long sharedBlock) throws IOException {
    return map(
        virtualBlock,
        reservation,
        now ->
            now.unshare(reservation.device(), virtualBlock, reservation.dataBlock(), sharedBlock));
  }

  private boolean map(long virtualBlock, Reservation reservation, MetadataUpdate change)
      throws IOException {
    state.lock();
    try {
      state.requireReadable();
      requireNotLost(reservation.device());
      var metadata = state.metadata();
      if (reservation.owner() != metadata || state.mode() == PoolMode.READ_ONLY) {
        throw state.readOnlyError();
      }
      if (!metadata.canAllocate(metadata.blocksForUpdate())) {
        return false;
      }
      space.checkLowWater(); // the blocks of a batch were all free when they were reserved
      var device = reservation.device();
      applyLogged(
          device,
          new MappingLogRecord.MapBlock(device.id, virtualBlock, reservation.dataBlock()),
          change);
      if (reservation.additional()) {
        reservation.device().reservedBlocks--;
      }
      return true;
    } finally {
      state.unlock();
    }
  }

  /// Unmaps as many blocks of `[begin, end)` as the free metadata space allows in one step, and
  /// returns the block at which it stopped. The caller holds the write locks of all their stripes.
  ///
  /// This also works in out-of-metadata-space mode while the metadata reserve lasts, because
  /// unmapping frees metadata.
  long unmap(ThinDeviceState device, long begin, long end) throws IOException {
    return unmap(device, begin, end, PoolMetadata::blocksToDiscard);
  }

  long unmap(ThinDeviceState device, long begin, long end, StepSpaceEstimate estimate)
      throws IOException {
    commits.throttleDirtyMetadata();
    for (int commitsLeft = FreeSpaceManager.MAX_COMMIT_ATTEMPTS; ; commitsLeft--) {
      long stop = tryUnmap(device, begin, end, estimate, commitsLeft);
      if (stop > begin) {
        return stop;
      }
      commits.makeDurable();
    }
  }

  /// Returns `begin`, with no effect, if a commit may free the missing metadata space.
  private long tryUnmap(
      ThinDeviceState device, long begin, long end, StepSpaceEstimate estimate, int commitsLeft)
      throws IOException {
    state.lock();
    try {
      state.requireWritable();
      requireNotLost(device);
      long step = stepSize(end - begin, estimate);
      if (!hasMetadataSpace(now -> estimate.blocks(now, step), commitsLeft)) {
        return begin;
      }
      applyLogged(
          device,
          new MappingLogRecord.UnmapBlocks(device.id, begin, begin + step),
          now -> now.unmap(device, begin, begin + step));
      if (state.mode() == PoolMode.OUT_OF_DATA_SPACE
          || state.mode() == PoolMode.OUT_OF_METADATA_SPACE) {
        commits.scheduleEarly();
      }
      return begin + step;
    } finally {
      state.unlock();
    }
  }

  /// Halves the requested block count until it fits in the free metadata space; at least one.
  private long stepSize(long requested, StepSpaceEstimate estimate) {
    var metadata = state.metadata();
    long step = requested;
    while (step > 1 && !metadata.canAllocate(estimate.blocks(metadata, step))) {
      step /= 2;
    }
    return step;
  }

  static void requireNotLost(ThinDeviceState device) throws StorageException {
    if (device.lost) {
      throw new StorageException.Unavailable(
          "thin device %s was lost when the pool rolled back to its last commit; close it"
              .formatted(device.id));
    }
  }

  void change(MetadataUpdate change) throws IOException {
    change(this::pauseNothing, PoolMetadata::blocksForUpdate, change);
  }

  /// Applies an update that is not part of a write, with some I/O paused. As in the kernel, a pool
  /// that is out of metadata space, read-only or failed rejects it.
  void change(
      Supplier<StripedBlockLocks.WriteGuard> pause, SpaceEstimate estimate, MetadataUpdate change)
      throws IOException {
    space.extendMetadataIfLow();
    state.requireChangeable();
    commits.throttleDirtyMetadata();
    try (var _ = pause.get()) {
      retryWithCommits(commitsLeft -> tryChange(estimate, change, commitsLeft));
    } finally {
      state.events.deliver();
    }
  }

  StripedBlockLocks.WriteGuard pauseNothing() {
    return stripes.lockDevices(List.of());
  }

  /// Like [#change], for an update after which the devices share blocks. Their checksums become
  /// durable with it.
  void share(
      Supplier<StripedBlockLocks.WriteGuard> pause, SpaceEstimate estimate, MetadataUpdate change)
      throws IOException {
    state.requireChangeable();
    checksums.settle(); // most of the work, so that other flushes do not wait for it in the commit
    change(
        pause,
        estimate,
        now -> {
          change.apply(now);
          commits.onSharing();
        });
  }

  void changeUnpaused(MetadataUpdate change) throws IOException {
    retryWithCommits(commitsLeft -> {
      state.lock();
      try {
        state.requireWritable();
        if (!hasMetadataSpace(PoolMetadata::blocksForUpdate, commitsLeft)) {
          return false;
        }
        apply(change);
        return true;
      } finally {
        state.unlock();
      }
    });
  }

  void retryWithCommits(Attempt attempt) throws IOException {
    for (int commitsLeft = FreeSpaceManager.MAX_COMMIT_ATTEMPTS;
        !attempt.tryOnce(commitsLeft);
        commitsLeft--) {
      commits.makeDurable();
    }
  }

  /// Returns false, with no effect, if a commit may free the missing metadata space.
  private boolean tryChange(SpaceEstimate estimate, MetadataUpdate change, int commitsLeft)
      throws IOException {
    state.lock();
    try {
      state.requireChangeable();
      if (!hasMetadataSpace(estimate, commitsLeft)) {
        return false;
      }
      apply(change);
      return true;
    } finally {
      state.unlock();
    }
  }

  /// Returns true if enough metadata space is free, and false if a commit may free it. Requires the
  /// metadata lock.
  ///
  /// @param commitsLeft the remaining commit attempts; other threads may consume the freed space
  /// @throws StorageException.OutOfSpace if a commit cannot help
  boolean hasMetadataSpace(SpaceEstimate estimate, int commitsLeft) throws IOException {
    var metadata = state.metadata();
    if (metadata.canAllocate(estimate.blocks(metadata))) {
      return true;
    }
    if (commitsLeft > 0 && metadata.hasUnreleasedBlocks()) {
      return false;
    }
    requireMetadataSpace(estimate);
    return true;
  }

  private void requireMetadataSpace(SpaceEstimate estimate) throws IOException {
    var metadata = state.metadata();
    if (!metadata.canAllocate(estimate.blocks(metadata))) {
      space.checkLowWater();
      if (metadata.isFull()) {
        state.setMode(PoolMode.OUT_OF_METADATA_SPACE, "no metadata block is free");
      }
      throw FreeSpaceManager.outOfMetadataSpace();
    }
  }

  /// Applies an update that only a commit can preserve.
  void apply(MetadataUpdate change) throws IOException {
    update(change);
    commits.requireForFlushes(state.log.append(null));
  }

  /// The record comes first: another request may rely on the update as soon as it is visible.
  private void applyLogged(ThinDeviceState device, MappingLogRecord record, MetadataUpdate change)
      throws IOException {
    update(now -> {
      device.logPosition = state.log.append(record);
      change.apply(now);
    });
  }

  private void update(MetadataUpdate change) throws IOException {
    if (state.isBroken()) {
      throw state.readOnlyError();
    }
    state.runOrAbort(() -> {
      change.apply(state.metadata());
      return null;
    });
    commits.schedule();
  }
}
