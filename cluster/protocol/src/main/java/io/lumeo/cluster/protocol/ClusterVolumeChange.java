package io.lumeo.cluster.protocol;

import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.storage.naming.VolumeTags;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A change to a cluster's volumes. Volumes and snapshots are identified by uuid, which the caller
/// chooses at creation. Names are unique within the cluster. Sizes are in bytes.
public sealed interface ClusterVolumeChange {
  /// The volumes to which this change adds the tag of [VolumeTags#attachedToIn].
  default Stream<String> restrictedVolumes() {
    return switch (this) {
      case Create c -> ifRestricted(c.uuid(), c.tags());
      case Clone c -> ifRestricted(c.uuid(), c.tags());
      case Update c -> ifRestricted(c.volume(), c.addTags());
      case Batch c -> c.changes().stream().flatMap(ClusterVolumeChange::restrictedVolumes);
      case Grow _, Snapshot _, Rollback _, Delete _, RequireTags _, SetReplicas _, SetHolders _ ->
          Stream.of();
    };
  }

  /// Whether this change is or contains a [SetReplicas].
  default boolean setsReplicas() {
    return this instanceof SetReplicas
        || (this instanceof Batch c
            && c.changes().stream().anyMatch(ClusterVolumeChange::setsReplicas));
  }

  private static Stream<String> ifRestricted(String volume, Collection<String> tags) {
    return VolumeTags.attachedToIn(tags).map(_ -> volume).stream();
  }

  /// The replication and provisioning options of a volume.
  ///
  /// @param replicas 1 to 3
  /// @param minReplicas writes block while fewer replicas are current
  /// @param preferLocal a host or datanode that should hold a replica, or null
  /// @param pinned whether the volume is kept entirely in the performance tier
  record Options(
      int replicas, int minReplicas, boolean thick, @Nullable String preferLocal, boolean pinned) {
    /// Returns the options of a thin volume with the default minimum.
    public static Options thin(int replicas) {
      return new Options(replicas, ReplicaCounts.of(replicas).minReplicas(), false, null, false);
    }

    public ReplicaCounts counts() {
      return new ReplicaCounts(replicas, minReplicas);
    }

    public Options withCounts(ReplicaCounts counts) {
      return new Options(counts.replicas(), counts.minReplicas(), thick, preferLocal, pinned);
    }
  }

  record Create(String uuid, String name, long sizeBytes, Options options, SortedSet<String> tags)
      implements ClusterVolumeChange {}

  record Grow(String volume, long sizeBytes) implements ClusterVolumeChange {}

  /// Snapshots one or more volumes atomically.
  record Snapshot(List<SnapshotSpec> snapshots) implements ClusterVolumeChange {}

  record SnapshotSpec(String volume, String uuid, String name, SortedSet<String> tags) {}

  /// Creates a writable volume that shares the extents of another.
  ///
  /// @param source a volume or snapshot
  /// @param thick null to inherit from the source
  record Clone(
      String source, String uuid, String name, @Nullable Boolean thick, SortedSet<String> tags)
      implements ClusterVolumeChange {}

  /// Rolls a detached volume back to a snapshot.
  record Rollback(String volume, String snapshot) implements ClusterVolumeChange {}

  /// Updates the attributes that are not null.
  ///
  /// @param trashed a volume in the trash is not served and keeps no extent thick
  /// @param frozen true converts a detached volume to a snapshot, as at the end of a copy
  record Update(
      String volume,
      @Nullable String name,
      List<String> addTags,
      List<String> removeTags,
      @Nullable Boolean trashed,
      @Nullable Boolean frozen)
      implements ClusterVolumeChange {}

  /// Permanently deletes a snapshot or a detached volume.
  record Delete(String volume) implements ClusterVolumeChange {}

  /// A precondition that fails with `STALE` unless the volume has exactly these tags. At the start
  /// of a [Batch], it prevents a deletion from racing with a hold or a restore from the trash.
  record RequireTags(String volume, SortedSet<String> tags) implements ClusterVolumeChange {}

  /// Applies several changes atomically.
  record Batch(List<ClusterVolumeChange> changes) implements ClusterVolumeChange {}

  /// Changes the replica counts of a volume and its snapshots, even while it is attached. A shared
  /// extent keeps the highest count among the volumes that reference it.
  record SetReplicas(String volume, ReplicaCounts counts) implements ClusterVolumeChange {}

  /// Replaces the holders of a volume, or fails with `STALE` if they are no longer `expected`.
  ///
  /// @param forced whether the leader also ends the volume's lease, so that no gateway acts on the
  ///   old record afterwards; not in a [Batch]
  record SetHolders(String volume, VolumeHolders expected, VolumeHolders next, boolean forced)
      implements ClusterVolumeChange {}
}
