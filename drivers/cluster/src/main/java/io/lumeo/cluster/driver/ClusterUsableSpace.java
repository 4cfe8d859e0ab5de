package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.storage.ReplicatedSpace;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;

/// The capacity of a cluster in bytes of client data. Only datanodes that accept new replicas
/// count, without their repair reserve.
///
/// @param replicas of each byte: the default, or the number of those datanodes if that is smaller
public record ClusterUsableSpace(long sizeBytes, long freeBytes, int replicas) {
  static ClusterUsableSpace of(ClusterStatus status) {
    return of(status, acceptsReplicas(status));
  }

  private static Predicate<ClusterStatus.DatanodeInfo> acceptsReplicas(ClusterStatus status) {
    var unresponsive = status.suspectedDatanodes();
    return node ->
        node.up()
            && node.mode() == NodeMode.IN_SERVICE
            && !unresponsive.contains(node.status().node());
  }

  private static ClusterUsableSpace of(
      ClusterStatus status, Predicate<ClusterStatus.DatanodeInfo> counts) {
    var nodes =
        status.datanodes().stream()
            .filter(counts)
            .map(ClusterStatus.DatanodeInfo::space)
            .filter(space -> space.validBytes() > 0)
            .toList();
    int replicas = Math.clamp(nodes.size(), 1, ClusterVolumeOptions.DEFAULT_REPLICAS);
    return new ClusterUsableSpace(
        placeableBytes(nodes, replicas, it -> it.validBytes() - it.reserveBytes()),
        placeableBytes(
            nodes,
            replicas,
            it -> it.validBytes() - it.reserveBytes() - it.allocatedBytes() - it.promisedBytes()),
        replicas);
  }

  /// Returns the space of the cluster's pool. Its allocated space is reserved in the same
  /// proportion as the raw space. Data counts also while its datanode is away, so only the free
  /// space shrinks then.
  static ReplicatedSpace ofPool(ClusterStatus status) {
    var usable = of(status);
    var holding = of(status, acceptsReplicas(status).or(node -> node.extents() > 0));
    long allocated = holding.sizeBytes - holding.freeBytes;
    long rawAllocated = status.space().allocatedBytes() + status.space().promisedBytes();
    double written = Math.min(1, (double) status.space().usedBytes() / Math.max(1, rawAllocated));
    return new ReplicatedSpace(
        allocated + usable.freeBytes,
        allocated,
        allocated - Math.round(allocated * written),
        usable.replicas);
  }

  /// A datanode holds at most one replica of a byte. So however large the k largest are, the others
  /// must hold all but k replicas.
  private static long placeableBytes(
      List<ClusterStatus.SpaceUsage> nodes,
      int replicas,
      ToLongFunction<ClusterStatus.SpaceUsage> rawBytes) {
    long[] ascending =
        nodes.stream().mapToLong(rawBytes).map(bytes -> Math.max(0, bytes)).sorted().toArray();
    return LongStream.range(0, replicas)
        .map(k -> LongStream.of(ascending).limit(ascending.length - k).sum() / (replicas - k))
        .min()
        .orElseThrow();
  }
}
