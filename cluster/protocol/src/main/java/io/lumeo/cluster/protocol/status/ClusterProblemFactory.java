package io.lumeo.cluster.protocol.status;

import io.lumeo.cluster.protocol.SoftwareVersion;
import io.lumeo.cluster.protocol.files.ClusterFileStats;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.MessageCatalog;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// A factory for the problems in [ClusterStatus#problems]. A problem's subject is its node, or
/// empty if it concerns the whole cluster.
public final class ClusterProblemFactory {
  private ClusterProblemFactory() {}

  public static Problem quorumLost() {
    return problem(ProblemCode.QUORUM_LOST, Map.of(), RemedyAction.EXPLAIN_MASTER_EXPORT.of());
  }

  public static Problem rollbackDetected(String node) {
    return problem(
        ProblemCode.ROLLBACK_DETECTED,
        Map.of("node", node),
        RemedyAction.EXPLAIN_MASTER_EXPORT.of());
  }

  public static Problem historyUnconfirmed(String nodes) {
    return problem(
        ProblemCode.HISTORY_UNCONFIRMED,
        Map.of("nodes", nodes),
        RemedyAction.DECOMMISSION_NODE.of("NODE"));
  }

  public static Problem duplicateIdentity(String node, String address, String duplicate) {
    return problem(
        ProblemCode.DUPLICATE_IDENTITY,
        Map.of("node", node, "address", address, "duplicate", duplicate));
  }

  public static Problem datanodeFileSystemFull(String disk, String node) {
    return problem(ProblemCode.DATANODE_FILE_SYSTEM_FULL, Map.of("disk", disk, "node", node));
  }

  public static Problem renewalsPending(String nodes) {
    return problem(
        ProblemCode.RENEWALS_PENDING, Map.of("nodes", nodes), RemedyAction.APPROVE_RENEWALS.of());
  }

  public static Problem nodeCertificateExpiring(String node, Instant time) {
    return problem(
        ProblemCode.NODE_CERTIFICATE_EXPIRING, Map.of("node", node, "time", format(time)));
  }

  public static Problem adminCertificateExpiring(String name, Instant time) {
    return problem(
        ProblemCode.ADMIN_CERTIFICATE_EXPIRING, Map.of("node", name, "time", format(time)));
  }

  public static Problem caCertificateExpiring(Instant from, Instant time) {
    return problem(
        ProblemCode.CA_CERTIFICATE_EXPIRING,
        Map.of("from", format(from), "time", format(time)),
        RemedyAction.ISSUE_CREDENTIALS.of());
  }

  /// Reports that the clock of the leader is not trusted.
  ///
  /// @param isPlausible whether downtime or drift may explain the difference, so that expiry
  ///   continues
  public static Problem clockJumped(String master, ClusterTime time, boolean isPlausible) {
    return problem(
        isPlausible ? ProblemCode.EXPIRY_DELAYED : ProblemCode.CLOCK_JUMPED,
        Map.of("node", master, "time", format(time.wall()), "expected", format(time.expected())),
        RemedyAction.ACCEPT_CLOCK.of());
  }

  /// Returns the problems of one master's metadata disk.
  public static List<Problem> masterProblems(MasterHealth health, boolean isLeader) {
    var node = Map.of("node", health.node());
    var problems = new ArrayList<Problem>();
    if (health.diskNearlyFull()) {
      problems.add(
          problem(isLeader ? ProblemCode.MASTER_DISK_FULL : ProblemCode.FOLLOWER_DISK_FULL, node));
    }
    if (health.diskStalled()) {
      problems.add(problem(ProblemCode.MASTER_DISK_STALLED, node));
    }
    if (health.isRecovering()) {
      problems.add(problem(ProblemCode.MASTER_RECOVERING, node));
    } else if (!health.quarantined().isEmpty()) {
      problems.add(
          problem(
              ProblemCode.MASTER_RECOVERED,
              Map.of(
                  "node", health.node(), "directories", String.join(", ", health.quarantined()))));
    }
    return problems;
  }

  public static Problem masterMemoryFull(int percent) {
    return problem(ProblemCode.MASTER_MEMORY_FULL, Map.of("percent", percent));
  }

  public static Problem masterDown(String node) {
    return problem(ProblemCode.MASTER_DOWN, Map.of("node", node));
  }

  public static Problem datanodeDown(String node) {
    return problem(ProblemCode.DATANODE_DOWN, Map.of("node", node));
  }

  public static Problem gatewayDown(String node) {
    return problem(ProblemCode.GATEWAY_DOWN, Map.of("node", node));
  }

  public static Problem heartbeatsMissing(String node, String master) {
    return problem(ProblemCode.HEARTBEATS_MISSING, Map.of("node", node, "master", master));
  }

  public static Problem largePacketsDropped(String node, String master) {
    return problem(ProblemCode.LARGE_PACKETS_DROPPED, Map.of("node", node, "master", master));
  }

  public static Problem evictionsRepeated(String node, long count, long minutes) {
    return problem(
        ProblemCode.EVICTIONS_REPEATED, Map.of("node", node, "count", count, "minutes", minutes));
  }

  public static Problem datanodesSaturated(String nodes) {
    return problem(ProblemCode.DATANODES_SATURATED, Map.of("nodes", nodes));
  }

  public static Problem tierThrottled(String node) {
    return problem(ProblemCode.TIER_THROTTLED, Map.of("node", node));
  }

