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

/// What the datanodes say that they hold, for a [Settlement]. Not thread-safe.
public final class Census {
  /// A replica on a datanode.
  public record Holding(String node, ReplicaReport report) {}

  /// The newest generation of an extent that is complete somewhere. It has all that was flushed,
  /// even if it was never committed: only current replicas are prepared for a generation, and
  /// nothing is acknowledged in an older one once one of them is.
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

  /// Creates an empty one.
  public Census() {}

  /// Takes all that one datanode has said, once.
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

  /// Takes the revocations that the master has kept beside its certificate, or null if the
  /// authority is a new one.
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

  /// Ascending.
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
