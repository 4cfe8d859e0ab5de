package io.lumeo.agent.forecast;

import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.Volume;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/// Estimates the space that deleting snapshots would free in a pool. Pure.
///
/// @param spaces what each thin snapshot holds alone, by its uuid
record ReclaimableSpaceEstimator(
    Inventory inventory, Map<String, ReclaimableSnapshotSpace> spaces) {
  /// The newest of each volume are not offered.
  private static final int KEPT = 2;

  /// Deletable snapshots and the space they would free.
  record Estimate(int count, long bytes) {}

  /// The snapshots neither held nor open, except the newest two of each volume.
  Estimate in(Pool pool) {
    var spare = new HashSet<String>();
    for (var line : snapshotsByVolume(pool).values()) {
      line.stream()
          .limit(Math.max(0, line.size() - KEPT))
          .filter(RetentionCandidate::isDispensable)
          .forEach(snapshot -> spare.add(snapshot.uuid()));
    }
    return new Estimate(spare.size(), freedBytes(pool, spare));
  }

  /// The uuids of the oldest so many snapshots in a pool.
  Set<String> oldest(Pool pool, int count) {
    return snapshotsByVolume(pool).values().stream()
        .flatMap(Collection::stream)
        .sorted(Comparator.comparing(ReclaimableSpaceEstimator::createdAt))
        .limit(count)
        .map(RetentionCandidate::uuid)
        .collect(Collectors.toUnmodifiableSet());
  }

  /// The bytes that deleting these frees. Shared blocks count only for a volume's oldest snapshots,
  /// where they are known; for others only exclusive blocks do.
  long freedBytes(Pool pool, Set<String> deleted) {
    var volumes = new HashMap<String, Volume>();
    inventory.volumes().forEach(volume -> volumes.put(volume.uuid(), volume));
    var bytes = 0L;
    for (var line : snapshotsByVolume(pool).values()) {
      var isOldest = true;
      for (var snapshot : line) {
        isOldest &= deleted.contains(snapshot.uuid());
        if (deleted.contains(snapshot.uuid())) {
          bytes += heldBytes(Objects.requireNonNull(volumes.get(snapshot.uuid())), isOldest);
        }
      }
    }
    return bytes;
  }

  private long heldBytes(Volume volume, boolean isOldest) {
    if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT) {
      return volume.data() == null ? 0 : volume.data().sizeBytes();
    }
    var space = spaces.get(volume.uuid());
    long rawBytes = space == null ? 0 : isOldest ? space.oldestFirstBytes() : space.uniqueBytes();
    return rawBytes / inventory.replicasOf(volume);
  }

  /// The snapshots that draw from a pool, by the volume they are of, oldest first.
  private Map<String, List<RetentionCandidate>> snapshotsByVolume(Pool pool) {
    var inIt =
        inventory.volumes().stream()
            .filter(volume -> volume.dataPool().equals(pool.uuid()))
            .map(Volume::uuid)
            .collect(Collectors.toSet());
    return VolumeSelection.snapshots(inventory, Set.of()).stream()
        .filter(snapshot -> snapshot.createdAt() != null && inIt.contains(snapshot.uuid()))
        .sorted(Comparator.comparing(ReclaimableSpaceEstimator::createdAt))
        .collect(
            Collectors.groupingBy(
                RetentionCandidate::volume, Collectors.toCollection(ArrayList::new)));
  }

  private static Instant createdAt(RetentionCandidate snapshot) {
    return Objects.requireNonNull(snapshot.createdAt());
  }
}
