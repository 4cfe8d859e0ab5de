package io.lumeo.cluster.metadata.restore;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.rules.LeaseCommandHandler;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FileSegment;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;

/// Finds extents that have no replica left, and lets a volume continue without them. The last lease
/// holder cannot resume afterwards, because its unflushed writes are lost.
public final class LostExtentHandler {
  private final ClusterMetadataTables tables;

  public LostExtentHandler(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  /// Marks a recovering extent as lost.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist, `STALE` if it has changed or is not
  ///   recovering
  public void markLost(ClusterMetadataCommand.MarkLost command) throws ClusterException {
    var extent = tables.extent(command.pid(), command.version());
    if (extent.phase != ExtentMetadata.Phase.RECOVERING) {
      throw new ClusterException(Code.STALE, extent + " is not being recovered");
    }
    markLost(extent);
  }

  /// Marks or discards a volume's unreadable extents.
  ///
  /// @throws ClusterException `NOT_FOUND` if the volume does not exist, `INVALID` if it is a
  ///   snapshot or segment, `BUSY` if it is leased
  public void salvage(ClusterMetadataCommand.Salvage command) throws ClusterException {
    var row = tables.volume(command.volume());
    if (FileSegment.isHidden(row.uuid())) {
      throw new ClusterException(
          Code.INVALID,
          row + " stores files and cannot be salvaged; delete the unreadable files instead");
    }
    if (row.volume.snapshot()) {
      throw new ClusterException(
          Code.INVALID, row + " is read-only; delete it, or clone it and salvage the clone");
    }
    new LeaseCommandHandler(tables).requireUnused(row);
    var pids = Set.copyOf(command.pids());
    for (int slot = 0; slot < row.slots.length; slot++) {
      var extent = row.slots[slot];
      if (pids.contains(extent.pid) && command.discard()) {
        discard(row, slot);
      } else if (pids.contains(extent.pid) && extent.phase == ExtentMetadata.Phase.RECOVERING) {
        markLost(extent);
      }
    }
  }

  /// The slots of a volume whose extents cannot be read.
  ///
  /// @param missingPids extents whose replicas are missing although their datanodes are up
  public IntStream unreadableSlots(ClusterVolumeRow row, Set<Long> missingPids) {
    var slots =
        IntStream.range(0, row.slots.length)
            .filter(slot -> isUnreadable(row.slots[slot], missingPids))
            .toArray();
    var stripe = row.lineage.stripe;
    boolean decodable = stripe != null && row.slots.length - slots.length >= stripe.data;
    return decodable ? IntStream.empty() : IntStream.of(slots);
  }

  private boolean isUnreadable(ExtentRow extent, Set<Long> missingPids) {
    return extent.generation > 0
        && (extent.phase == ExtentMetadata.Phase.LOST
            || tables.accounting.upReplicas(extent) == 0
            || missingPids.contains(extent.pid));
  }

  private void markLost(ExtentRow extent) {
    Objects.requireNonNull(extent.writer).resumableEpoch = 0;
    tables.updateVersioned(extent, () -> extent.phase = ExtentMetadata.Phase.LOST);
  }

  /// Never fails for lack of space: the scan reserves the new extent when space is available.
  private void discard(ClusterVolumeRow row, int slot) {
    var lost = row.slots[slot];
    var provisioning = row.volume.requiredProvisioning();
    if (!lost.isQuiescent()) {
      tables.updateVersioned(lost, lost::close);
    }
    tables.update(lost, () -> lost.adjustRefCount(row.volume, -1));
    var empty = tables.allocate(row.lineage, null, provisioning);
    tables.update(empty, () -> empty.adjustRefCount(row.volume, 1));
    row.slots[slot] = empty;
    row.cow.clear(slot);
    row.resumableEpoch = 0;
  }
}
