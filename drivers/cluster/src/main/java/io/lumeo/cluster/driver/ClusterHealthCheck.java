package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.problem.Severity;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.health.RemedyAdvisor;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Derives a cluster's health and problems from its status, without side effects.
///
/// @param problems most severe first
record ClusterHealthCheck(ClusterStatus status, List<Problem> problems) {
  private static final String NO_USABLE_SPACE =
      "no free space is left, so new data cannot be fully replicated";

  static ClusterHealthCheck of(ClusterStatus status) {
    var found = new ClusterHealthCheck(status, new ArrayList<>());
    if (status.stale()) {
      // The rest of this master's status may be outdated.
      found.problems.add(
          Problem.of(
              ProblemCode.NO_QUORUM,
              ClusterInventoryMapper.POOL,
              "no quorum of masters, so this information may be outdated",
              RemedyAction.EXPLAIN_MASTER_EXPORT
                  .of()
                  .withInstruction(
                      "Start any masters that are stopped, and check the network. If most"
                          + " have lost their directories, recover from a remaining master:"
                          + " {command}")));
    } else if (status.haltReason().isPresent()) {
      found.problems.add(StatusAlertMapper.alertOf(status.haltReason().orElseThrow()));
    } else {
      found.checkExtents(status.healing());
      found.checkBlockedWrites();
      found.checkNodes();
      found.problems.sort(Comparator.comparing(Problem::code));
    }
    return found;
  }

  /// Returns at worst degraded while space remains, since unaffected volumes are still usable. The
  /// exception is a rollback of the masters, which halts the cluster.
  HealthStatus health() {
    if (!status.stale() && status.problem(ProblemCode.ROLLBACK_DETECTED).isPresent()) {
      return new HealthStatus(
          HealthStatus.State.FAILED,
          problems.getFirst().detail(),
          status.haltReason().orElseThrow().remedies());
    }
    var space = status.space();
    if (!status.stale() && space.validBytes() > 0 && space.usedBytes() >= space.validBytes()) {
      return new HealthStatus(
          HealthStatus.State.OUT_OF_SPACE,
          "the disks of the cluster are full",
          Remedy.manual("delete data, or add a disk or a datanode"));
    }
    if (!problems.isEmpty()) {
      return new HealthStatus(HealthStatus.State.DEGRADED, problems.getFirst().detail());
    }
    if (status.isHealthy()) {
      return lacksUsableSpace()
          ? new HealthStatus(HealthStatus.State.WARNING, NO_USABLE_SPACE)
          : HealthStatus.ok();
    }
    var unresponsive = status.suspectedDatanodes();
    if (!unresponsive.isEmpty()) {
      return new HealthStatus(
          HealthStatus.State.DEGRADED,
          "%s is not responding and may be down".formatted(unresponsive.getFirst()));
    }
    int degraded = status.healing().degraded();
    return degraded == 0
        ? new HealthStatus(
            HealthStatus.State.WARNING,
            status.actionRequired().getFirst().title(),
            status.actionRequired().getFirst().remedies())
        : new HealthStatus(
            HealthStatus.State.DEGRADED, "repairing " + HumanFormat.count(degraded, "extent"));
  }

  /// Returns the problems with remedies targeted at this cluster. Per-volume problems are
  /// suppressed, because one failed datanode would raise thousands of alerts.
  ///
  /// @param probeResults the reasons why nodes are unreachable, by node name
  /// @param risks problems with settings, which do not affect the health
  HealthCheckResult result(
      RemedyAdvisor advisor, Map<String, String> probeResults, List<Problem> risks) {
    var collector = new ProblemCollector(advisor.inventory());
    for (var problem : allProblems(probeResults)) {
      var remedies =
          Stream.concat(
                  problem.remedies().stream(), Stream.of(RemedyAction.SHOW_CLUSTER.of().readOnly()))
              .map(advisor::targeted);
      if (problem.code() == ProblemCode.DISK_NEARLY_FULL) {
        // As a problem of the pool, it is grouped with the alerts on the pool's usage.
        var pool = advisor.inventory().pool(status.uuid()).orElseThrow();
        collector.add(
            problem.code(),
            pool,
            problem.detail(),
            Stream.concat(advisor.deleteLargestSnapshot(pool).stream(), remedies).toList());
      } else {
        collector.add(problem.withRemedies(remedies.toList()));
      }
    }
    for (var risk : risks) {
      collector.add(risk.withRemedies(risk.remedies().stream().map(advisor::targeted).toList()));
    }
    for (var volume : advisor.inventory().volumes()) {
      if (!volume.health().isOk()) {
        collector.exempt(ProblemCode.VOLUME_DEGRADED, volume.uuid());
        collector.exempt(ProblemCode.VOLUME_FAILED, volume.uuid());
      }
    }
    return collector.result();
  }

