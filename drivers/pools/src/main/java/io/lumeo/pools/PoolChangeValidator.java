package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.naming.SnapshotAliasMapper;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.volume.ThinVolume;

/// Validates a pool change before it starts.
final class PoolChangeValidator {

  private PoolChangeValidator() {}

  static void requirePool(PoolState state, String uuid) throws NotFound {
    if (!state.pool().uuid().equals(uuid)) {
      throw new NotFound(Message.of("pool %s does not exist", HumanFormat.sanitize(uuid)));
    }
  }

  static ThinVolume requireVolume(PoolState state, String uuid) throws NotFound {
    return state
        .volume(uuid)
        .orElseThrow(() ->
            new NotFound(
                Message.of("volume %s does not exist in the pool", HumanFormat.sanitize(uuid))));
  }

  static void requireWritable(PoolSummary pool) throws Refused {
    if (!pool.isWritable()) {
      throw new StorageException.ReadOnly(
          pool.health().reason(), pool.health().remedies().toArray(Remedy[]::new));
    }
  }

  /// A volume created in a full pool could not be written, and a snapshot would block writes to its
  /// origin.
  static void requireFreeSpace(PoolSummary pool) throws OutOfSpace {
    var mode = pool.status().mode();
    if (mode == PoolMode.OUT_OF_DATA_SPACE || mode == PoolMode.OUT_OF_METADATA_SPACE) {
      throw new OutOfSpace(
          pool.health().reason(),
          pool.status().dataBlockBytes(),
          pool.health().remedies().toArray(Remedy[]::new));
    }
  }

  static void requireSnapshotTicks(PoolSummary pool, int ticks) throws Refused {
    if (pool.status().snapshotTicksLeft() < ticks) {
      throw new Refused(
          Message.of(
              "the pool has reached its lifetime snapshot limit (the pool's snapshot clock is"
                  + " exhausted); copy its volumes to a new pool to take more snapshots"));
    }
  }

  /// A check of arguments by the engine.
  @FunctionalInterface
  interface ArgumentCheck {
    void run() throws StorageException;
  }

  static void validate(ArgumentCheck check) throws InvalidArgument {
    try {
      check.run();
    } catch (StorageException e) {
      throw new InvalidArgument(e.reason(), e.problem().remedies().toArray(Remedy[]::new));
    }
  }

  static void requireNotInUse(PoolState state, ThinVolume volume) throws Busy {
    var clients = state.clients(volume);
    if (!clients.isEmpty()) {
      throw new Busy(
          Message.of(
              "'%s' is in use by %s; disconnect or unmount, then plan again",
              volume.name(), String.join(", ", clients)));
    }
  }

  /// A snapshot of the volume or of a relative. Any other would replace the content, not revert it.
  static void requireSnapshotOf(PoolState state, ThinVolume snapshot, ThinVolume volume)
      throws Refused {
    // A restored backup is a snapshot of its volume, even if they share no block.
    boolean isRelated =
        state.uuid(volume).equals(state.origin(snapshot))
            || VolumeLineage.of(state, volume).mayShareAncestor(VolumeLineage.of(state, snapshot));
    if (!snapshot.isSnapshot() || !isRelated) {
      throw new Refused(
          Message.of(
              "'%s' is not a snapshot of '%s'; clone it instead",
              SnapshotAliasMapper.nameOf(snapshot.name(), snapshot.tags()), volume.name()));
    }
  }

  static void requireGrowth(Message subject, long nowBytes, long wantedBytes) throws Refused {
    if (wantedBytes < nowBytes) {
      throw new InvalidArgument(
          Message.of(
              "cannot shrink %s from %s to %s: data beyond the new size would be lost",
              subject, HumanFormat.bytes(nowBytes), HumanFormat.bytes(wantedBytes)));
    }
  }
}
