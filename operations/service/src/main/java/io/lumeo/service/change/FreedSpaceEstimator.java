package io.lumeo.service.change;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// Tells a user how much space the deletion of some snapshots frees.
public final class FreedSpaceEstimator {
  private FreedSpaceEstimator() {}

  /// Measures the space and describes it in one clause, or says that it is unknown.
  ///
  /// @return empty unless each change deletes a snapshot or moves one to the trash
  public static Optional<String> describe(
      ServiceContext context, StorageSystem system, Inventory inventory, List<Change> changes) {
    var snapshots =
        changes.stream()
            .flatMap(change -> deleted(change).flatMap(inventory::volume).stream())
            .filter(Volume::isSnapshot)
            .distinct()
            .toList();
    if (snapshots.size() != changes.size()) {
      return Optional.empty();
    }
    var what =
        snapshots.size() == 1 ? "this snapshot" : "the %d snapshots".formatted(snapshots.size());
    var action =
        changes.getFirst() instanceof Change.Trash
            ? "purging %s from the trash".formatted(what)
            : "deleting " + what;
    var unknown = "the space that %s would free is unknown: ".formatted(action);
    try (var progress = context.progress(ProgressActivity.STEPS)) {
      var uuids = snapshots.stream().map(Volume::uuid).collect(Collectors.toSet());
      int replicas = inventory.replicasOf(snapshots.getFirst());
      var bytes = system.space().freedBytes(Map.of("deleted", uuids), progress).get("deleted");
      return Optional.of(
          bytes == null
              ? unknown + "this system cannot measure it"
              : "%s would free %s".formatted(action, HumanFormat.bytes(bytes / replicas)));
    } catch (StorageException failure) {
      // A pool that is too full to be measured needs the deletion most.
      return Optional.of(unknown + failure.getMessage());
    }
  }

  private static Optional<String> deleted(Change change) {
    if (change instanceof Change.Trash(var uuid, _)) {
      return Optional.of(uuid);
    }
    if (change instanceof Change.Delete(var uuid, _)) {
      return Optional.of(uuid);
    }
    return change instanceof Change.Purge(var uuid) ? Optional.of(uuid) : Optional.empty();
  }
}
