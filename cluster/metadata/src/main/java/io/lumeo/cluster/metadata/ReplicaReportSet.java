package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The replica reports of all datanodes, as input to a [MasterRestoreReconciler]. Not thread-safe.
public final class ReplicaReportSet {
  /// A replica on a datanode.
  public record ReportedReplica(String node, ReplicaReport report) {}

  /// The latest generation of an extent that has a complete replica. It contains all flushed writes
  /// even if it was never committed: only current replicas are prepared for a generation, and once
  /// one is prepared, no write is acknowledged in an older generation.
  public record LatestGeneration(long generation, List<ReportedReplica> replicas) {
    public List<String> nodes() {
      return replicas.stream().map(ReportedReplica::node).toList();
    }

    public @Nullable ReplicaLabel label() {
      return replicas.getFirst().report().label();
    }
  }

  private final TreeMap<String, DatanodeStatus> nodes = new TreeMap<>();
  private final TreeMap<Long, List<ReportedReplica>> replicas = new TreeMap<>();
  private final TreeMap<String, Set<String>> absentDisks = new TreeMap<>();
  private @Nullable List<EnrolledPeer> revoked = List.of();
  private long maxCommandIndex;
  private long maxPid;

  /// Creates an empty set.
  public ReplicaReportSet() {}

  /// Adds the full report of a datanode. Call once per datanode.
  public void add(
      DatanodeStatus status, DatanodeRequest.HighWaterMarks highest, List<ReplicaReport> reports) {
    nodes.put(status.node(), status);
    maxCommandIndex = Math.max(maxCommandIndex, highest.commandIndex());
    maxPid = Math.max(maxPid, highest.pid());
    for (var report : reports) {
      replicas
          .computeIfAbsent(report.pid(), _ -> new ArrayList<>(3))
          .add(new ReportedReplica(status.node(), report));
    }
  }

  /// Sets the revocations that the master stored with its certificate, or null if the CA is new.
  public void setRevoked(@Nullable List<EnrolledPeer> known) {
    revoked = known;
  }

  /// Records the disks that are missing from the report of a datanode.
  public void setAbsentDisks(String node, Set<String> disks) {
    absentDisks.put(node, disks);
  }

  Set<String> absentDisks(String node) {
    return absentDisks.getOrDefault(node, Set.of());
  }

  @Nullable List<EnrolledPeer> revoked() {
    return revoked;
  }

  Collection<DatanodeStatus> nodes() {
    return nodes.values();
  }

  long maxCommandIndex() {
    return maxCommandIndex;
  }

  long maxPid() {
    return maxPid;
  }

  /// Returns the pids in ascending order.
  Set<Long> pids() {
    return replicas.keySet();
  }

  List<ReportedReplica> replicasOf(long pid) {
    return replicas.getOrDefault(pid, List.of());
  }

  Optional<LatestGeneration> latestGeneration(long pid) {
    var complete =
        replicasOf(pid).stream().filter(it -> it.report().state() != ReplicaState.SYNCING).toList();
    return complete.stream()
        .map(it -> it.report().generation())
        .max(Comparator.naturalOrder())
        .map(generation ->
            new LatestGeneration(
                generation,
                complete.stream().filter(it -> it.report().generation() == generation).toList()));
  }
}
