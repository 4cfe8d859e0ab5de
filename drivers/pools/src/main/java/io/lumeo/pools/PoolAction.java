package io.lumeo.pools;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.property.PropertyValues;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// A plan step that is one commit of the pool engine, executed by [PoolHandle#run]. Existing
/// volumes are identified by UUID; names are those at planning time. `plan` is the plan ID with
/// which new volumes are tagged.
///
/// Journals store these records, so their components are a file format.
public sealed interface PoolAction {
  record CreateVolume(
      String name,
      long sizeBytes,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin,
      String plan)
      implements PoolAction {}

  /// Takes several snapshots atomically.
  record Snapshots(List<Snapshot> snapshots, String plan) implements PoolAction {}

  /// One of [Snapshots].
  record Snapshot(String originUuid, String origin, String name, SortedSet<String> tags) {}

  record Clone(
      String originUuid,
      String origin,
      String name,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      String plan,
      @JsonInclude(NON_NULL) @Nullable String uuid)
      implements PoolAction {}

  /// Removes a volume that the plan created.
  record UndoCreate(String name, boolean snapshot, String plan) implements PoolAction {}

  /// Permanently removes a volume if its tags are unchanged.
  record Delete(String uuid, String name, boolean snapshot, SortedSet<String> tags)
      implements PoolAction {}

  record Resize(String uuid, String name, long fromBytes, long sizeBytes) implements PoolAction {}

  /// Sets a volume's quota; null is none.
  record Quota(String uuid, String name, @Nullable Long bytes) implements PoolAction {}

  /// Turns a volume into a snapshot.
  record Freeze(String uuid, String name) implements PoolAction {}

  /// Sets a volume's name and tags in one write, if it still has `tags`.
  record Relabel(
      String uuid, String name, SortedSet<String> tags, String newName, SortedSet<String> newTags)
      implements PoolAction {}

  /// Gives a volume the content of a snapshot.
  ///
  /// @param since the pool's snapshot clock at planning time. A rollback gives volume and snapshot
  ///   a later time in its own transaction; no other step of the plan gives the snapshot one
  record RollBack(String uuid, String name, String snapshotUuid, String snapshot, long since)
      implements PoolAction {}

  record Trim(String uuid, String name) implements PoolAction {}

  record ClearErrors() implements PoolAction {}

  /// Replaces the holders of a volume, unless they have changed.
  record SetHolders(String uuid, VolumeHolders expected, VolumeHolders next)
      implements PoolAction {}

  record ResolveDamage(String uuid, List<VolumeRange> ranges, boolean includesUnreadable)
      implements PoolAction {}

  record ExtendData(long sizeBytes) implements PoolAction {}

  record ExtendMetadata(long sizeBytes) implements PoolAction {}

  /// Sets properties of the pool.
  record Configure(PropertyValues properties) implements PoolAction {}

  /// Sends a dm-thin message to the pool.
  record Message(String text) implements PoolAction {}
}
