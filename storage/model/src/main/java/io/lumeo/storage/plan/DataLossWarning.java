package io.lumeo.storage.plan;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.naming.VolumeTags;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Describes the data that a change would destroy, to warn the user beforehand.
public final class DataLossWarning {
  private DataLossWarning() {}

  /// Describes the loss in one sentence; empty if nothing is lost.
  ///
  /// @param inventory the inventory of the affected system
  public static Optional<Message> of(Change change, Inventory inventory) {
    if (!(change instanceof Change.Destructive destructive)) {
      return Optional.empty();
    }
    return Optional.ofNullable(
        switch (destructive) {
          case Change.Trash(var volume, _) ->
              Message.of(
                  "%s will be moved to the trash and become unavailable",
                  volume(inventory, volume));
          case Change.Purge(var volume) ->
              Message.of("%s will be permanently deleted", volume(inventory, volume));
          case Change.Delete(var volume, _) ->
              Message.of("%s will be permanently deleted", volume(inventory, volume));
          case Change.ShrinkVolume(var volume, var bytes) ->
              Message.of(
                  "the data of %s beyond %s will be lost",
                  volume(inventory, volume), HumanFormat.bytes(bytes));
          case Change.SendPoolMessage(_, var message) ->
              message.strip().toLowerCase(Locale.ROOT).startsWith("delete")
                  ? Message.of(
                      "'%s' will permanently delete a thin device", HumanFormat.sanitize(message))
                  : null;
          case Change.RollBack(var volume, var snapshot, var keepsSnapshot, var safety) ->
              rollback(
                  volume(inventory, volume), volume(inventory, snapshot), keepsSnapshot, safety);
          case Change.RepairPoolMetadata(var pool) ->
              Message.of(
                  "the metadata of %s will be rebuilt from its readable parts",
                  pool(inventory, pool));
          case Change.RestoreGroupMetadata(var group, var backup) ->
              Message.of(
                  "the metadata of %s will be replaced by backup %s",
                  pool(inventory, group), backup);
        });
  }

  private static Message rollback(
      String volume, String snapshot, boolean keepsSnapshot, @Nullable String safety) {
    var content =
        safety == null
            ? Message.of(
                "%s will be rolled back to %s, and its current content will be lost",
                volume, snapshot)
            : Message.of(
                "%s will be rolled back to %s; its current content will be kept in snapshot %s",
                volume, snapshot, safety);
    return keepsSnapshot
        ? content
        : Message.of("%s; the rollback will consume the snapshot that it restores", content);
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
