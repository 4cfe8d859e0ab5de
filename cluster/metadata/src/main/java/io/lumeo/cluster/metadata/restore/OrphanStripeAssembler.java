package io.lumeo.cluster.metadata.restore;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.metadata.files.FileSegmentRow;
import io.lumeo.cluster.metadata.rules.VolumeTransaction;
import io.lumeo.cluster.metadata.stripes.StripeCommandHandler;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.PackedReplicaState;
import io.lumeo.cluster.metadata.tables.VolumeLineage;
import java.util.Arrays;
import java.util.List;

/// Reassembles a stripe from orphan fragments after a restore.
public final class OrphanStripeAssembler {
  private final ClusterMetadataTables tables;

  public OrphanStripeAssembler(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  /// Replaces a segment's volume with its stripe if enough fragments exist; repair reconstructs the
  /// rest. If there were several encoding attempts, only the last can have finished.
  public boolean replace(FileSegmentRow segment, List<OrphanExtent> group) {
    var erasureCoding = segment.redundancy.erasureCoding();
    long first = group.stream().mapToLong(OrphanStripeAssembler::firstPid).max().orElseThrow();
    var fragments = group.stream().filter(orphan -> firstPid(orphan) == first).toList();
    if (erasureCoding == null || fragments.size() < erasureCoding.data()) {
      return false;
    }
    int blocks = (int) (OrphanExtent.sizeBytes(fragments) / tables.geometry.blockBytes());
    var original = requireNonNull(tables.volumes.get(segment.volume()));
    var source = original.volume;
    var slots = new ExtentRow[erasureCoding.data() + erasureCoding.parity()];
    var transaction = new VolumeTransaction(tables);
    transaction.remove(original);
    var row =
        transaction.add(
            new StripeCommandHandler(tables)
                .stripeVolume(source, source.uuid(), source.name(), slots.length),
            VolumeLineage.ofStripe(first, erasureCoding.data(), blocks));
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

  private ExtentRow fragment(ClusterVolumeRow row, long pid) {
    var orphan = tables.backups.orphans.remove(pid);
    var extent = new ExtentRow(pid, 0, row.lineage, ExtentProvisioningType.THIN);
    tables.extents.add(extent);
    tables.accounting.account(extent, 1);
    tables.updateVersioned(
        extent,
        () -> {
          extent.adjustRefCount(row.volume, 1);
          extent.generation = orphan == null ? tables.nextCommandIndex() : orphan.generation();
          if (orphan != null) {
            extent.assignTo(List.of(requireNonNull(tables.nodes.get(orphan.nodes().getFirst()))));
            extent.setFlagsOnAll(PackedReplicaState.CURRENT, true);
          }
        });
    return extent;
  }

  private static long firstPid(OrphanExtent fragment) {
    return fragment.pid() - fragment.label().slot();
  }
}
