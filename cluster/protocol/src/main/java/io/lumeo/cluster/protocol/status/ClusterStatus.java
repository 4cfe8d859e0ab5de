package io.lumeo.cluster.protocol.status;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.SoftwareVersion;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Severity;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The status of a cluster as shown to users. Sizes are in bytes and include all replicas.
///
/// @param stale whether it comes from a master that could not confirm its leadership
/// @param problems most urgent first; see [ClusterProblemFactory]
/// @param versions the version that each node last reported to the leader; empty if stale
/// @param datanodeStats statistics of the datanodes whose heartbeats reach the leader
@RecordBuilder
public record ClusterStatus(
    String uuid,
    boolean stale,
    ExtentGeometry geometry,
    ClusterTimeouts timings,
    ReplicatedLog.RaftStatus masters,
    List<DatanodeInfo> datanodes,
    List<GatewayInfo> gateways,
    SpaceUsage space,
    RepairStatus healing,
    List<Problem> problems,
    List<NodeVersion> versions,
    List<DatanodeStats> datanodeStats)
    implements ClusterStatusRecordBuilder.With {

  /// Whether all data is fully replicated and no action is required. All interfaces use this
  /// definition of cluster health.
  public boolean isHealthy() {
    return !stale
        && healing.degraded() + healing.unavailable() + healing.damaged() == 0
        && actionRequired().isEmpty();
  }

  /// The [#problems] that make the cluster unhealthy.
  public List<Problem> actionRequired() {
    return problems.stream().filter(problem -> !isInformational(problem)).toList();
  }

  /// The [#problems] that only report on load, on the past, or on work that an operator has
  /// started.
  public List<Problem> informationalProblems() {
    return problems.stream().filter(this::isInformational).toList();
  }

  private boolean isInformational(Problem problem) {
    return problem.severity() == Severity.INFO
        || ((problem.code() == ProblemCode.REPAIR_BLOCKED
                || problem.code() == ProblemCode.EVICTIONS_REPEATED)
            && healing.degraded() + healing.unavailable() + healing.damaged() == 0);
  }

  /// The [#problems] without the names of volumes, for unauthenticated clients.
  public List<Problem> publicProblems() {
    return problems.stream()
        .map(problem ->
            problem.arguments().containsKey("volumes")
                ? problem
                    .withArguments(Map.of("volumes", "some volumes or files"))
                    .withRemedies(
                        problem.remedies().stream().filter(it -> it.arguments().isEmpty()).toList())
                : problem)
        .toList();
  }

  /// The datanodes that send no heartbeats and are not yet declared down.
  public List<String> suspectedDatanodes() {
    return problems.stream()
        .filter(problem -> problem.code() == ProblemCode.HEARTBEATS_MISSING)
        .map(Problem::subject)
        .toList();
  }

  /// Returns this status with more problems: critical ones first, and the others last.
  public ClusterStatus withAddedProblems(List<Problem> added) {
    var all = new ArrayList<>(problems);
    added.forEach(it -> all.add(it.severity() == Severity.CRITICAL ? 0 : all.size(), it));
    return added.isEmpty() ? this : withProblems(List.copyOf(all));
  }

  /// The first of the [#problems] with this code.
  public Optional<Problem> problem(ProblemCode code) {
    return problems.stream().filter(problem -> problem.code() == code).findFirst();
  }

  /// Returns the reason why the leader has halted; empty if it is serving.
  public Optional<Problem> haltReason() {
    return problem(ProblemCode.ROLLBACK_DETECTED)
        .or(() -> problem(ProblemCode.HISTORY_UNCONFIRMED));
  }

  /// Returns the statistics of one datanode.
  public Optional<DatanodeStats> datanodeStats(String node) {
    return datanodeStats.stream().filter(each -> each.node().equals(node)).findFirst();
  }

  /// Whether a datanode is known to have `wal_sync_mode: async`.
  public boolean hasAsyncWal(String node) {
    return datanodeStats(node).filter(DatanodeStats::asyncWal).isPresent();
  }

  /// Whether writers have waited for a demotion on a datanode within the last minute.
  public boolean isThrottled(String node) {
    return datanodeStats(node).map(DatanodeStats::throttled).orElse(false);
  }

  public record NodeVersion(String node, SoftwareVersion software) {}

  /// The status of a datanode.
  ///
  /// @param safeToStop whether every extent has a current replica on another datanode that is up,
  ///   and no volume needs this one for its minimum, also without the nodes in maintenance
  /// @param remainingExtents the extents that a decommission has yet to move
  public record DatanodeInfo(
      DatanodeStatus status,
      boolean up,
      NodeMode mode,
      SpaceUsage space,
      int extents,
      boolean safeToStop,
      int remainingExtents) {}

  /// The status of a gateway.
  ///
  /// @param uri the URI for clients, with `{name}` in place of the volume name
  /// @param s3 the URL of its S3 endpoint; null if it has none
  public record GatewayInfo(
      String node,
      String address,
      String host,
      String uri,
      boolean up,
      int volumes,
      @Nullable NbdTlsListener tls,
      @JsonInclude(NON_NULL) @Nullable String s3) {}

  /// The space usage of one datanode or of the cluster.
  ///
  /// @param validBytes the capacity of the working disks
  /// @param allocatedBytes thick extents, reported thin usage, and thin extents not yet reported
  /// @param promisedBytes space admitted for extents that the next scan makes thick
  /// @param usedBytes the actual disk usage
  /// @param reserveBytes the space that placement keeps free for repair and copy-on-write
  public record SpaceUsage(
      long validBytes,
      long failedBytes,
      long allocatedBytes,
      long promisedBytes,
      long thinUsedBytes,
      long usedBytes,
      long reserveBytes) {}

  /// The status of repair and rebalancing.
  ///
  /// @param degraded extents with fewer current replicas up than their target
  /// @param unavailable extents with no current replica up
  /// @param repairedReplicas damaged replicas that this leader has repaired
  /// @param waiting the reasons why repair, decommission or rebalance are waiting
  /// @param unreadableVolumes display names of the first few volumes with an unavailable extent
  /// @param overdueDatanodes datanodes that have been in maintenance for too long
  public record RepairStatus(
      int extents,
      int degraded,
      int unavailable,
      int damaged,
      long repairedReplicas,
      boolean rebalancing,
      long bytesPerSecond,
      List<CopyProgress> copies,
      List<WaitReason> waiting,
      List<String> unreadableVolumes,
      List<String> overdueDatanodes) {}

  public record CopyProgress(
      long pid, String target, String purpose, long copiedBytes, long remainingBytes) {}

  public record WaitReason(int extents, String reason) {}
}
