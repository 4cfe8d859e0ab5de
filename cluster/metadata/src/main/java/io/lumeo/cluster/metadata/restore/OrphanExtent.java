package io.lumeo.cluster.metadata.restore;

import io.lumeo.cluster.metadata.ReplicaReportSet;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ReplicaLabel;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;

/// An extent that exists on datanodes but belongs to no volume of a restored state.
///
/// @param nodes the datanodes that hold its latest generation, `generation`
public record OrphanExtent(
    long pid, long generation, ReplicaLabel label, int mappedBlocks, List<String> nodes) {

  /// Creates an orphan from replica reports. An unlabeled extent is treated as a volume of its own.
  public static OrphanExtent of(
      long pid, ReplicaReportSet.LatestGeneration newest, ExtentGeometry geometry) {
    var label = newest.label();
    return new OrphanExtent(
        pid,
        newest.generation(),
        label != null ? label : new ReplicaLabel(pid, 0, 0, geometry.extentBytes()),
        newest.replicas().getFirst().report().mappedBlocks(),
        newest.nodes());
  }

  String group() {
    return label.group();
  }

  /// Returns the most recently written extent of each slot. A child always has a later generation
  /// than its parent, because a parent is never reopened.
  public static Collection<OrphanExtent> latestPerSlot(List<OrphanExtent> group) {
    var newest = new TreeMap<Integer, OrphanExtent>();
    for (var orphan : group) {
      newest.merge(
          orphan.label().slot(),
          orphan,
          (one, other) -> one.generation() > other.generation() ? one : other);
    }
    return newest.values();
  }

  public static long sizeBytes(List<OrphanExtent> group) {
    return group.stream().mapToLong(orphan -> orphan.label().sizeBytes()).max().orElse(0);
  }
}
