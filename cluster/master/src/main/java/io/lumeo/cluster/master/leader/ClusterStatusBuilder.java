package io.lumeo.cluster.master.leader;

import io.lumeo.cluster.master.MasterSettings;
import io.lumeo.cluster.master.files.FileSpacePolicy;
import io.lumeo.cluster.master.lease.BlockedWriteTracker;
import io.lumeo.cluster.master.lease.ExtentRecoveryManager;
import io.lumeo.cluster.master.membership.DuplicateDatanodeDetector;
import io.lumeo.cluster.master.membership.EvictionTracker;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.membership.GatewayRegistry;
import io.lumeo.cluster.master.membership.LargePacketProber;
import io.lumeo.cluster.master.membership.MaintenanceModeMonitor;
import io.lumeo.cluster.master.membership.SaturationTracker;
import io.lumeo.cluster.master.repair.ErasureCodingScheduler;
import io.lumeo.cluster.master.repair.Rebalancer;
import io.lumeo.cluster.master.repair.RepairScheduler;
import io.lumeo.cluster.master.repair.ReplicaMover;
import io.lumeo.cluster.master.repair.ReplicaRepairer;
import io.lumeo.cluster.master.repair.WaitReasons;
import io.lumeo.cluster.master.restore.BackupRequestHandler;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.VolumeMetadata;
import io.lumeo.cluster.protocol.ClusterTopology;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStats;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Builds the cluster status: statistics, and the problems that require action.
public final class ClusterStatusBuilder {
  private static final int FULL_PERCENT = 90;
  private static final int MAX_NAMES = 10;

  /// The leader's components that have information beyond the replicated state.
  record LeaderComponents(
      GatewayRegistry gatewayRegistry,
      FailureDetector detector,
      LargePacketProber prober,
      EvictionTracker evictions,
      SaturationTracker saturation,
      ExtentRecoveryManager recovery,
      BlockedWriteTracker blockedWrites,
      ReplicaRepairer repairer,
      ReplicaMover mover,
      RepairScheduler repair,
      Rebalancer rebalancer,
      ErasureCodingScheduler erasureCoding,
      BackupRequestHandler backupHandler,
      MaintenanceModeMonitor maintenance,
      DuplicateDatanodeDetector duplicates) {}

  private final MasterSettings settings;
  private final ClusterState state;
  private final ReplicatedLog.RaftStatus masters;
  private final List<ClusterStatus.DatanodeInfo> datanodes;
  private final List<Problem> problems = new ArrayList<>();
  private List<String> unreadableVolumes = List.of();
  private List<String> overdue = List.of();
  private List<DatanodeStats> datanodeStats = List.of();

  public ClusterStatusBuilder(
      MasterSettings settings, ClusterState state, ReplicatedLog.RaftStatus masters) {
    this.settings = settings;
    this.state = state;
    this.masters = masters;
    this.datanodes = new ArrayList<>(state.datanodes());
  }

  /// Builds a possibly stale status, which any master can provide.
  public ClusterStatus buildStale() {
    if (masters.leader() == null || masters.leader().equals(masters.self())) {
      problems.add(ClusterProblemFactory.quorumLost());
    }
    checkUnavailable(Set.of());
    datanodes.forEach(this::checkDatanode);
    return status(true, List.of(), repairStatus(0, 0, 0, List.of(), List.of()));
  }

  /// Builds the status of a halted leader. Every extent counts as unavailable.
  ///
  /// @param isUp tests a datanode id, because a halted leader does not record liveness in the state
  ClusterStatus buildHalted(Problem reason, Predicate<String> isUp) {
    datanodes.replaceAll(it ->
        new ClusterStatus.DatanodeInfo(
            it.status(),
            isUp.test(it.status().node()),
            it.mode(),
            it.space(),
            it.extents(),
            it.safeToStop(),
            it.remainingExtents()));
    problems.add(reason);
    masters.silent().forEach(node -> problems.add(ClusterProblemFactory.masterDown(node)));
    int others = state.extentCount() - state.unavailableExtents();
    return status(false, List.of(), repairStatus(others, 0, 0, List.of(), List.of()));
  }

