package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.VolumeLineage;
import io.lumeo.cluster.protocol.NodeMode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/// Decides whether a datanode can leave, for a while or for good, beside those that are leaving
/// already. It visits only the extents of leaving nodes.
final class NodeDepartureCheck {
  private final ClusterMetadataTables tables;
  private final ToIntFunction<String> minReplicas;
  private final Map<VolumeLineage, Integer> minimums = new HashMap<>();

  /// @param minReplicas of a volume, by its uuid
  NodeDepartureCheck(ClusterMetadataTables tables, ToIntFunction<String> minReplicas) {
    this.tables = tables;
    this.minReplicas = minReplicas;
  }

  /// See [ClusterState#nodesNeededBesideMaintenance].
  Set<String> neededBesideMaintenance() {
    var needed = new TreeSet<String>();
    for (var node : inMode(NodeMode.MAINTENANCE)) {
      for (var extent : writtenExtents(node)) {
        var holders = holders(extent);
        long leaving = holders.stream().filter(it -> it.mode == NodeMode.MAINTENANCE).count();
        for (var holder : holders) {
          long stopped = leaving + (holder.mode == NodeMode.MAINTENANCE ? 0 : 1);
          if (stopped > 1 && holders.size() - stopped < neededHolders(extent)) {
            needed.add(holder.id());
          }
        }
      }
    }
    return needed;
  }

  /// See [ClusterState#modeRefusal].
  Optional<String> refusal(String id, NodeMode mode) {
    var node = tables.nodes.get(id);
    if (node == null || node.mode == mode) {
      return Optional.empty();
    }
    return switch (mode) {
      case IN_SERVICE -> Optional.empty();
      case MAINTENANCE -> writeRefusal(node, true);
      case DECOMMISSIONING -> decommissionRefusal(node).or(() -> writeRefusal(node, false));
    };
  }

  /// A node is always admitted while no other is away, and is told when it is safe to stop. So is
  /// one that is down, which blocks nothing more by its mode.
  private Optional<String> writeRefusal(DatanodeRow node, boolean willStop) {
    var others = tables.nodes.values().stream().filter(it -> it != node).toList();
    var away = others.stream().filter(it -> !it.acceptsReplicas()).map(DatanodeRow::id).toList();
    if (away.isEmpty() || !node.up) {
      return Optional.empty();
    }
    int staying = others.size() - away.size();
    boolean blocksNewData =
        node.acceptsReplicas()
            && tables.volumes.values().stream().anyMatch(row -> minimum(row) > staying);
    return blocksNewData || (willStop && neededBesideMaintenance().contains(node.id()))
        ? Optional.of(
            "without both %s and %s, too few replicas remain to read or write; bring %2$s back into service first"
                .formatted(node.id(), String.join(", ", away)))
        : Optional.empty();
  }

  private Optional<String> decommissionRefusal(DatanodeRow node) {
    long staying =
        tables.nodes.values().stream()
            .filter(it -> it != node && it.mode != NodeMode.DECOMMISSIONING)
            .count();
    return Stream.concat(Stream.of(node), inMode(NodeMode.DECOMMISSIONING).stream())
        .flatMap(leaving -> tables.rows(leaving.located).stream())
        .filter(extent -> extent.refCount > 0)
        .map(NodeDepartureCheck::width)
        .max(Comparator.naturalOrder())
        .filter(width -> width > staying)
        .map(width ->
            "%s could never be emptied: the data needs %d datanodes, and %d would remain; add a datanode first"
                .formatted(node.id(), width, staying));
  }

  private static int width(ExtentRow extent) {
    var stripe = extent.stripe();
    return stripe == null ? extent.targetReplicas() : stripe.fragments().size();
  }

  private List<DatanodeRow> inMode(NodeMode mode) {
    return tables.nodes.values().stream().filter(node -> node.mode == mode).toList();
  }

  /// A stripe that is still being written has its original.
  private List<ExtentRow> writtenExtents(DatanodeRow node) {
    return tables.rows(node.located).stream()
        .filter(extent -> extent.refCount > 0 && extent.generation > 0)
        .filter(extent -> extent.lineage.stripe == null || extent.lineage.stripe.original() == null)
        .toList();
  }

  /// The nodes with a current replica or fragment that are up, or will return from maintenance.
  private List<DatanodeRow> holders(ExtentRow extent) {
    var stripe = extent.stripe();
    return (stripe == null ? Stream.of(extent) : stripe.fragments().stream())
        .flatMap(each -> tables.current(each).stream())
        .filter(node -> node.up || node.mode == NodeMode.MAINTENANCE)
        .toList();
  }

  private int neededHolders(ExtentRow extent) {
    var stripe = extent.stripe();
    return stripe != null
        ? stripe.data
        : minimums.computeIfAbsent(
            extent.lineage,
            lineage -> lineage.members.values().stream().mapToInt(this::minimum).max().orElse(1));
  }

  /// A snapshot is only read.
  private int minimum(ClusterVolumeRow row) {
    return row.volume.snapshot() ? 1 : minReplicas.applyAsInt(row.uuid());
  }
}
