package io.lumeo.cluster.master.files;

import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.problem.Problem;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Keeps uploads out of the datanodes' reserve, so that compaction can always use it. Only spans
/// that are in flight when a datanode becomes full get past that limit.
public final class FileSpacePolicy {
  /// The bytes committed to a datanode since one of its reports.
  private record Unreported(DatanodeStatus since, long bytes) {}

  private final ClusterState state;
  private final Map<String, Unreported> unreported = new HashMap<>();

  FileSpacePolicy(ClusterState state) {
    this.state = state;
  }

  /// Returns a problem if the cluster stores files, and has no space for those of some rule.
  public static Optional<Problem> problem(ClusterState state) {
    var totals = state.files().totals();
    var space = new FileSpacePolicy(state);
    return totals.segments() == 0
            || state.files().rules().stream()
                .map(DirectoryStorageRule::redundancy)
                .distinct()
                .allMatch(it -> space.fits(it, state.geometry().blockBytes(), false))
        ? Optional.empty()
        : Optional.of(ClusterProblemFactory.uploadsRefused(totals));
  }

  void onWritten(FileSegment segment, int bytes) {
    for (var replica : segment.slot().current()) {
      state
          .node(replica.node())
          .ifPresent(node ->
              unreported.put(
                  node.id(), new Unreported(node.status(), unreportedBytes(node.id()) + bytes)));
    }
  }

  boolean acceptsUploads(FileSegment segment) {
    return segment.slot().current().stream()
        .allMatch(it ->
            state.freeBytes(it.node()) - unreportedBytes(it.node())
                >= state.geometry().blockBytes());
  }

  /// Every replica must fit, because repair would put a missing one into the reserve.
  boolean fits(RedundancyPolicy redundancy, long bytes, boolean withReserve) {
    var free = state.freeBytes(withReserve);
    return free.entrySet().stream()
            .filter(it -> it.getValue() - unreportedBytes(it.getKey()) >= bytes)
            .count()
        >= Math.min(redundancy.replicas(), free.size());
  }

  /// Whether a datanode has less space left for uploads than it keeps in reserve.
  boolean isNearlyFull() {
    return state.freeBytes(false).entrySet().stream()
        .anyMatch(it -> it.getValue() < state.space(it.getKey()).orElseThrow().reserveBytes());
  }

  private long unreportedBytes(String node) {
    var entry = unreported.get(node);
    return entry != null
            && state.node(node).filter(it -> it.status().equals(entry.since())).isPresent()
        ? entry.bytes()
        : 0;
  }
}
