package io.lumeo.lvm.transfer;

import io.lumeo.commands.HostCommand;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.lvm.HostCommands;
import io.lumeo.lvm.inventory.HostState;
import io.lumeo.lvm.plan.Guards;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.storage.StorageSystemException;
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
/// @param marks holds the marker files
/// @param locks allow one reader per pool, as each would release the other's snapshot
public record MetadataSnapshots(HostCommands host, Path marks, PoolLockManager locks) {
  /// A pool stops when its metadata is full. LVM also rejects thin snapshots above this usage.
  private static final int MOST_METADATA_PERCENT = 75;

  private static final Duration AT_ONCE = Duration.ofSeconds(20);

  /// The kernel's error if none is reserved: the killed process had not reserved it yet, or had
  /// released it. A reservation survives a reboot.
  private static final String NONE_IS_HELD = "Invalid argument";

  /// A callback that reads pool metadata.
  @FunctionalInterface
  interface Reading<T> {
    /// Reads the metadata.
    ///
    /// @param device the metadata device
    T from(String device) throws StorageSystemException;
  }

  /// Whether the pool may have a leftover reservation.
  public boolean isMarked(String poolUuid) {
    return Files.exists(marks.resolve(poolUuid));
  }

  /// Releases reservations that killed processes left in active pools. One that cannot be released
  /// now stays marked.
  ///
  /// @throws StorageSystemException if the host is unreachable or a marker cannot be removed
  public void releaseLeftovers(HostState state) throws StorageSystemException {
    for (var pool : state.report().thinPools().toList()) {
      if (pool.active() && isMarked(pool.uuid())) {
        releaseIfUnlocked(pool);
      }
    }
  }

  private void releaseIfUnlocked(VolumeRow pool) throws StorageSystemException {
    try (var held = locks.tryAcquire(pool.uuid(), what(pool)).orElse(null)) {
      if (held != null) {
        release(pool.deviceName(), marks.resolve(pool.uuid()));
      }
    } catch (StorageSystemException.CommandFailed notNow) {
      // Harmless: the marker stays, so the next caller retries.
      return;
    }
  }

  private static String what(VolumeRow pool) {
    return "the metadata snapshot of " + pool.fullName();
  }

  /// Reserves the metadata snapshot while the callback runs. Under the lock, any marker is stale.
  /// Its snapshot may be filling the metadata, so it is released before the space check.
  ///
  /// @throws StorageSystemException.Refused if the pool has too little free metadata space
  <T> T during(HostState state, VolumeRow pool, Reading<T> reading) throws StorageSystemException {
    var device = pool.deviceName();
    var mark = marks.resolve(pool.uuid());
    try (var _ = locks.acquire(pool.uuid(), what(pool))) {
      if (Files.exists(mark)) {
        release(device, mark);
      }
      hasRoom(state, pool);
      create(mark);
      try {
        host.expectSuccess(message(device, "reserve_metadata_snap"));
      } catch (StorageSystemException.CommandFailed notReserved) {
        // Another program holds it, so it must not be released.
        remove(mark);
        throw notReserved;
      }
      try {
        return reading.from("/dev/mapper/" + device + "_tmeta");
      } finally {
        release(device, mark);
      }
    }
  }

  /// Whether a reservation could fill the metadata.
  static boolean isTooFull(VolumeRow pool) {
    return pool.metadataPercent().orElse(0) > MOST_METADATA_PERCENT;
  }

  private static void hasRoom(HostState state, VolumeRow pool) throws StorageSystemException.Refused {
    Guards.poolIsHealthy(state, pool);
    if (isTooFull(pool)) {
      throw new StorageSystemException.Refused(
          ("the metadata of %s is more than %d %% full and could fill up while it is read;"
              + " extend it first")
              .formatted(pool.fullName(), MOST_METADATA_PERCENT));
    }
  }

  private static HostCommand message(String device, String words) {
    return HostCommand.of("dmsetup", "message", device + "-tpool", "0", words).withTimeout(AT_ONCE);
  }

  /// Also runs on an interrupted thread, or the snapshot would leak.
  private void release(String device, Path mark) throws StorageSystemException {
    try (var _ = DeferredInterrupt.begin()) {
      var command = message(device, "release_metadata_snap");
      var released = host.run(command);
      if (!released.succeeded() && !released.stderr().contains(NONE_IS_HELD)) {
        throw host.failed(command, released);
      }
      remove(mark);
    }
  }

  private static void create(Path mark) throws StorageSystemException {
    try {
      StateFileWriter.write(mark, "");
    } catch (IOException e) {
      throw new StorageSystemException.Refused(
          "cannot read the pool metadata: cannot write %s: %s"
              .formatted(mark, e.getMessage()));
    }
  }

  private static void remove(Path mark) throws StorageSystemException {
    try {
      Files.deleteIfExists(mark);
    } catch (IOException e) {
      throw new StorageSystemException.Refused("cannot remove %s: %s".formatted(mark, e.getMessage()));
    }
  }
}
