package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.Enrolled;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The replica reports of all datanodes, as input to a [Settlement]. Not thread-safe.
public final class Census {
  /// A replica on a datanode.
  public record Holding(String node, ReplicaReport report) {}

  /// The latest generation of an extent that has a complete replica. It contains all flushed writes
  /// even if it was never committed: only current replicas are prepared for a generation, and once
  /// one is prepared, no write is acknowledged in an older generation.
  public record Newest(long generation, List<Holding> replicas) {
    public List<String> nodes() {
      return replicas.stream().map(Holding::node).toList();
    }

    public @Nullable ReplicaLabel label() {
      return replicas.getFirst().report().label();
    }
  }

  private final TreeMap<String, DatanodeStatus> nodes = new TreeMap<>();
  private final TreeMap<Long, List<Holding>> replicas = new TreeMap<>();
  private @Nullable List<Enrolled> revoked = List.of();
  private long highestDecision;
  private long highestPid;

  /// Creates an empty set.
  public Census() {}

  /// Adds the full report of a datanode. Call once per datanode.
  public void add(
      DatanodeStatus status, DatanodeRequest.Highest highest, List<ReplicaReport> reports) {
    nodes.put(status.node(), status);
    highestDecision = Math.max(highestDecision, highest.decision());
    highestPid = Math.max(highestPid, highest.pid());
    for (var report : reports) {
      replicas
          .computeIfAbsent(report.pid(), _ -> new ArrayList<>(3))
          .add(new Holding(status.node(), report));
    }
  }

  /// Sets the revocations that the master stored with its certificate, or null if the CA is new.
  public void setRevoked(@Nullable List<Enrolled> known) {
    revoked = known;
  }

  @Nullable List<Enrolled> revoked() {
    return revoked;
  }

  Collection<DatanodeStatus> nodes() {
    return nodes.values();
  }

  long highestDecision() {
    return highestDecision;
  }

  long highestPid() {
    return highestPid;
  }

  /// Returns the pids in ascending order.
  Set<Long> pids() {
    return replicas.keySet();
  }

  List<Holding> holdings(long pid) {
    return replicas.getOrDefault(pid, List.of());
  }

  Optional<Newest> newest(long pid) {
    var complete =
        holdings(pid).stream().filter(it -> it.report().state() != ReplicaState.SYNCING).toList();
    return complete.stream()
        .map(it -> it.report().generation())
        .max(Comparator.naturalOrder())
        .map(generation ->
            new Newest(
                generation,
                complete.stream().filter(it -> it.report().generation() == generation).toList()));
  }
}