  ClusterStatus buildCurrent(LeaderComponents leader) {
    datanodeStats = leader.detector().datanodeStats();
    var repairer = leader.repairer();
    var repair = leader.repair();
    var lost = repairer.lostExtents();
    // Data that a restore has lost is also unavailable, but no datanode can bring it back.
    leader
        .backupHandler()
        .problems()
        .filter(ClusterStatusBuilder::isMissingData)
        .forEach(problems::add);
    checkUnavailable(lost);
    checkStuckRecovery(leader.recovery().stuckExtents());
    problems.addAll(leader.blockedWrites().problems());
    checkMemory();
    FileSpacePolicy.problem(state).ifPresent(problems::add);
    var needed = new HashSet<>(state.nodesNeededForWrites());
    needed.addAll(state.nodesNeededBesideMaintenance());
    datanodes.replaceAll(it ->
        needed.contains(it.status().node())
            ? new ClusterStatus.DatanodeInfo(
                it.status(),
                it.up(),
                it.mode(),
                it.space(),
                it.extents(),
                false,
                it.remainingExtents())
            : it);
    leader.duplicates().problems().forEach(problems::add);
    problems.addAll(leader.prober().problems());
    masters.silent().forEach(node -> problems.add(ClusterProblemFactory.masterDown(node)));
    for (var wait :
        WaitReasons.count(Stream.concat(repairer.waitReasons(), repair.blockReasons()))) {
      problems.add(ClusterProblemFactory.repairBlocked(wait.extents(), wait.reason()));
    }
    datanodes.forEach(this::checkDatanode);
    for (var datanode : datanodes) {
      if (leader.detector().isSuspected(datanode.status().node())) {
        problems.add(
            ClusterProblemFactory.heartbeatsMissing(datanode.status().node(), masters.self()));
      }
    }
    for (var wait : WaitReasons.count(leader.erasureCoding().waitReasons())) {
      problems.add(ClusterProblemFactory.erasureCodingBlocked(wait.extents(), wait.reason()));
    }
    checkZones();
    overdue = leader.maintenance().overdue();
    overdue.forEach(node ->
        problems.add(
            ClusterProblemFactory.maintenanceOverdue(
                node, MaintenanceModeMonitor.OVERDUE_AFTER.toHours())));
    checkPlacement(leader.rebalancer().placementViolationCount());
    var listed = leader.gatewayRegistry().list();
    listed.stream()
        .filter(gateway -> !gateway.up())
        .forEach(gateway -> problems.add(ClusterProblemFactory.gatewayDown(gateway.node())));

    leader.backupHandler().problems().filter(it -> !isMissingData(it)).forEach(problems::add);
    problems.addAll(leader.evictions().problems());
    datanodeStats.stream()
        .filter(stats -> Boolean.TRUE.equals(stats.throttled()))
        .forEach(stats -> problems.add(ClusterProblemFactory.tierThrottled(stats.node())));
    checkSaturation(leader.saturation().datanodes());
    var waiting =
        WaitReasons.count(
            Stream.of(
                    repairer.waitReasons(), repair.waitReasons(), leader.rebalancer().waitReasons())
                .flatMap(reasons -> reasons));
    return status(
        false,
        listed,
        repairStatus(
            lost.size(),
            repairer.damagedExtents(),
            repairer.repairedReplicas(),
            leader.mover().copies(),
            waiting));
  }

  private void checkUnavailable(Set<Long> lost) {
    int count = state.unavailableExtents() + lost.size();
    if (count > 0) {
      unreadableVolumes = names(state.unreadableVolumes(lost, MAX_NAMES + 1).stream());
      problems.add(
          ClusterProblemFactory.extentsUnreadable(count, String.join(", ", unreadableVolumes)));
    }
  }

  private void checkStuckRecovery(List<ExtentMetadata> stuck) {
    if (!stuck.isEmpty()) {
      var volumes =
          stuck.stream()
              .flatMap(extent -> Stream.ofNullable(extent.writer()))
              .distinct()
              .flatMap(uuid -> state.volume(uuid).stream());
      problems.add(
          ClusterProblemFactory.extentsUnrecoverable(
              stuck.size(), String.join(", ", names(volumes))));
    }
  }

  private static boolean isMissingData(Problem problem) {
    return problem.code() == ProblemCode.FILE_DATA_MISSING;
  }

