package io.lumeo.agent.validation;

import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.policies.SnapshotCowSize;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/// The cost of a policy's classic snapshots for writes to their origins. Pure.
///
/// @param volumes the names of the volumes that get classic snapshots
/// @param kept the most snapshots that the policy keeps of each
public record ClassicSnapshotCost(List<String> volumes, int kept) {
  /// Returns the cost of a policy; empty if it takes no classic snapshots on these systems.
  public static Optional<ClassicSnapshotCost> of(
      ResolvedPolicy policy, Collection<Inventory> inventories) {
    var names =
        inventories.stream()
            .flatMap(inventory -> origins(policy, inventory).stream().map(inventory::nameOf))
            .toList();
    if (names.isEmpty()) {
      return Optional.empty();
    }
    var limit = Math.max(policy.settings().snapshot().perOrigin(), policy.retention().minimum());
    return Optional.of(
        new ClassicSnapshotCost(
            names, Math.min(limit, policy.retention().maxKept(policy.timetable()))));
  }

  /// Whether a snapshot is classic, and its store has space for all of its origin.
  public static boolean cannotOverflow(Inventory inventory, Volume snapshot) {
    var store = snapshot.data();
    return snapshot.kind() == Volume.Kind.CLASSIC_SNAPSHOT
        && store != null
        && inventory
            .pool(snapshot.pool())
            .filter(group ->
                SnapshotCowSize.isComplete(
                    store.sizeBytes(), snapshot.sizeBytes(), group.unitBytes()))
            .isPresent();
  }

  /// The volumes of which a policy takes classic snapshots.
  static List<Volume> origins(ResolvedPolicy policy, Inventory inventory) {
    return policy.settings().snapshot().kind() == SnapshotSettings.Kind.THIN
        ? List.of()
        : policy.volumes(inventory.system(), inventory).stream()
            .filter(volume -> volume.supports(StorageCapability.CLASSIC_SNAPSHOT))
            .toList();
  }

  /// Returns the most disk writes that the first write to a block causes: one copy for each
  /// snapshot, and the write itself.
  public int writes() {
    return kept + 1;
  }

  /// Describes the cost in one line.
  public String message() {
    return "snapshots of %s are classic: with %d of them, the first write to a block after a snapshot takes up to %d writes; a thin volume avoids this"
        .formatted(String.join(", ", volumes), kept, writes());
  }
}
