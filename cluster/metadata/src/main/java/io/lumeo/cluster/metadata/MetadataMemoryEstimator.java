package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.util.Set;

/// Estimates the heap usage of a [ClusterState], and how much a command would add to it. Estimates
/// take no part in applying commands, so they may differ between releases. `./dev bench
/// scale-volumes` compares them with the real heap.
public final class MetadataMemoryEstimator {
  private static final long EXTENT_BYTES = 200;
  private static final long SLOT_BYTES = 5;

  /// Files are on disk, but a change that adds one may need an upload or a share of a segment.
  private static final long FILE_BYTES = 450;

  private final ClusterMetadataTables tables;

  MetadataMemoryEstimator(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  /// Returns the heap usage of all uploads, properties, volumes, snapshots and extents, in constant
  /// time.
  public long usedBytes() {
    return tables.files.memoryBytes
        + tables.volumeMemoryBytes
        + EXTENT_BYTES * tables.extents.size()
        + SLOT_BYTES * tables.accounting.references;
  }

  /// Returns the heap that a command would add. The result is 0 for the retry of an applied change,
  /// and for everything that deletion, repair and compaction need.
  public long growthBytes(ClusterMetadataCommand command) {
    return switch (command) {
      case ClusterMetadataCommand.ChangeVolumes c when !tables.recentChanges.containsKey(c.id()) ->
          growthBytes(c.change());
      case ClusterMetadataCommand.ChangeFiles c
          when addsFileMetadata(c.change()) && !tables.files.recentChanges.containsKey(c.id()) ->
          FILE_BYTES;
      case ClusterMetadataCommand.BeginErasureCoding c -> EXTENT_BYTES * (c.data() + c.parity());
      case ClusterMetadataCommand.BeginOpen c when isShared(c.volume(), c.slot()) -> EXTENT_BYTES;
      default -> 0;
    };
  }

  private long growthBytes(ClusterVolumeChange change) {
    return switch (change) {
      case ClusterVolumeChange.Create c ->
          ClusterVolumeRow.memoryBytes(c.name(), c.tags()) + newExtentBytes(c.sizeBytes(), 0);
      case ClusterVolumeChange.Grow c -> newExtentBytes(c.sizeBytes(), slotCount(c.volume()));
      case ClusterVolumeChange.Clone c -> copyBytes(c.source(), c.name(), c.tags());
      case ClusterVolumeChange.Snapshot c ->
          c.snapshots().stream()
              .mapToLong(it -> copyBytes(it.volume(), it.name(), it.tags()))
              .sum();
      case ClusterVolumeChange.Batch c -> c.changes().stream().mapToLong(this::growthBytes).sum();
      case ClusterVolumeChange.Rollback _,
          ClusterVolumeChange.Update _,
          ClusterVolumeChange.RequireTags _,
          ClusterVolumeChange.SetReplicas _,
          ClusterVolumeChange.SetHolders _,
          ClusterVolumeChange.Delete _ ->
          0;
    };
  }

  /// An invalid size adds nothing, so that the state machine reports the precise error.
  private long newExtentBytes(long sizeBytes, int existingSlots) {
    long slots = Math.ceilDiv(sizeBytes, tables.geometry.extentBytes());
    return slots < existingSlots || slots > ClusterVolumeRow.MAX_SLOTS
        ? 0
        : (EXTENT_BYTES + SLOT_BYTES) * (slots - existingSlots);
  }

  private long copyBytes(String source, String name, Set<String> tags) {
    return ClusterVolumeRow.memoryBytes(name, tags) + SLOT_BYTES * slotCount(source);
  }

  private int slotCount(String uuid) {
    var row = tables.volumes.get(uuid);
    return row == null ? 0 : row.slots.length;
  }

  private boolean isShared(String uuid, int slot) {
    var row = tables.volumes.get(uuid);
    return row != null && slot >= 0 && row.cow.get(slot);
  }

  private static boolean addsFileMetadata(ClusterFileChange change) {
    return switch (change) {
      case ClusterFileChange.Put _,
          ClusterFileChange.Copy _,
          ClusterFileChange.AppendSpan _,
          ClusterFileChange.BeginUpload _,
          ClusterFileChange.PutPart _ ->
          true;
      case ClusterFileChange.SetObjectTags c -> !c.tags().isEmpty();
      case ClusterFileChange.SetProperty c ->
          c.expected() == null && c.key().startsWith(S3PropertyKeys.BUCKET);
      default -> false;
    };
  }
}
