package io.lumeo.copies;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/// A snapshot on the source system and its copy on the target system.
public record SnapshotCopyPair(Volume snapshot, Volume copy) {

  /// The complete copies in a pool of the snapshots of one volume, whose sources still exist.
  ///
  /// @param origin the uuid of that volume
  static Stream<SnapshotCopyPair> allOf(
      String origin, String pool, Inventory sourceInventory, Inventory targetInventory) {
    return targetInventory.volumes().stream()
        .filter(copy -> copy.pool().equals(pool) && origin.equals(copy.origin()))
        .filter(copy -> !copy.isIncompleteCopy() && !VolumeTags.isInTrash(copy.tags()))
        .flatMap(copy ->
            VolumeTags.copySourceIn(copy.tags())
                .flatMap(sourceInventory::volume)
                .map(snapshot -> new SnapshotCopyPair(snapshot, copy))
                .stream());
  }

  boolean isReadOnly() {
    return snapshot.readOnly() && copy.readOnly();
  }

  boolean isDiverged() {
    return copy.tags().contains(VolumeTags.DIVERGED);
  }

  /// Whether the delta of a snapshot can be taken against this pair. A larger one would leave the
  /// new copy too large.
  boolean canBeBaseOf(Volume newer) {
    return snapshot.pool().equals(newer.pool()) && snapshot.sizeBytes() <= newer.sizeBytes();
  }

  /// The change that records on the copy whether it differs from the snapshot.
  Change markDiverged(boolean diverged) {
    var tag = new TreeSet<>(List.of(VolumeTags.DIVERGED));
    return diverged
        ? new Change.SetTags(copy.uuid(), tag, new TreeSet<>())
        : new Change.SetTags(copy.uuid(), new TreeSet<>(), tag);
  }
}
