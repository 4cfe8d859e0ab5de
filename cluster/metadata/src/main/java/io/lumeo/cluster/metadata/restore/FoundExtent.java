package io.lumeo.cluster.metadata.restore;

import io.lumeo.cluster.metadata.Census;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.ReplicaLabel;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;

/// An extent that exists on datanodes but belongs to no volume of a restored state.
///
/// @param nodes the datanodes that hold its latest generation, `generation`
public record FoundExtent(
    long pid, long generation, ReplicaLabel label, int mappedBlocks, List<String> nodes) {

  /// Creates an orphan from replica reports. An unlabeled extent is treated as a volume of its own.
  public static FoundExtent of(long pid, Census.Newest newest, Geometry geometry) {
    var label = newest.label();
    return new FoundExtent(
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
  public static Collection<FoundExtent> newestOfEachSlot(List<FoundExtent> group) {
    var newest = new TreeMap<Integer, FoundExtent>();
    for (var found : group) {
      newest.merge(
          found.label().slot(),
          found,
          (one, other) -> one.generation() > other.generation() ? one : other);
    }
    return newest.values();
  }

  public static long sizeBytes(List<FoundExtent> group) {
    return group.stream().mapToLong(found -> found.label().sizeBytes()).max().orElse(0);
  }
}
