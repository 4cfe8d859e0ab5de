package io.lumeo.lvm.transfer;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.plan.LvmChangeValidator;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.plan.StateFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// Reserves a thin pool's metadata snapshot, which `thin_ls` and `thin_delta` read while the pool
/// runs.
///
/// A pool has only one, and it pins every metadata block that is replaced, so it is always
/// released. If the process is killed first, a marker file lets the next process release it.
///
/// @param markerDirectory holds the marker files
/// @param locks allow one reader per pool, as each would release the other's snapshot
public record MetadataSnapshotManager(
    HostCommandRunner host, Path markerDirectory, PoolLockManager locks) {
  /// A pool stops when its metadata is full. LVM also rejects thin snapshots above this usage.
  private static final int MAX_METADATA_PERCENT = 75;

  private static final Duration MESSAGE_TIMEOUT = Duration.ofSeconds(20);

  /// The kernel's error if none is reserved: the killed process had not reserved it yet, or had
  /// released it. A reservation survives a reboot.
  private static final String NOT_RESERVED_ERROR = "Invalid argument";

  /// A callback that reads pool metadata.
  @FunctionalInterface
  interface MetadataReader<T> {
    /// Reads the metadata.
    ///
    /// @param device the metadata device
    T read(String device) throws StorageException;
  }

  /// Whether the pool may have a leftover reservation.
  public boolean isMarked(String poolUuid) {
    return Files.exists(markerDirectory.resolve(poolUuid));
  }

  /// Releases reservations that killed processes left in active pools. One that cannot be released
  /// now stays marked.
  public void releaseLeftovers(LvmHostState state) throws StorageException {
    for (var pool : state.report().thinPools().toList()) {
      if (pool.active() && isMarked(pool.uuid())) {
        releaseIfUnlocked(pool);
      }
    }
  }

  private void releaseIfUnlocked(LogicalVolumeRow pool) throws StorageException {
    try (var held = locks.tryAcquire(pool.uuid(), lockDescription(pool)).orElse(null)) {
      if (held != null) {
        release(pool.deviceName(), markerDirectory.resolve(pool.uuid()));
      }
    } catch (StorageException.CommandFailed e) {
      // Harmless: the marker stays, so the next caller retries.
      return;
    }
  }

  private static String lockDescription(LogicalVolumeRow pool) {
    return "the metadata snapshot of " + pool.fullName();
  }

  /// Reserves the metadata snapshot while the callback runs. Under the lock, any marker is stale.
  /// Its snapshot may be filling the metadata, so it is released before the space check.
  ///
  /// @throws StorageException.Refused if the pool has too little free metadata space
  <T> T withSnapshot(LvmHostState state, LogicalVolumeRow pool, MetadataReader<T> reader)
      throws StorageException {
    var device = pool.deviceName();
    var marker = markerDirectory.resolve(pool.uuid());
    try (var _ = locks.acquire(pool.uuid(), lockDescription(pool))) {
      if (Files.exists(marker)) {
        release(device, marker);
      }
      checkFreeSpace(state, pool);
      createMarker(marker);
      try {
        host.expectSuccess(message(device, "reserve_metadata_snap"));
      } catch (StorageException.CommandFailed notReserved) {
        // Another program holds it, so it must not be released.
        removeMarker(marker);
        throw notReserved;
      }
      try {
        return reader.read("/dev/mapper/" + device + "_tmeta");
      } finally {
        release(device, marker);
      }
    }
  }

  /// Whether a reservation could fill the metadata.
  static boolean isTooFull(LogicalVolumeRow pool) {
    return pool.metadataPercent().orElse(0) > MAX_METADATA_PERCENT;
  }

  static void checkFreeSpace(LvmHostState state, LogicalVolumeRow pool)
      throws StorageException.Refused {
    LvmChangeValidator.requireHealthyPool(state, pool);
    if (isTooFull(pool)) {
      throw new StorageException.Refused(
          ("the metadata of %s is more than %d %% full and could fill up while it is read;"
                  + " extend it first")
              .formatted(pool.fullName(), MAX_METADATA_PERCENT));
    }
  }

  private static HostCommand message(String device, String text) {
    return HostCommand.of("dmsetup", "message", device + "-tpool", "0", text)
        .withTimeout(MESSAGE_TIMEOUT);
  }

  /// Also runs on an interrupted thread, or the snapshot would leak.
  private void release(String device, Path marker) throws StorageException {
    try (var _ = DeferredInterrupt.begin()) {
      var command = message(device, "release_metadata_snap");
      var released = host.run(command);
      if (!released.succeeded() && !released.stderr().contains(NOT_RESERVED_ERROR)) {
        throw host.toFailure(command, released);
      }
      removeMarker(marker);
    }
  }

  private static void createMarker(Path marker) throws StorageException {
    try {
      StateFileWriter.write(marker, "");
    } catch (IOException e) {
      throw new StorageException.Refused(
          "cannot read the pool metadata: cannot write %s: %s".formatted(marker, e.getMessage()));
    }
  }

  private static void removeMarker(Path marker) throws StorageException {
    try {
      Files.deleteIfExists(marker);
    } catch (IOException e) {
      throw new StorageException.Refused("cannot remove %s: %s".formatted(marker, e.getMessage()));
    }
  }
}