  public static Problem datanodeDecommissioned(String node) {
    return problem(ProblemCode.DATANODE_DECOMMISSIONED, Map.of("node", node));
  }

  public static Problem maintenanceOverdue(String node, long hours) {
    return problem(
        ProblemCode.MAINTENANCE_OVERDUE,
        Map.of("node", node, "hours", hours),
        RemedyAction.END_MAINTENANCE.of(node));
  }

  public static Problem datanodeDiskFailed(String disk, String node, String reason) {
    return problem(
        ProblemCode.DATANODE_DISK_FAILED, Map.of("disk", disk, "node", node, "reason", reason));
  }

  public static Problem datanodeDiskFull(String disk, String node, long percent) {
    return problem(
        ProblemCode.DATANODE_DISK_FULL, Map.of("disk", disk, "node", node, "percent", percent));
  }

  /// Reports that files no longer fit, and how much space deleting would free.
  public static Problem uploadsRefused(ClusterFileStats totals) {
    return problem(
        ProblemCode.UPLOADS_REFUSED,
        Map.of(
            "garbage",
            HumanFormat.bytes(totals.garbageBytes()),
            "retained",
            HumanFormat.bytes(totals.minRetainedBytes())),
        RemedyAction.FREE_FILE_SPACE.of());
  }

  public static Problem fragmentsShareZone(long data, long parity, long fragments, long unplaced) {
    return problem(
        ProblemCode.FRAGMENTS_SHARE_ZONE,
        Map.of("data", data, "parity", parity, "fragments", fragments, "unplaced", unplaced));
  }

  public static Problem datanodeStale(String node) {
    return problem(ProblemCode.DATANODE_STALE, Map.of("node", node));
  }

  public static Problem extentsOrphaned(long count) {
    return problem(
        ProblemCode.EXTENTS_ORPHANED, Map.of("count", count), RemedyAction.SHOW_RESTORE.of());
  }

  public static Problem segmentsHeld(long count) {
    return problem(
        ProblemCode.SEGMENTS_HELD, Map.of("count", count), RemedyAction.RECOVER_FILES.of());
  }

  public static Problem fileDataMissing(long segments) {
    return problem(
        ProblemCode.FILE_DATA_MISSING, Map.of("count", segments), RemedyAction.RECOVER_FILES.of());
  }

  public static Problem expiryPaused() {
    return problem(ProblemCode.EXPIRY_PAUSED, Map.of(), RemedyAction.RESUME_EXPIRY.of());
  }

  public static Problem backupRunning() {
    return problem(ProblemCode.BACKUP_RUNNING, Map.of());
  }

  public static Problem extentsUnreadable(long extents, String volumes) {
    return problem(
        ProblemCode.EXTENTS_UNREADABLE,
        Map.of("extents", extents, "volumes", volumes),
        RemedyAction.EXPLAIN_SALVAGE.of());
  }

  public static Problem extentsUnrecoverable(long extents, String volumes) {
    return problem(
        ProblemCode.EXTENTS_UNRECOVERABLE,
        Map.of("extents", extents, "volumes", volumes),
        RemedyAction.EXPLAIN_SALVAGE.of());
  }

  /// Reports that writes to a volume wait, with the command that lets them continue.
  public static Problem belowMinReplicas(String volume, int available, int minimum) {
    return problem(
        ProblemCode.BELOW_MIN_REPLICAS,
        Map.of("volumes", volume, "available", available, "minimum", minimum),
        setMinReplicas(volume, available));
  }

  /// Like [#belowMinReplicas(String, int, int)], for the files of a rule.
  public static Problem belowMinReplicas(DirectoryStorageRule rule, int available, int minimum) {
    return problem(
        ProblemCode.BELOW_MIN_REPLICAS,
        Map.of("volumes", "files in /" + rule.prefix(), "available", available, "minimum", minimum),
        setMinReplicas(rule, available));
  }

  public static Remedy setMinReplicas(String volume, int minimum) {
    return RemedyAction.SET_VOLUME_OPTION.of(volume, "min-replicas=" + minimum);
  }

  public static Remedy setMinReplicas(DirectoryStorageRule rule, int minimum) {
    return RemedyAction.SET_DIRECTORY_MIN_REPLICAS.of("/" + rule.prefix(), minimum);
  }

  public static Problem placementViolated(long extents) {
    return problem(ProblemCode.PLACEMENT_VIOLATED, Map.of("extents", extents));
  }

  public static Problem repairBlocked(long extents, String reason) {
    return problem(ProblemCode.REPAIR_BLOCKED, Map.of("extents", extents, "reason", reason));
  }

  public static Problem erasureCodingBlocked(long extents, String reason) {
    return problem(
        ProblemCode.ERASURE_CODING_BLOCKED, Map.of("extents", extents, "reason", reason));
  }

  public static Problem protocolConflict(String node, SoftwareVersion version, String reason) {
    return problem(
        ProblemCode.PROTOCOL_CONFLICT, Map.of("node", node, "version", version, "reason", reason));
  }

  private static Problem problem(ProblemCode code, Map<String, ?> arguments) {
    return problem(code, arguments, Remedy.manual(""));
  }

  private static Problem problem(ProblemCode code, Map<String, ?> arguments, Remedy remedy) {
    var problem =
        Problem.of(code, Objects.toString(arguments.get("node"), ""), "").withArguments(arguments);
    return problem.withRemedies(
        MessageCatalog.remedy(code, problem.arguments()).map(remedy::withInstruction).stream()
            .toList());
  }

  private static String format(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