  private void checkMemory() {
    if (100.0 * state.memory().usedBytes() / settings.metadataLimitBytes() > FULL_PERCENT) {
      problems.add(ClusterProblemFactory.masterMemoryFull(FULL_PERCENT));
    }
  }

  private void checkSaturation(List<String> nodes) {
    if (!nodes.isEmpty()) {
      problems.add(ClusterProblemFactory.datanodesSaturated(String.join(", ", abbreviate(nodes))));
    }
  }

  private void checkZones() {
    var topology = ClusterTopology.of(datanodes);
    state.files().rules().stream()
        .flatMap(rule -> Stream.ofNullable(rule.redundancy().erasureCoding()))
        .flatMap(code -> topology.problem(code).stream())
        .distinct()
        .forEach(problems::add);
  }

  private void checkPlacement(int count) {
    if (count > 0) {
      problems.add(ClusterProblemFactory.placementViolated(count));
    }
  }

  private static List<String> names(Stream<VolumeMetadata> volumes) {
    var names =
        volumes
            .map(volume -> FileSegment.isHidden(volume.uuid()) ? "stored files" : volume.name())
            .distinct()
            .sorted()
            .toList();
    return abbreviate(names);
  }

  private static List<String> abbreviate(List<String> names) {
    return names.size() <= MAX_NAMES
        ? names
        : Stream.concat(names.stream().limit(MAX_NAMES), Stream.of("and others")).toList();
  }

  private void checkDatanode(ClusterStatus.DatanodeInfo datanode) {
    var node = datanode.status().node();
    if (datanode.mode() == NodeMode.DECOMMISSIONING && datanode.remainingExtents() == 0) {
      problems.add(ClusterProblemFactory.datanodeDecommissioned(node));
      return;
    }
    if (!datanode.up()) {
      if (datanode.mode() != NodeMode.MAINTENANCE) {
        problems.add(ClusterProblemFactory.datanodeDown(node));
      }
      return;
    }
    // A datanode automatically moves replicas from a full disk to its other disks.
    var capacityTier =
        datanode.status().disks().stream()
            .filter(disk -> disk.failure() == null && !disk.performance())
            .toList();
    for (var disk : datanode.status().disks()) {
      if (disk.isOutOfSpace()) {
        problems.add(ClusterProblemFactory.datanodeFileSystemFull(disk.name(), node));
      } else if (disk.failure() != null) {
        problems.add(ClusterProblemFactory.datanodeDiskFailed(disk.name(), node, disk.failure()));
      } else if (!disk.performance() && isFull(List.of(disk)) && isFull(capacityTier)) {
        problems.add(ClusterProblemFactory.datanodeDiskFull(disk.name(), node, FULL_PERCENT));
      }
    }
  }

  private static boolean isFull(List<DatanodeStatus.DiskStatus> disks) {
    long capacityBytes = disks.stream().mapToLong(DatanodeStatus.DiskStatus::capacityBytes).sum();
    long usedBytes = disks.stream().mapToLong(DatanodeStatus.DiskStatus::usedBytes).sum();
    // An empty store on a full file system has no capacity.
    return capacityBytes == 0 || usedBytes * 100 > capacityBytes * FULL_PERCENT;
  }

  private ClusterStatus.RepairStatus repairStatus(
      int lost,
      int damaged,
      long repaired,
      List<ClusterStatus.CopyProgress> copies,
      List<ClusterStatus.WaitReason> waiting) {
    return new ClusterStatus.RepairStatus(
        state.extentCount(),
        Math.max(state.degradedExtents(), state.unavailableExtents() + lost),
        state.unavailableExtents() + lost,
        damaged,
        repaired,
        state.isRebalancing(),
        state.repairBytesPerSecond(),
        copies,
        waiting,
        unreadableVolumes,
        overdue);
  }

  private ClusterStatus status(
      boolean stale,
      List<ClusterStatus.GatewayInfo> gateways,
      ClusterStatus.RepairStatus repairStatus) {
    return new ClusterStatus(
        settings.clusterUuid(),
        stale,
        state.geometry(),
        settings.timings(),
        masters,
        datanodes,
        gateways,
        state.space(),
        repairStatus,
        List.copyOf(problems),
        List.of(),
        datanodeStats);
  }
}
