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
    if (!(change instanceof Change.Destructive destructive)) {
      return Optional.empty();
    }
    return Optional.ofNullable(
        switch (destructive) {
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
