package io.lumeo.cluster.metadata.restore;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.rules.Leases;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.VolumeRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.Segment;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;

/// Finds extents that have no replica left, and lets a volume continue without them. The last lease
/// holder cannot resume afterwards, because its unflushed writes are lost.
public final class Losses {
  private final Tables tables;

  public Losses(Tables tables) {
    this.tables = tables;
  }

  /// Marks a recovering extent as lost.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist, `STALE` if it has changed or is not
  ///     recovering
  public void markLost(Command.MarkLost command) throws ClusterException {
    var extent = tables.extent(command.pid(), command.version());
    if (extent.phase != Extent.Phase.RECOVERING) {
      throw new ClusterException(Code.STALE, extent + " is not being recovered");
    }
    markLost(extent);
  }

  /// Marks or discards a volume's unreadable extents.
  ///
  /// @throws ClusterException `NOT_FOUND` if the volume does not exist, `INVALID` if it is a
  ///     snapshot or segment, `BUSY` if it is leased
  public void salvage(Command.Salvage command) throws ClusterException {
    var row = tables.volume(command.volume());
    if (Segment.isHidden(row.uuid())) {
      throw new ClusterException(
          Code.INVALID,
          row + " stores files and cannot be salvaged; delete the unreadable files instead");
    }
    if (row.volume.snapshot()) {
      throw new ClusterException(
          Code.INVALID, row + " is read-only; delete it, or clone it and salvage the clone");
    }
    new Leases(tables).requireUnused(row);
    var pids = Set.copyOf(command.pids());
    for (int slot = 0; slot < row.slots.length; slot++) {
      var extent = row.slots[slot];
      if (pids.contains(extent.pid) && command.discard()) {
        discard(row, slot);
      } else if (pids.contains(extent.pid) && extent.phase == Extent.Phase.RECOVERING) {
        markLost(extent);
      }
    }
  }

  /// The slots of a volume whose extents cannot be read.
  ///
  /// @param gone extents whose replicas are missing although their datanodes are up
  public IntStream unreadable(VolumeRow row, Set<Long> gone) {
    var slots =
        IntStream.range(0, row.slots.length)
            .filter(slot -> isUnreadable(row.slots[slot], gone))
            .toArray();
    var stripe = row.lineage.stripe;
    boolean decodable = stripe != null && row.slots.length - slots.length >= stripe.data;
    return decodable ? IntStream.empty() : IntStream.of(slots);
  }

  private boolean isUnreadable(ExtentRow extent, Set<Long> gone) {
    return extent.generation > 0
        && (extent.phase == Extent.Phase.LOST
            || tables.ledger.upReplicas(extent) == 0
            || gone.contains(extent.pid));
  }

  private void markLost(ExtentRow extent) {
    Objects.requireNonNull(extent.writer).resumableEpoch = 0;
    tables.revise(extent, () -> extent.phase = Extent.Phase.LOST);
  }

  /// Never fails for lack of space: the scan reserves the new extent when space is available.
  private void discard(VolumeRow row, int slot) {
    var lost = row.slots[slot];
    var claim = row.volume.claim();
    if (!lost.isQuiet()) {
      tables.revise(lost, lost::close);
    }
    tables.change(lost, () -> lost.refer(claim, -1));
    var empty = tables.allocate(row.lineage, null, claim);
    tables.change(empty, () -> empty.refer(claim, 1));
    row.slots[slot] = empty;
    row.cow.clear(slot);
    row.resumableEpoch = 0;
  }
}
