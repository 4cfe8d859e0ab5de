package io.lumeo.cluster.protocol;

import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// A change to the volumes of a cluster. Volumes and snapshots are named by uuid, which the caller
/// chooses for new ones; their names are unique in the cluster. Sizes are bytes.
public sealed interface VolumeChange {
  /// How a volume is kept.
  ///
  /// @param replicas 1 to 3
  /// @param minReplicas with fewer current replicas, writes wait
  /// @param preferLocal a host or datanode that is to hold a replica, or null
  /// @param pinned whether it is kept wholly in the performance tier
  record Options(
      int replicas, int minReplicas, boolean thick, @Nullable String preferLocal, boolean pinned) {}

  record Create(String uuid, String name, long sizeBytes, Options options, SortedSet<String> tags)
      implements VolumeChange {}

  record Grow(String volume, long sizeBytes) implements VolumeChange {}

  /// Snapshots of one or more volumes at the same instant.
  record Snapshot(List<SnapshotOf> snapshots) implements VolumeChange {}

  record SnapshotOf(String volume, String uuid, String name, SortedSet<String> tags) {}

  /// A writable volume that shares the extents of another.
  ///
  /// @param source a volume or snapshot
  /// @param thick null for as the source is
  record Clone(
      String source, String uuid, String name, @Nullable Boolean thick, SortedSet<String> tags)
      implements VolumeChange {}

  /// Gives a volume that is not in use the content of a snapshot.
  record Rollback(String volume, String snapshot) implements VolumeChange {}

  /// Changes what is not null.
  ///
  /// @param trashed a volume in the trash is not served, and keeps no extent thick
  /// @param frozen true makes a volume that is not in use a snapshot, as the end of a copy does
  record Update(
      String volume,
      @Nullable String name,
      List<String> addTags,
      List<String> removeTags,
      @Nullable Boolean trashed,
      @Nullable Boolean frozen)
      implements VolumeChange {}

  /// Deletes a volume that is not in use, or a snapshot, for good.
  record Delete(String volume) implements VolumeChange {}

  /// Changes nothing, and fails with `STALE` unless the volume has exactly these tags. First in a
  /// [Batch], it keeps a deletion from overtaking a hold or a restore from the trash.
  record RequireTags(String volume, SortedSet<String> tags) implements VolumeChange {}

  /// Several changes: all of them, or none.
  record Batch(List<VolumeChange> changes) implements VolumeChange {}
}
