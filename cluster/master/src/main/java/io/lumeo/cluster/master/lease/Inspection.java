package io.lumeo.cluster.master.lease;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Replica;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// The health of an extent's current replicas, as reported by their datanodes. They are queried
/// after the extent's metadata is read, so an older generation indicates a stale replica rather
/// than a stale report.
///
/// @param verdicts the health of each replica that responded
/// @param computable whether the extent is a fragment with an unhealthy replica, and enough of its
///     stripe responded to reconstruct it
public record Inspection(Extent extent, Map<String, Verdict> verdicts, boolean computable) {
  /// The health of a replica that should be current.
  public enum Verdict {
    SOUND,
    /// Some blocks fail their checksum; the others are good.
    DAMAGED,
    /// Absent, incomplete, or of an older generation, for example after a disk was restored from a
    /// backup.
    LOST
  }

  public static CompletableFuture<Inspection> of(Term term, Extent extent, List<String> nodes) {
    return ask(term, extent, nodes)
        .thenCompose(found ->
            found.nodes(Verdict.SOUND).size() == found.verdicts().size()
                ? CompletableFuture.completedFuture(found)
                : isComputable(term, extent)
                    .thenApply(computable -> new Inspection(extent, found.verdicts(), computable)));
  }

  private static CompletableFuture<Boolean> isComputable(Term term, Extent extent) {
    var stripe = term.state().stripes().ofFragment(extent.pid()).orElse(null);
    if (stripe == null || stripe.original() != null) {
      return CompletableFuture.completedFuture(stripe != null);
    }
    var others =
        stripe.fragments().stream()
            .filter(other -> other.pid() != extent.pid())
            .map(other ->
                ask(
                    term,
                    term.state().extent(other.pid()).orElseThrow(),
                    other.current().stream().filter(it -> !it.down()).map(Replica::node).toList()))
            .toList();
    return Futures.all(others)
        .thenApply(_ ->
            others.stream().filter(other -> other.resultNow().hasSource()).count()
                >= stripe.data());
  }

  private static CompletableFuture<Inspection> ask(Term term, Extent extent, List<String> nodes) {
    var verdicts = new TreeMap<String, Verdict>();
    var request = new DatanodeRequest.Inspect(List.of(extent.pid()));
    return Futures.failures(
            nodes,
            node ->
                term.ask(node, request, term.timings().replica())
                    .thenAccept(reports ->
                        verdicts.put(node, judge(extent, reports.replicas().getFirst()))))
        .thenApply(_ -> new Inspection(extent, verdicts, false));
  }

  public static Verdict judge(Extent extent, DatanodeRequest.ReplicaReport report) {
    if (report.generation() < extent.generation()) {
      return Verdict.LOST;
    }
    return switch (report.state()) {
      case COMPLETE -> Verdict.SOUND;
      case DAMAGED -> Verdict.DAMAGED;
      case SYNCING, ABSENT -> Verdict.LOST;
    };
  }

  public List<String> nodes(Verdict verdict) {
    return verdicts.keySet().stream().filter(node -> verdicts.get(node) == verdict).toList();
  }

  public boolean hasSource() {
    return computable || !sources().isEmpty();
  }

  /// Whether datanodes responded but no source for repair remains.
  public boolean isLost() {
    return !hasSource() && !verdicts.isEmpty();
  }

  /// Returns the replicas that can serve as sources, healthy ones first.
  public List<String> sources() {
    return Stream.concat(nodes(Verdict.SOUND).stream(), nodes(Verdict.DAMAGED).stream()).toList();
  }
}
