package io.lumeo.cluster.metadata.restore;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.files.SegmentRow;
import io.lumeo.cluster.metadata.rules.Transaction;
import io.lumeo.cluster.metadata.stripes.Stripes;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.Lineage;
import io.lumeo.cluster.metadata.tables.Place;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.VolumeRow;
import java.util.Arrays;
import java.util.List;

/// Reassembles a stripe from orphan fragments after a restore.
public final class FoundStripes {
  private final Tables tables;

  public FoundStripes(Tables tables) {
    this.tables = tables;
  }

  /// Replaces a segment's volume with its stripe if enough fragments exist; repair reconstructs the
  /// rest. If there were several encoding attempts, only the last can have finished.
  public boolean replace(SegmentRow segment, List<FoundExtent> group) {
    var coding = segment.redundancy.coding();
    long first = group.stream().mapToLong(FoundStripes::firstPid).max().orElseThrow();
    var fragments = group.stream().filter(found -> firstPid(found) == first).toList();
    if (coding == null || fragments.size() < coding.data()) {
      return false;
    }
    int blocks = (int) (FoundExtent.sizeBytes(fragments) / tables.geometry.blockBytes());
    var original = requireNonNull(tables.volumes.get(segment.volume()));
    var of = original.volume;
    var slots = new ExtentRow[coding.data() + coding.parity()];
    var transaction = new Transaction(tables);
    transaction.remove(original);
    var row =
        transaction.add(
            new Stripes(tables).coded(of, of.uuid(), of.name(), slots.length),
            Lineage.ofStripe(first, coding.data(), blocks));
    transaction.commit();
    Arrays.setAll(slots, number -> fragment(row, first + number));
    row.slots = slots;
    row.cow.set(0, slots.length);
    if (segment.sealedAt == null) {
      segment.sealedAt = segment.writtenAt;
      tables.files.index(segment);
    }
    return true;
  }

  private ExtentRow fragment(VolumeRow row, long pid) {
    var found = tables.backups.found.remove(pid);
    var extent = new ExtentRow(pid, 0, row.lineage, Provisioning.THIN);
    tables.extents.add(extent);
    tables.ledger.count(extent, 1);
    tables.revise(
        extent,
        () -> {
          extent.refer(Provisioning.THIN, 1);
          extent.generation = found == null ? tables.nextDecision() : found.generation();
          if (found != null) {
            extent.locate(List.of(requireNonNull(tables.nodes.get(found.nodes().getFirst()))));
            extent.flagAll(Place.CURRENT, true);
          }
        });
    return extent;
  }

  private static long firstPid(FoundExtent fragment) {
    return fragment.pid() - fragment.label().slot();
  }
}
