package io.lumeo.cluster.protocol.status;

import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.Software;
import io.lumeo.cluster.protocol.Timings;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Severity;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The state of a cluster for people. Sizes are bytes, over all replicas.
///
/// @param stale whether it comes from a master that could not confirm that it leads
/// @param problems the most urgent first; see [ClusterProblems]
/// @param versions what the nodes ran when they last answered the leader; empty if it is stale
/// @param vitals of the datanodes whose heartbeats reach the leader
public record ClusterStatus(
    String uuid,
    boolean stale,
    Geometry geometry,
    Timings timings,
    ReplicatedLog.Status masters,
    List<Datanode> datanodes,
    List<Gateway> gateways,
    Space space,
    Healing healing,
    List<Problem> problems,
    List<Version> versions,
    List<Vitals> vitals) {

  /// Whether all data is fully replicated and no operator has to act. Every interface that shows
  /// the health of a cluster decides by this.
  public boolean isHealthy() {
    return !stale
        && healing.degraded() + healing.unavailable() + healing.damaged() == 0
        && actionRequired().isEmpty();
  }

  /// The [#problems] that make the cluster unhealthy.
  public List<Problem> actionRequired() {
    return problems.stream().filter(problem -> !isNote(problem)).toList();
  }

  /// The [#problems] that only report on work that an operator has started.
  public List<Problem> notes() {
    return problems.stream().filter(this::isNote).toList();
  }

  private boolean isNote(Problem problem) {
    return problem.severity() == Severity.INFO
        || (problem.code() == ProblemCode.REPAIR_BLOCKED
            && healing.degraded() + healing.unavailable() + healing.damaged() == 0);
  }

  /// The [#problems] without the names of volumes, for unauthenticated clients.
  public List<Problem> publicProblems() {
    return problems.stream()
        .map(problem ->
            problem.arguments().containsKey("volumes")
                ? problem.withArguments(Map.of("volumes", "some volumes or files"))
                : problem)
        .toList();
  }

  /// The datanodes that send no heartbeats and are not yet declared down.
  public List<String> unheardDatanodes() {
    return problems.stream()
        .filter(problem -> problem.code() == ProblemCode.HEARTBEATS_MISSING)
        .map(Problem::subject)
        .toList();
  }

  /// The first of the [#problems] with this code.
  public Optional<Problem> problem(ProblemCode code) {
    return problems.stream().filter(problem -> problem.code() == code).findFirst();
  }

  /// Why the leader serves nothing; empty if it serves.
  public Optional<Problem> haltReason() {
    return problem(ProblemCode.ROLLBACK_DETECTED)
        .or(() -> problem(ProblemCode.HISTORY_UNCONFIRMED));
  }

  /// Those of one datanode.
  public Optional<Vitals> vitals(String node) {
    return vitals.stream().filter(each -> each.node().equals(node)).findFirst();
  }

  /// Whether a datanode is known to have `wal_sync_mode: async`.
  public boolean hasAsyncWal(String node) {
    return vitals(node).filter(Vitals::asyncWal).isPresent();
  }

  public record Version(String node, Software software) {}

  /// A datanode.
  ///
  /// @param safeToStop whether every extent has a current replica on another datanode that is up
  /// @param remainingExtents of a decommission, those still to be moved
  public record Datanode(
      DatanodeStatus status,
      boolean up,
      NodeMode mode,
      Space space,
      int extents,
      boolean safeToStop,
      int remainingExtents) {}

  /// A gateway.
  ///
  /// @param uri what clients connect to, with `{name}` in place of a volume's name
  public record Gateway(
      String node, String address, String host, String uri, boolean up, int volumes) {}

  /// The space of a datanode or of all.
  ///
  /// @param validBytes the capacity of the disks that work
  /// @param allocatedBytes thick extents, reported thin use, and thin extents not yet reported
  /// @param promisedBytes admitted for extents that the next scan turns thick
  /// @param usedBytes what the disks really hold
  /// @param reserveBytes what placement keeps free for repair and copy-on-write
  public record Space(
      long validBytes,
      long failedBytes,
      long allocatedBytes,
      long promisedBytes,
      long thinUsedBytes,
      long usedBytes,
      long reserveBytes) {}

  /// What is being healed.
  ///
  /// @param degraded extents with fewer current replicas up than wanted
  /// @param unavailable extents with none
  /// @param mendedReplicas damaged replicas that this leader has mended
  /// @param waiting why repair, decommission or rebalance wait, if they do
  /// @param unreadableVolumes the names of the first that have an unavailable extent, for people
  /// @param overdueDatanodes those whose maintenance has lasted too long
  public record Healing(
      int extents,
      int degraded,
      int unavailable,
      int damaged,
      long mendedReplicas,
      boolean rebalancing,
      long bytesPerSecond,
      List<Copy> copies,
      List<Wait> waiting,
      List<String> unreadableVolumes,
      List<String> overdueDatanodes) {}

  public record Copy(
      long pid, String target, String purpose, long copiedBytes, long remainingBytes) {}

  public record Wait(int extents, String reason) {}
}
