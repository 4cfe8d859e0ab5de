package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.problem.RemedyAction;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Measures which volumes and snapshots of a [StorageSystem] use its space. Read-only and
/// thread-safe. The results are in the unit of [Pool#data], so they may count every replica; see
/// [VolumeSpace].
public interface SpaceAccounting {
  /// Measures the space that each snapshot of a pool holds exclusively. Read-only; scans all of the
  /// pool's mappings, which takes seconds to a few minutes.
  ///
  /// @param pool the pool's UUID
  /// @return an empty list if the system cannot measure it
  default List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    return List.of();
  }

  /// Measures the space that deleting each volume or snapshot alone would free: the unshared blocks
  /// of a thin one, or all the space of a thick one. Read-only; scans their mappings, which can
  /// take minutes.
  ///
  /// @param volumes their UUIDs
  /// @return bytes by UUID, omitting volumes that no longer exist or cannot be measured
  /// @throws StorageException.Cancelled if `progress` is cancelled
  default Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    return Map.of();
  }

  /// Measures the space that deleting a set of snapshots would free, for several sets. That
  /// includes the blocks that its members share only with each other, and excludes those that a
  /// volume, a clone or anything else in the trash still uses. Read-only; can take minutes.
  ///
  /// @param sets disjoint, non-empty sets of UUIDs, by any key
  /// @return bytes by key, omitting sets that cannot be measured or have a missing member
  /// @throws StorageException if the mappings cannot be read or `progress` is cancelled
  default Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    return Map.of();
  }

  /// Breaks down the space usage of a volume or snapshot. Read-only.
  ///
  /// @param volume its UUID
  /// @throws StorageException.Unsupported unless it has [StorageCapability#EXPLAIN]
  default SpaceUsageExplanation explain(String volume) throws StorageException {
    throw new StorageException.Unsupported(
        "this system cannot explain a volume's space usage",
        RemedyAction.SHOW_VOLUME
            .of()
            .withInstruction("'{command}' shows how much space deleting it would free"));
  }
}
