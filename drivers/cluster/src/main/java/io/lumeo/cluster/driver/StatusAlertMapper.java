package io.lumeo.cluster.driver;

import static io.lumeo.cluster.driver.ClusterInventoryMapper.POOL;

import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.Severity;
import java.util.List;

/// Maps the problems in a cluster status to alerts, skipping duplicates.
///
/// @param alerts the alerts already raised by the health check; modified in place
record StatusAlertMapper(ClusterStatus status, List<Problem> alerts) {
  void addAll() {
    status.problems().forEach(this::add);
  }

  /// The problem under the code of its alert rule. A code of a newer version raises a generic
  /// alert.
  static Problem alertOf(Problem reported) {
    var code = reported.code().alert().orElse(ProblemCode.CLUSTER_PROBLEM);
    boolean isOfPool =
        reported.subject().isEmpty()
            || code == ProblemCode.DISK_NEARLY_FULL
            || code == ProblemCode.MASTERS_ROLLED_BACK;
    return Problem.of(code, isOfPool ? POOL : reported.subject(), reported.title())
        .withSeverity(reported.severity())
        .withRemedies(reported.remedies().stream().map(StatusAlertMapper::asSentence).toList());
  }

  private void add(Problem reported) {
    var alert = alertOf(reported);
    switch (reported.code()) {
      case QUORUM_LOST,
          ROLLBACK_DETECTED,
          HISTORY_UNCONFIRMED,
          DATANODE_FILE_SYSTEM_FULL,
          MASTER_DOWN,
          DATANODE_DOWN,
          GATEWAY_DOWN,
          DATANODE_DISK_FAILED,
          BELOW_MIN_REPLICAS,
          EXTENTS_UNREADABLE -> {} // the health check always reports these
      case HEARTBEATS_MISSING, MAINTENANCE_OVERDUE -> {
        if (!has(ProblemCode.NODE_DOWN, alert.subject())) {
          alerts.add(alert);
        }
      }
      case DATANODE_STALE, PROTOCOL_CONFLICT -> {
        // A refused node counts as down, but starting it would not help.
        alerts.removeIf(
            it -> it.code() == ProblemCode.NODE_DOWN && it.subject().equals(alert.subject()));
        alerts.add(alert);
      }
      case REPAIR_BLOCKED -> addBlockedRepair(alert);
      default -> alerts.add(alert);
    }
  }

  private void addBlockedRepair(Problem alert) {
    if (has(ProblemCode.REPLICAS_MISSING, POOL)
        || has(ProblemCode.REPLICA_DAMAGED, POOL)
        || has(ProblemCode.DATA_UNAVAILABLE, POOL)) {
      return;
    }
    alerts.add(
        status.healing().degraded() > 0
            ? alert
            : Problem.of(ProblemCode.CLUSTER_PROBLEM, POOL, alert.detail())
                .withSeverity(Severity.INFO));
  }

  private boolean has(ProblemCode code, String subject) {
    return alerts.stream().anyMatch(it -> it.code() == code && it.subject().equals(subject));
  }

  /// In a status line, a remedy is a clause. In an alert, it stands alone.
  private static Remedy asSentence(Remedy remedy) {
    var clause = remedy.instruction();
    return remedy.withInstruction(
        Character.toUpperCase(clause.charAt(0))
            + clause.substring(1)
            + (remedy.endsWithCommand() ? "" : "."));
  }
}
