package io.lumeo.lvm.transfer;

import io.lumeo.commands.Command;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.lvm.HostCommands;
import io.lumeo.lvm.inventory.HostState;
import io.lumeo.lvm.plan.Guards;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.plan.ChangeLocks;
import io.lumeo.storage.plan.StateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// Reserves a thin pool's metadata snapshot, which `thin_ls` and `thin_delta` read while the pool
/// runs.
///
/// A pool has only one, and it pins every metadata block that is replaced, so it is always
/// released. If the process is killed first, a marker file in `marks` lets the next one release it.
///
/// @param marks the directory of those marks
/// @param locks allow one reader per pool, as each would release the other's snapshot
public record MetadataSnapshots(HostCommands host, Path marks, ChangeLocks locks) {
  /// A pool whose metadata are full stops. LVM makes no thin snapshot beyond this either.
  private static final int MOST_METADATA_PERCENT = 75;

  private static final Duration AT_ONCE = Duration.ofSeconds(20);

  /// The kernel's error if none is reserved: the killed process had not reserved it yet, or had
  /// released it. A reservation survives a reboot.
  private static final String NONE_IS_HELD = "Invalid argument";

  /// What is read meanwhile.
  @FunctionalInterface
  interface Reading<T> {
    /// Reads them.
    ///
    /// @param device where they are
    T from(String device) throws StorageFailure;
  }

  /// Whether the pool may have a leftover reservation.
  public boolean isMarked(String poolUuid) {
    return Files.exists(marks.resolve(poolUuid));
  }

  /// Releases reservations that killed processes left in active pools. One that cannot be released
  /// now stays marked.
  public void releaseLeftovers(HostState state) throws StorageFailure {
    for (var pool : state.report().thinPools().toList()) {
      if (pool.active() && isMarked(pool.uuid())) {
        releaseIfUnlocked(pool);
      }
    }
  }

  private void releaseIfUnlocked(VolumeRow pool) throws StorageFailure {
    try (var held = locks.takeIfFree(pool.uuid(), what(pool)).orElse(null)) {
      if (held != null) {
        release(pool.deviceName(), marks.resolve(pool.uuid()));
      }
    } catch (StorageFailure.CommandFailed notNow) {
      // Harmless: the marker stays, so the next caller retries.
      return;
    }
  }

  private static String what(VolumeRow pool) {
    return "the metadata snapshot of " + pool.fullName();
  }

  /// Reserves the metadata snapshot while `reading` runs. Under the lock, any marker is stale. Its
  /// snapshot may be what fills the metadata, so it is released before the space check.
  ///
  /// @throws StorageFailure.Refused if the pool has too little room for metadata
  <T> T during(HostState state, VolumeRow pool, Reading<T> reading) throws StorageFailure {
    var device = pool.deviceName();
    var mark = marks.resolve(pool.uuid());
    try (var _ = locks.take(pool.uuid(), what(pool))) {
      if (Files.exists(mark)) {
        release(device, mark);
      }
      hasRoom(state, pool);
      create(mark);
      try {
        host.expectSuccess(message(device, "reserve_metadata_snap"));
      } catch (StorageFailure.CommandFailed notReserved) {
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

  private static void hasRoom(HostState state, VolumeRow pool) throws StorageFailure.Refused {
    Guards.poolIsHealthy(state, pool);
    if (isTooFull(pool)) {
      throw new StorageFailure.Refused(
          "the metadata of %s are more than %d %% full, and would fill while they are read; extend them first"
              .formatted(pool.fullName(), MOST_METADATA_PERCENT));
    }
  }

  private static Command message(String device, String words) {
    return Command.of("dmsetup", "message", device + "-tpool", "0", words).within(AT_ONCE);
  }

  /// Also runs on an interrupted thread, or the snapshot would leak.
  private void release(String device, Path mark) throws StorageFailure {
    try (var _ = DeferredInterrupt.begin()) {
      var command = message(device, "release_metadata_snap");
      var released = host.run(command);
      if (!released.succeeded() && !released.stderr().contains(NONE_IS_HELD)) {
        throw host.failed(command, released);
      }
      remove(mark);
    }
  }

  private static void create(Path mark) throws StorageFailure {
    try {
      StateFiles.write(mark, "");
    } catch (IOException e) {
      throw new StorageFailure.Refused(
          "the pool's metadata are not read, as %s cannot be written: %s"
              .formatted(mark, e.getMessage()));
    }
  }

  private static void remove(Path mark) throws StorageFailure {
    try {
      Files.deleteIfExists(mark);
    } catch (IOException e) {
      throw new StorageFailure.Refused("%s cannot be removed: %s".formatted(mark, e.getMessage()));
    }
  }
}
