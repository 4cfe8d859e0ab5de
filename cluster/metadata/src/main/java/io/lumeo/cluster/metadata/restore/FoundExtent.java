package io.lumeo.cluster.metadata.restore;

import io.lumeo.cluster.metadata.Census;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.ReplicaLabel;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;

/// An extent that datanodes hold and that no volume of a restored state refers to.
///
/// @param nodes those that have its newest generation, which is `generation`
public record FoundExtent(
    long pid, long generation, ReplicaLabel label, int mappedBlocks, List<String> nodes) {

  /// One that has no label counts as a volume of its own.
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

  /// For each slot the one that was written last. A child is younger than its parent's last
  /// generation, since a parent is never opened again.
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
