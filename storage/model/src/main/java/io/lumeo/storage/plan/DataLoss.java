package io.lumeo.storage.plan;

import io.lumeo.common.text.Words;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.naming.OwnTags;
import java.util.Locale;
import java.util.Optional;

/// Describes the data that a change would destroy, to warn the user beforehand.
public final class DataLoss {
  private DataLoss() {}

  /// In one sentence; empty when nothing is lost.
  ///
  /// @param inventory of the system that is changed
  public static Optional<String> of(Change change, Inventory inventory) {
    return Optional.ofNullable(
        switch (change) {
          case Change.Trash(var volume, _) ->
              "%s goes into the trash and nobody can use it there"
                  .formatted(volume(inventory, volume));
          case Change.Purge(var volume) ->
              "%s is lost for good".formatted(volume(inventory, volume));
          case Change.Delete(var volume, _) ->
              "%s is lost for good".formatted(volume(inventory, volume));
          case Change.ShrinkVolume(var volume, var bytes) ->
              "what %s holds beyond %s is lost"
                  .formatted(volume(inventory, volume), Words.bytes(bytes));
          case Change.SendPoolMessage(_, var message) ->
              message.strip().toLowerCase(Locale.ROOT).startsWith("delete")
                  ? "the thin device that '%s' names is lost for good"
                      .formatted(Words.printable(message))
                  : null;
          case Change.RollBack(var volume, var snapshot, _, var safety) ->
              safety == null
                  ? "%s becomes what %s is, and what it holds now is lost"
                      .formatted(volume(inventory, volume), volume(inventory, snapshot))
                  : "%s becomes what %s is; what it holds now is kept in the snapshot %s"
                      .formatted(volume(inventory, volume), volume(inventory, snapshot), safety);
          case Change.RepairPoolMetadata(var pool) ->
              "the metadata of %s are replaced by what can be read of them"
                  .formatted(pool(inventory, pool));
          case Change.RestoreGroupMetadata(var group, var backup) ->
              "the metadata of %s become those of %s".formatted(pool(inventory, group), backup);
          case Change.CreateSnapshot _,
              Change.CreateSnapshots _,
              Change.SetQuota _,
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
              Change.SetSelfExtension _ ->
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
    return OwnTags.trashedNameIn(volume.get().tags())
        .map(was -> name.substring(0, name.lastIndexOf('/') + 1) + was)
        .orElse(name);
  }

  private static String pool(Inventory inventory, String uuid) {
    return inventory.pool(uuid).map(inventory::nameOf).orElse(uuid);
  }
}
