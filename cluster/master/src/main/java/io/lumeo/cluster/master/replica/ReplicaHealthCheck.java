package io.lumeo.cluster.master.replica;

import io.lumeo.cluster.master.term.TermContext;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// The health of an extent's current replicas, as reported by their datanodes. They are queried
/// after the extent's metadata is read, so an older generation indicates a stale replica rather
/// than a stale report.
///
/// @param healthByNode the health of each replica that responded
/// @param reconstructible whether the extent is a fragment with an unhealthy replica, and enough of
///   its stripe responded to reconstruct it
public record ReplicaHealthCheck(
    ExtentMetadata extent, Map<String, ReplicaHealth> healthByNode, boolean reconstructible) {
  /// The health of a replica that should be current.
  public enum ReplicaHealth {
    HEALTHY,
    /// Some blocks fail their checksum; the others are good.
    DAMAGED,
    /// Absent, incomplete, or of an older generation, for example after a disk was restored from a
    /// backup.
    LOST
  }

  public static CompletableFuture<ReplicaHealthCheck> run(
      TermContext term, ExtentMetadata extent, List<String> nodes) {
    return queryReplicas(term, extent, nodes)
        .thenCompose(result ->
            result.nodes(ReplicaHealth.HEALTHY).size() == result.healthByNode().size()
                ? CompletableFuture.completedFuture(result)
                : checkReconstructible(term, extent)
                    .thenApply(reconstructible ->
                        new ReplicaHealthCheck(extent, result.healthByNode(), reconstructible)));
  }

  private static CompletableFuture<Boolean> checkReconstructible(
      TermContext term, ExtentMetadata extent) {
    var stripe = term.state().stripes().ofFragment(extent.pid()).orElse(null);
    if (stripe == null || stripe.original() != null) {
      return CompletableFuture.completedFuture(stripe != null);
    }
    var others =
        stripe.fragments().stream()
            .filter(other -> other.pid() != extent.pid())
            .map(other ->
                queryReplicas(
                    term,
                    term.state().extent(other.pid()).orElseThrow(),
                    other.current().stream()
                        .filter(it -> !it.down())
                        .map(ReplicaLocation::node)
                        .toList()))
            .toList();
    return ClusterFutures.all(others)
        .thenApply(_ ->
            others.stream().filter(other -> other.resultNow().hasSource()).count()
                >= stripe.data());
  }

  private static CompletableFuture<ReplicaHealthCheck> queryReplicas(
      TermContext term, ExtentMetadata extent, List<String> nodes) {
    var healthByNode = new TreeMap<String, ReplicaHealth>();
    var request = new DatanodeRequest.InspectReplicas(List.of(extent.pid()));
    return ClusterFutures.collectFailures(
            nodes,
            node ->
                term.callDatanode(node, request, term.timings().replica())
                    .thenAccept(reports ->
                        healthByNode.put(node, classify(extent, reports.replicas().getFirst()))))
        .thenApply(_ -> new ReplicaHealthCheck(extent, healthByNode, false));
  }

  public static ReplicaHealth classify(
      ExtentMetadata extent, DatanodeRequest.ReplicaReport report) {
    if (report.generation() < extent.generation()) {
      return ReplicaHealth.LOST;
    }
    return switch (report.state()) {
      case COMPLETE -> ReplicaHealth.HEALTHY;
      case DAMAGED -> ReplicaHealth.DAMAGED;
      case SYNCING, ABSENT -> ReplicaHealth.LOST;
    };
  }

  public List<String> nodes(ReplicaHealth health) {
    return healthByNode.keySet().stream().filter(node -> healthByNode.get(node) == health).toList();
  }

  public boolean hasSource() {
    return reconstructible || !sources().isEmpty();
  }

  /// Whether datanodes responded but no source for repair remains.
  public boolean isLost() {
    return !hasSource() && !healthByNode.isEmpty();
  }

  /// Returns the replicas that can serve as sources, healthy ones first.
  public List<String> sources() {
    return Stream.concat(
            nodes(ReplicaHealth.HEALTHY).stream(), nodes(ReplicaHealth.DAMAGED).stream())
        .toList();
  }
}
