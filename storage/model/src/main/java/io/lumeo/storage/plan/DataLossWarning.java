package io.lumeo.storage.plan;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.naming.VolumeTags;
import java.util.Locale;
import java.util.Optional;

/// Describes the data that a change would destroy, to warn the user beforehand.
public final class DataLossWarning {
  private DataLossWarning() {}

  /// Describes the loss in one sentence; empty if nothing is lost.
  ///
  /// @param inventory the inventory of the affected system
  public static Optional<String> of(Change change, Inventory inventory) {
    return Optional.ofNullable(
        switch (change) {
          case Change.Trash(var volume, _) ->
              "%s will be moved to the trash and become unavailable"
                  .formatted(volume(inventory, volume));
          case Change.Purge(var volume) ->
              "%s will be permanently deleted".formatted(volume(inventory, volume));
          case Change.Delete(var volume, _) ->
              "%s will be permanently deleted".formatted(volume(inventory, volume));
          case Change.ShrinkVolume(var volume, var bytes) ->
              "the data of %s beyond %s will be lost"
                  .formatted(volume(inventory, volume), HumanFormat.bytes(bytes));
          case Change.SendPoolMessage(_, var message) ->
              message.strip().toLowerCase(Locale.ROOT).startsWith("delete")
                  ? "'%s' will permanently delete a thin device"
                      .formatted(HumanFormat.sanitize(message))
                  : null;
          case Change.RollBack(var volume, var snapshot, var keepsSnapshot, var safety) ->
              "%s will be rolled back to %s"
                      .formatted(volume(inventory, volume), volume(inventory, snapshot))
                  + (safety == null
                      ? ", and its current content will be lost"
                      : "; its current content will be kept in snapshot " + safety)
                  + (keepsSnapshot
                      ? ""
                      : "; the rollback will consume the snapshot that it restores");
          case Change.RepairPoolMetadata(var pool) ->
              "the metadata of %s will be rebuilt from its readable parts"
                  .formatted(pool(inventory, pool));
          case Change.RestoreGroupMetadata(var group, var backup) ->
              "the metadata of %s will be replaced by backup %s"
                  .formatted(pool(inventory, group), backup);
          case Change.CreateSnapshot _,
              Change.CreateSnapshots _,
              Change.SetQuota _,
              Change.SetGrants _,
              Change.SetIoLimits _,
              Change.ClearErrors _,
              Change.UpdateHolders _,
              Change.ResolveDamage _,
              Change.SetVolumeOptions _,
              Change.SetPoolOptions _,
              Change.CreateClone _,
              Change.CreateVolume _,
              Change.BeginCopy _,
              Change.SealCopy _,
              Change.CompleteCopy _,
              Change.CreateThinPool _,
              Change.ExtendVolume _,
              Change.GrowFileSystem _,
              Change.ExtendSnapshotStore _,
              Change.ExtendPoolData _,
              Change.ExtendPoolMetadata _,
              Change.Maintain _,
              Change.AddDevices _,
              Change.Trim _,
              Change.SetDiscards _,
              Change.SetErrorIfNoSpace _,
              Change.Activate _,
              Change.Unlock _,
              Change.Lock _,
              Change.Rename _,
              Change.SetTags _,
              Change.RestoreFromTrash _,
              Change.SetAutoExtend _ ->
              null;
        });
  }

  /// For a trashed volume, uses its former name.
  private static String volume(Inventory inventory, String uuid) {
    var volume = inventory.volume(uuid);
    if (volume.isEmpty()) {
      return uuid;
    }
    var name = inventory.distinctNameOf(volume.get());
    return VolumeTags.trashedNameIn(volume.get().tags())
        .map(formerName -> name.substring(0, name.lastIndexOf('/') + 1) + formerName)
        .orElse(name);
  }

  private static String pool(Inventory inventory, String uuid) {
    return inventory.pool(uuid).map(inventory::nameOf).orElse(uuid);
  }
}
