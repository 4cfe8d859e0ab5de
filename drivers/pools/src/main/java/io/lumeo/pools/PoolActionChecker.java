package io.lumeo.pools;

import io.lumeo.pools.PoolAction.Clone;
import io.lumeo.pools.PoolAction.Configure;
import io.lumeo.pools.PoolAction.CreateVolume;
import io.lumeo.pools.PoolAction.Delete;
import io.lumeo.pools.PoolAction.ExtendData;
import io.lumeo.pools.PoolAction.ExtendMetadata;
import io.lumeo.pools.PoolAction.Freeze;
import io.lumeo.pools.PoolAction.Message;
import io.lumeo.pools.PoolAction.Quota;
import io.lumeo.pools.PoolAction.Relabel;
import io.lumeo.pools.PoolAction.Resize;
import io.lumeo.pools.PoolAction.RollBack;
import io.lumeo.pools.PoolAction.Snapshots;
import io.lumeo.pools.PoolAction.Trim;
import io.lumeo.pools.PoolAction.UndoCreate;
import io.lumeo.thin.volume.ThinVolume;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.stream.Stream;

/// Checks the preconditions and postconditions of a [PoolAction] against the pool state.
final class PoolActionChecker {
  private PoolActionChecker() {}

  /// Whether the action has taken effect. False for actions with no observable effect.
  static boolean isDone(PoolAction action, PoolState now) {
    return switch (action) {
      case CreateVolume a -> now.findCreatedBy(a.name(), a.plan()).isPresent();
      case Snapshots a ->
          a.snapshots().stream()
              .anyMatch(one -> now.findCreatedBy(one.name(), a.plan()).isPresent());
      case Clone a -> now.findCreatedBy(a.name(), a.plan()).isPresent();
      case UndoCreate a -> now.findCreatedBy(a.name(), a.plan()).isEmpty();
      case Delete a -> now.volume(a.uuid()).isEmpty();
      case Resize a -> now.has(a.uuid(), volume -> volume.sizeBytes() == a.sizeBytes());
      case Quota a -> now.has(a.uuid(), volume -> Objects.equals(volume.quotaBytes(), a.bytes()));
      case Freeze a -> now.has(a.uuid(), ThinVolume::isSnapshot);
      case Relabel a ->
          now.has(
              a.uuid(),
              volume -> volume.name().equals(a.newName()) && volume.tags().equals(a.newTags()));
      case RollBack a ->
          Stream.of(a.uuid(), a.snapshotUuid())
              .allMatch(uuid -> now.has(uuid, volume -> now.snapshotTime(volume) > a.since()));
      case ExtendData a -> now.pool().status().dataTotalBytes() >= a.sizeBytes();
      case ExtendMetadata a -> now.pool().status().metadataTotalBytes() >= a.sizeBytes();
      case Configure a -> PoolProperties.isInEffect(a.properties(), now.pool());
      case Trim _,
          Message _,
          PoolAction.ClearErrors _,
          PoolAction.SetHolders _,
          PoolAction.ResolveDamage _ ->
          false;
    };
  }

  /// Returns the reason why an action can no longer run, if any. Used only in multi-step plans; a
  /// single step is replanned right before it runs.
  static Optional<String> blockingReason(PoolAction action, PoolState now) {
    return switch (action) {
      case Snapshots a ->
          a.snapshots().stream()
              .flatMap(one ->
                  nameConflict(now, one.name())
                      .or(() -> missingOrRenamed(now, one.originUuid(), one.origin()))
                      .stream())
              .findFirst();
      case Delete a ->
          missingOrRenamed(now, a.uuid(), a.name()).or(() -> tagsChanged(now, a.uuid(), a.tags()));
      case Relabel a ->
          missingOrRenamed(now, a.uuid(), a.name()).or(() -> tagsChanged(now, a.uuid(), a.tags()));
      case Quota a -> missingOrRenamed(now, a.uuid(), a.name());
      case Freeze a -> missingOrRenamed(now, a.uuid(), a.name());
      case RollBack a ->
          missingOrRenamed(now, a.uuid(), a.name())
              .or(() -> missingOrRenamed(now, a.snapshotUuid(), a.snapshot()));
      case CreateVolume _,
          Clone _,
          UndoCreate _,
          Resize _,
          Trim _,
          ExtendData _,
          ExtendMetadata _,
          Configure _,
          Message _,
          PoolAction.ClearErrors _,
          PoolAction.SetHolders _,
          PoolAction.ResolveDamage _ ->
          throw new AssertionError(action + " cannot be part of a multi-step plan");
    };
  }

  private static Optional<String> nameConflict(PoolState now, String name) {
    return now.findByName(name).map(_ -> "volume '%s' already exists".formatted(name));
  }

  /// A rename indicates that a user still needs the volume.
  private static Optional<String> missingOrRenamed(PoolState now, String uuid, String name) {
    var found = now.volume(uuid);
    if (found.isEmpty()) {
      return Optional.of("'%s' no longer exists".formatted(name));
    }
    return found
        .filter(volume -> !volume.name().equals(name))
        .map(volume -> "'%s' was renamed to '%s'".formatted(name, volume.name()));
  }

  private static Optional<String> tagsChanged(PoolState now, String uuid, SortedSet<String> tags) {
    return now.volume(uuid)
        .filter(volume -> !tags.equals(volume.tags()))
        .map(volume -> "the tags of '%s' have changed".formatted(volume.name()));
  }
}
