package io.lumeo.storage.health;

import io.lumeo.common.text.UnitFormat;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.PropertyTable;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Converts between a [Change] and the [Remedy] that recommends it. Sizes are absolute, so a remedy
/// that is applied twice extends once.
///
/// @param system the SYSTEM of the addresses in the remedy; empty for the default system
public record ChangeRemedyConverter(Inventory inventory, String system) {
  /// The change that a remedy applies; null unless it is of kind [Remedy.Kind#CHANGE].
  ///
  /// @throws IllegalArgumentException if its action is not a change
  public static @Nullable Change toChange(Remedy remedy) {
    if (remedy.kind() != Remedy.Kind.CHANGE) {
      return null;
    }
    var uuid = remedy.argument("uuid");
    return switch (remedy.action()) {
      case EXTEND_POOL_DATA -> new Change.ExtendPoolData(uuid, number(remedy, "bytes"));
      case EXTEND_POOL_METADATA -> new Change.ExtendPoolMetadata(uuid, number(remedy, "bytes"));
      case EXTEND_SNAPSHOT_STORE -> new Change.ExtendSnapshotStore(uuid, number(remedy, "bytes"));
      case RESIZE_VOLUME ->
          remedy.argument("bytes").isEmpty()
              ? new Change.GrowFileSystem(uuid)
              : new Change.ExtendVolume(
                  uuid, number(remedy, "bytes"), Change.FileSystemResize.GROW);
      case SET_DISCARDS ->
          Change.SetProperties.of(
              uuid,
              PropertyTable.DISCARD,
              PropertyTable.DISCARD.type().parse(remedy.argument("mode")));
      case SET_AUTO_EXTEND ->
          Change.SetProperties.of(
              uuid,
              PropertyTable.AUTO_EXTEND,
              new AutoExtend.ByPercent(
                  (int) number(remedy, "threshold"),
                  (int) number(remedy, "step"),
                  AutoExtend.UNLIMITED));
      case TRASH_VOLUME, TRASH_SNAPSHOT ->
          new Change.Trash(uuid, Duration.ofSeconds(number(remedy, "seconds")));
      case TRIM_VOLUME -> new Change.Trim(uuid);
      case DELETE_VOLUME, DELETE_SNAPSHOT -> new Change.Delete(uuid);
      case PURGE_FROM_TRASH ->
          Boolean.parseBoolean(remedy.argument("expired"))
              ? new Change.Purge(uuid)
              : new Change.Delete(uuid, true);
      case ADD_DEVICE -> new Change.AddDevices(uuid, List.of(remedy.argument("device")));
      case REPAIR_LVM_POOL -> new Change.RepairPoolMetadata(uuid);
      case ACTIVATE_VOLUME, SERVE_POOL -> new Change.Activate(uuid, true);
      case MAINTAIN_LVM ->
          new Change.Maintain(
              uuid,
              Change.MaintenanceTask.valueOf(remedy.argument("task").toUpperCase(Locale.ROOT)));
      default -> throw new IllegalArgumentException(remedy.action() + " is not a change");
    };
  }

