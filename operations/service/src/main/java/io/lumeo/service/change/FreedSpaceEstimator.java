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

/// Tells a user how much space the deletion of some volumes or snapshots frees.
public final class FreedSpaceEstimator {
  private FreedSpaceEstimator() {}

  /// As [#describe], but empty unless all changes concern snapshots. For prompts, where the loss of
  /// a volume matters more than its space, and should not wait for a scan.
  static Optional<String> describeSnapshots(
      ServiceContext context, StorageSystem system, Inventory inventory, List<Change> changes) {
    return changes.stream()
            .allMatch(change ->
                deleted(change).flatMap(inventory::volume).filter(Volume::isSnapshot).isPresent())
        ? describe(context, system, inventory, changes)
        : Optional.empty();
  }

  /// Measures the space and describes it in one clause, or says that it is unknown.
  ///
  /// @return empty unless each change deletes a volume or snapshot, or moves one to the trash
  public static Optional<String> describe(
      ServiceContext context, StorageSystem system, Inventory inventory, List<Change> changes) {
    var volumes =
        changes.stream()
            .flatMap(change -> deleted(change).flatMap(inventory::volume).stream())
            .distinct()
            .toList();
    if (volumes.size() != changes.size()) {
      return Optional.empty();
    }
    var noun = volumes.stream().allMatch(Volume::isSnapshot) ? "snapshot" : "volume";
    var what =
        volumes.size() == 1 ? "this " + noun : "the " + HumanFormat.count(volumes.size(), noun);
    var action =
        changes.getFirst() instanceof Change.Trash
            ? "purging %s from the trash".formatted(what)
            : "deleting " + what;
    var unknown = "the space that %s would free is unknown: ".formatted(action);
    try (var progress = context.progress(ProgressActivity.STEPS)) {
      var uuids = volumes.stream().map(Volume::uuid).collect(Collectors.toSet());
      int replicas = inventory.replicasOf(volumes.getFirst());
      var bytes = system.space().freedBytes(Map.of("deleted", uuids), progress).get("deleted");
      var first = volumes.getFirst();
      if (bytes == null && volumes.size() == 1 && !first.isSnapshot()) {
        // Ceph measures only sets of snapshots.
        bytes = system.space().exclusiveBytes(uuids, progress).get(first.uuid());
      }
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
