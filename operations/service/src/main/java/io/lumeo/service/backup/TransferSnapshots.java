package io.lumeo.service.backup;

import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PoolLockManager;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The snapshots that a backup, copy or diff takes when it is given a volume. Only the last is
/// needed, as the base of the next transfer. One that a user has renamed, held, cloned, opened or
/// made writable stays.
///
/// @param source if it is a snapshot, nothing is taken or deleted
/// @param destination the ID of the repository or pool
record TransferSnapshots(
    ServiceContext context,
    ResolvedSnapshot source,
    String destination,
    SnapshotCopier.ChangeApplier applier) {
  private static final DateTimeFormatter UTC =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  static Change.CreateSnapshot creation(ResolvedSnapshot source, String destination, Instant now)
      throws StorageException {
    var volume = source.snapshot();
    var pool = source.inventory().pool(volume.pool()).orElseThrow();
    if (!pool.isThin()) {
      throw new StorageException.Unsupported(
          "%s is not a thin volume, so its changed blocks are not tracked; move it to a thin pool, or copy its files"
              .formatted(source.name()));
    }
    var name =
        new SnapshotCopyTarget(source.host(), source.inventory(), pool)
            .freeName(volume.name() + "-" + UTC.format(now));
    return new Change.CreateSnapshot(
        volume.uuid(),
        name,
        null,
        false,
        true,
        new TreeSet<>(List.of(VolumeTags.takenFor(destination, name))));
  }

  /// Excludes other transfers of the volume to this destination.
  PoolLockManager.@Nullable HeldLock lock(Path state) throws StorageException {
    return source.snapshot().isSnapshot()
        ? null
        : new PoolLockManager(state)
            .tryAcquire(
                "transfer-" + Sha256.hex(source.snapshot().uuid() + destination).substring(0, 16),
                source.name())
            .orElseThrow(() ->
                new StorageException.Busy(
                    "the same operation on %s is still running; wait until it has finished"
                        .formatted(source.name())));
  }

  /// Returns the snapshot to transfer, and adds its creation to the results.
  ResolvedSnapshot take(List<OperationResult> results) throws StorageException {
    if (source.snapshot().isSnapshot()) {
      return source;
    }
    var change = creation(source, destination, context.now());
    var system = source.host().system();
    applier.applyOrThrow(system, change).warnings().forEach(context::warn);
    var names =
        new VolumeNameResolver(system.inventory(), source.names().system(), source.system());
    var taken = names.snapshot(change.volume() + "@" + change.name());
    var found =
        new ResolvedSnapshot(
            source.host(), source.configuration(), names, taken, context.displayName(names, taken));
    results.add(source.done("took snapshot " + found.name()));
    return found;
  }

  /// Deletes those of earlier transfers that are not needed. The trash would keep their space.
  void delete(Predicate<Volume> isUnneeded) throws StorageException {
    if (source.snapshot().isSnapshot()) {
      return;
    }
    var inventory = source.host().system().basicInventory();
    var origins =
        inventory.volumes().stream()
            .map(Volume::origin)
            .flatMap(Stream::ofNullable)
            .collect(Collectors.toSet());
    for (var snapshot : inventory.snapshotsOf(source.snapshot().uuid())) {
      if (snapshot.tags().contains(VolumeTags.takenFor(destination, snapshot.name()))
          && snapshot.readOnly()
          && !snapshot.open()
          && !VolumeTags.isHeld(snapshot.tags())
          && !origins.contains(snapshot.uuid())
          && isUnneeded.test(snapshot)) {
        try {
          applier.applyOrThrow(source.host().system(), new Change.Delete(snapshot.uuid()));
        } catch (StorageException failure) {
          context.warn(
              "snapshot %s of an earlier transfer was not deleted: %s"
                  .formatted(snapshot.name(), failure.getMessage()));
        }
      }
    }
  }
}