  /// Returns the problems with their causes, plus those that do not affect cluster health.
  List<Problem> allProblems(Map<String, String> probeResults) {
    var all = new ArrayList<Problem>();
    for (var problem : problems) {
      var reasons =
          switch (problem.code()) {
            case NODE_DOWN -> Stream.ofNullable(probeResults.get(problem.subject()));
            case NO_QUORUM -> probeResults.values().stream();
            default -> Stream.<String>empty();
          };
      var detail =
          Stream.concat(Stream.of(problem.detail()), reasons).collect(Collectors.joining("; "));
      all.add(problem.withDetail(detail));
    }
    for (var datanode : status.datanodes()) {
      var node = datanode.status().node();
      if (datanode.up() && probeResults.containsKey(node)) {
        all.add(
            Problem.of(
                ProblemCode.NODE_DOWN,
                node,
                "the heartbeats of %s do not arrive at the masters; %s"
                    .formatted(node, probeResults.get(node)),
                Remedy.manual("Fix the network path from that datanode to the masters.")));
      }
      if (status.hasAsyncWal(node)) {
        all.add(
            Problem.of(
                ProblemCode.WAL_ASYNC,
                node,
                "%s has 'wal_sync_mode' set to 'async'".formatted(node),
                Remedy.manual(
                    "Set 'wal_sync_mode' to 'sync' and restart the datanode, unless the"
                        + " volumes can be recreated.")));
      }
    }
    if (!status.stale()) {
      new StatusAlertMapper(status, all).addAll();
    }
    if (!health().isOk() && all.stream().allMatch(it -> it.severity() == Severity.INFO)) {
      all.add(healthProblem());
    }
    var versions =
        status.versions().stream().map(it -> it.software().toString()).distinct().sorted().toList();
    if (versions.size() > 1) {
      all.add(
          Problem.of(
              ProblemCode.VERSIONS_MIXED,
              ClusterInventoryMapper.POOL,
              "the nodes run these versions: %s".formatted(String.join(", ", versions)),
              Remedy.manual("Finish the upgrade.")));
    }
    all.addAll(ClusterBottleneckDetector.detect(status.datanodeStats()));
    return all;
  }

  /// Explains an unhealthy state that no other problem covers. Missing replicas are only
  /// informational during maintenance.
  private Problem healthProblem() {
    var reason = health().reason();
    if (lacksUsableSpace() && status.isHealthy()) {
      return Problem.of(
          ProblemCode.DISK_NEARLY_FULL,
          ClusterInventoryMapper.POOL,
          reason,
          Remedy.manual("Delete snapshots, rebalance, or add a disk or a datanode."));
    }
    boolean isPlanned =
        status.datanodes().stream().anyMatch(node -> node.mode() == NodeMode.MAINTENANCE);
    return Problem.of(ProblemCode.CLUSTER_PROBLEM, ClusterInventoryMapper.POOL, reason)
        .withSeverity(isPlanned ? Severity.INFO : Severity.WARNING);
  }

  /// With datanodes of unequal size, this happens while much raw space is free.
  private boolean lacksUsableSpace() {
    var usable = ClusterUsableSpace.of(status);
    return usable.sizeBytes() > 0 && usable.freeBytes() == 0;
  }

  private void checkExtents(ClusterStatus.RepairStatus healing) {
    if (healing.unavailable() > 0) {
      add(
          ProblemCode.DATA_UNAVAILABLE,
          ClusterInventoryMapper.POOL,
          "no replica of %s is available; affected volumes: %s"
              .formatted(
                  HumanFormat.count(healing.unavailable(), "extent"),
                  String.join(", ", healing.unreadableVolumes())),
          "Start the datanodes that are down; do not remove them or wipe their disks.");
    }
    if (healing.degraded() > 0 && healing.copies().isEmpty() && !healing.waiting().isEmpty()) {
      add(
          ProblemCode.REPLICAS_MISSING,
          ClusterInventoryMapper.POOL,
          "%s; %s"
              .formatted(
                  HumanFormat.count(healing.degraded(), "under-replicated extent"),
                  healing.waiting().getFirst().reason()),
          "Bring a datanode back, or add one with free space.");
    }
    if (healing.damaged() > 0) {
      add(
          ProblemCode.REPLICA_DAMAGED,
          ClusterInventoryMapper.POOL,
          "%d replicas have damaged blocks".formatted(healing.damaged()),
          "If the blocks are not repaired automatically, no replica has an intact copy;"
              + " restore the volume from a backup.");
    }
  }

  private void checkBlockedWrites() {
    for (var problem : status.problems()) {
      if (problem.code() == ProblemCode.BELOW_MIN_REPLICAS) {
        problems.add(
            StatusAlertMapper.alertOf(problem)
                .withSubject(String.valueOf(problem.arguments().get("volumes")), ""));
      }
    }
  }

  private void checkNodes() {
    for (var datanode : status.datanodes()) {
      var node = datanode.status().node();
      if (!datanode.up() && !isExpectedDown(datanode)) {
        addNodeDown(node);
      }
      for (var disk : datanode.status().disks()) {
        if (disk.isOutOfSpace()) {
          problems.add(
              StatusAlertMapper.alertOf(
                  ClusterProblemFactory.datanodeFileSystemFull(disk.name(), node)));
        } else if (disk.failure() != null) {
          add(
              ProblemCode.DISK_FAILED,
              node + "/" + disk.name(),
              "disk %s of %s has failed: %s".formatted(disk.name(), node, disk.failure()),
              "Replace the disk and restart its datanode.");
        }
      }
    }
    status.masters().silent().forEach(this::addNodeDown);
    status.gateways().stream()
        .filter(gateway -> !gateway.up())
        .forEach(gateway -> addNodeDown(gateway.node()));
  }

  private boolean isExpectedDown(ClusterStatus.DatanodeInfo datanode) {
    return switch (datanode.mode()) {
      case IN_SERVICE -> false;
      case MAINTENANCE -> !status.healing().overdueDatanodes().contains(datanode.status().node());
      case DECOMMISSIONING -> datanode.remainingExtents() == 0;
    };
  }

  private void addNodeDown(String node) {
    add(
        ProblemCode.NODE_DOWN,
        node,
        "%s is down".formatted(node),
        "Restart %s, or remove it if it is permanently lost.".formatted(node));
  }

  private void add(ProblemCode code, String object, String detail, String remedy) {
    problems.add(Problem.of(code, object, detail, Remedy.manual(remedy)));
  }
}