  /// @throws IllegalArgumentException if this kind of change has no remedy action
  Remedy toRemedy(Change change) {
    return switch (change) {
      case Change.ExtendPoolData(var pool, var bytes) ->
          withSize(remedyFor(RemedyAction.EXTEND_POOL_DATA, pool), bytes);
      case Change.ExtendPoolMetadata(var pool, var bytes) ->
          withSize(remedyFor(RemedyAction.EXTEND_POOL_METADATA, pool), bytes);
      case Change.ExtendSnapshotStore(var snapshot, var bytes) ->
          withSize(driverRemedy(change, snapshot), bytes);
      case Change.ExtendVolume(var volume, var bytes, var with)
          when with == Change.FileSystemResize.GROW ->
          withSize(remedyFor(RemedyAction.RESIZE_VOLUME, volume), bytes);
      case Change.GrowFileSystem(var volume) -> remedyFor(RemedyAction.RESIZE_VOLUME, volume);
      case Change.SetProperties(_, var pool, var values)
          when values.properties().equals(List.of(PropertyTable.DISCARD)) ->
          remedyFor(RemedyAction.SET_DISCARDS, pool)
              .withArgument("mode", values.format(PropertyTable.DISCARD));
      case Change.SetProperties(_, var pool, var values)
          when values.get(PropertyTable.AUTO_EXTEND) instanceof AutoExtend.ByPercent growth ->
          remedyFor(RemedyAction.SET_AUTO_EXTEND, pool)
              .withArgument("threshold", growth.thresholdPercent())
              .withArgument("step", growth.stepPercent());
      case Change.Trash(var volume, var time) ->
          remedyFor(
                  isSnapshot(volume) ? RemedyAction.TRASH_SNAPSHOT : RemedyAction.TRASH_VOLUME,
                  volume)
              .withArgument("time", UnitFormat.formatRetention(time))
              .withArgument("seconds", time.toSeconds());
      case Change.Trim(var volume) -> remedyFor(RemedyAction.TRIM_VOLUME, volume);
      case Change.Delete(var volume, _)
          when inventory.volume(volume).filter(VolumeNameResolver::isTrashed).isPresent() ->
          remedyFor(RemedyAction.PURGE_FROM_TRASH, volume);
      case Change.Delete(var volume, _) ->
          remedyFor(
              isSnapshot(volume) ? RemedyAction.DELETE_SNAPSHOT : RemedyAction.DELETE_VOLUME,
              volume);
      case Change.Purge(var volume) ->
          remedyFor(RemedyAction.PURGE_FROM_TRASH, volume).withArgument("expired", true);
      case Change.AddDevices(var pool, var devices) when devices.size() == 1 ->
          driverRemedy(change, pool).withArgument("device", devices.getFirst());
      case Change.RepairPoolMetadata(var pool) -> driverRemedy(change, pool);
      case Change.Activate(var volume, var active) when active -> driverRemedy(change, volume);
      case Change.Maintain(var target, var task) ->
          driverRemedy(change, target).withArgument("task", task.label());
      default -> throw noRemedyFor(change);
    };
  }

  private Remedy driverRemedy(Change change, String uuid) {
    var pool = inventory.pool(inventory.volume(uuid).map(Volume::pool).orElse(uuid)).orElseThrow();
    var action = pool.traits().remedies().actions().get(change.kind());
    if (action == null) {
      throw noRemedyFor(change);
    }
    return remedyFor(action, uuid);
  }

  private Remedy remedyFor(RemedyAction action, String uuid) {
    var name =
        inventory.volume(uuid).map(this::nameOf).or(() -> inventory.nameOf(uuid)).orElseThrow();
    return action
        .of()
        .withKind(Remedy.Kind.CHANGE)
        .withArgument("name", new StorageAddress(system, name))
        .withArgument("uuid", uuid);
  }

  private static Remedy withSize(Remedy remedy, long bytes) {
    return remedy.withArgument("size", UnitFormat.format(bytes)).withArgument("bytes", bytes);
  }

  private static long number(Remedy remedy, String argument) {
    return Long.parseLong(remedy.argument(argument));
  }

  private boolean isSnapshot(String uuid) {
    return inventory.volume(uuid).filter(Volume::isSnapshot).isPresent();
  }

  /// Uses the former name of a trashed volume, unless that is ambiguous in the trash.
  private String nameOf(Volume volume) {
    var name = inventory.distinctNameOf(volume);
    var former = VolumeTags.trashedNameIn(volume.tags());
    if (former.isEmpty()) {
      return name;
    }
    long sameNameCount =
        inventory.volumes().stream()
            .filter(VolumeNameResolver::isTrashed)
            .filter(other ->
                other.name().equals(former.get())
                    || VolumeTags.trashedNameIn(other.tags()).equals(former))
            .count();
    return sameNameCount == 1 ? name.substring(0, name.lastIndexOf('/') + 1) + former.get() : name;
  }

  private static IllegalArgumentException noRemedyFor(Change change) {
    return new IllegalArgumentException("no remedy action for " + change.kind());
  }
}
