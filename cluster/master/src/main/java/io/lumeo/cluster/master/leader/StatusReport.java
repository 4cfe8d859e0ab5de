package io.lumeo.cluster.master.leader;

import io.lumeo.cluster.master.Master;
import io.lumeo.cluster.master.lease.Gateways;
import io.lumeo.cluster.master.lease.Recovery;
import io.lumeo.cluster.master.membership.DuplicateDetector;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.membership.Maintenance;
import io.lumeo.cluster.master.repair.Coder;
import io.lumeo.cluster.master.repair.Mending;
import io.lumeo.cluster.master.repair.Rebalancer;
import io.lumeo.cluster.master.repair.Relocations;
import io.lumeo.cluster.master.repair.RepairScheduler;
import io.lumeo.cluster.master.restore.Backups;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Volume;
import io.lumeo.cluster.protocol.Machines;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.files.Segment;
import io.lumeo.cluster.protocol.status.ClusterProblems;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.Vitals;
import io.lumeo.problem.Problem;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Builds the cluster status: statistics, and the problems that require action.
public final class StatusReport {
  private static final int FULL_PERCENT = 90;
  private static final int MOST_NAMES = 10;

  /// The leader's components that have information beyond the replicated state.
  record Sources(
      Gateways gateways,
      FailureDetector detector,
      Recovery recovery,
      Mending mending,
      Relocations relocations,
      RepairScheduler repair,
      Rebalancer rebalancer,
      Coder coder,
      Backups backups,
      Maintenance maintenance,
      DuplicateDetector duplicates) {}

  private final Master.Settings settings;
  private final ClusterState state;
  private final ReplicatedLog.Status masters;
  private final List<ClusterStatus.Datanode> datanodes;
  private final List<Problem> problems = new ArrayList<>();
  private List<String> unreadableVolumes = List.of();
  private List<String> overdue = List.of();
  private List<Vitals> vitals = List.of();

  public StatusReport(Master.Settings settings, ClusterState state, ReplicatedLog.Status masters) {
    this.settings = settings;
    this.state = state;
    this.masters = masters;
    this.datanodes = new ArrayList<>(state.datanodes());
  }

  /// Builds a possibly stale status, which any master can provide.
  public ClusterStatus stale() {
    if (masters.leader() == null || masters.leader().equals(masters.self())) {
      problems.add(ClusterProblems.quorumLost());
    }
    unavailable(Set.of());
    datanodes.forEach(this::datanode);
    return status(true, List.of(), healing(0, 0, 0, List.of(), List.of()));
  }

  /// Builds the status of a halted leader. Every extent counts as unavailable.
  ///
  /// @param isUp tests a datanode id, because a halted leader does not record liveness in the state
  ClusterStatus halted(Problem reason, Predicate<String> isUp) {
    datanodes.replaceAll(it ->
        new ClusterStatus.Datanode(
            it.status(),
            isUp.test(it.status().node()),
            it.mode(),
            it.space(),
            it.extents(),
            it.safeToStop(),
            it.remainingExtents()));
    problems.add(reason);
    masters.silent().forEach(node -> problems.add(ClusterProblems.masterDown(node)));
    int others = state.extentCount() - state.unavailableExtents();
    return status(false, List.of(), healing(others, 0, 0, List.of(), List.of()));
  }

  ClusterStatus current(Sources leader) {
    vitals = leader.detector().vitals();
    var mending = leader.mending();
    var repair = leader.repair();
    var lost = mending.lostExtents();
    unavailable(lost);
    stuck(leader.recovery().stuckExtents());
    leader.duplicates().problems().forEach(problems::add);
    masters.silent().forEach(node -> problems.add(ClusterProblems.masterDown(node)));
    for (var wait : tally(Stream.concat(mending.waits(), repair.obstacles()))) {
      problems.add(ClusterProblems.repairBlocked(wait.extents(), wait.reason()));
    }
    datanodes.forEach(this::datanode);
    for (var datanode : datanodes) {
      if (leader.detector().isSuspected(datanode.status().node())) {
        problems.add(ClusterProblems.heartbeatsMissing(datanode.status().node(), masters.self()));
      }
    }
    for (var wait : tally(leader.coder().waits())) {
      problems.add(ClusterProblems.erasureCodingBlocked(wait.extents(), wait.reason()));
    }
    zones();
    overdue = leader.maintenance().overdue();
    overdue.forEach(node ->
        problems.add(ClusterProblems.maintenanceOverdue(node, Maintenance.PATIENCE.toHours())));
    crowded(leader.rebalancer().crowdedExtents());
    var listed = leader.gateways().list();
    listed.stream()
        .filter(gateway -> !gateway.up())
        .forEach(gateway -> problems.add(ClusterProblems.gatewayDown(gateway.node())));
    leader.backups().problems().forEach(problems::add);
    var waiting =
        tally(
            Stream.of(mending.waits(), repair.waits(), leader.rebalancer().waits())
                .flatMap(reasons -> reasons));
    return status(
        false,
        listed,
        healing(
            lost.size(),
            mending.damagedExtents(),
            mending.mendedReplicas(),
            leader.relocations().copies(),
            waiting));
  }

  private void unavailable(Set<Long> lost) {
    int count = state.unavailableExtents() + lost.size();
    if (count > 0) {
      unreadableVolumes = names(state.unreadableVolumes(lost, MOST_NAMES + 1).stream());
      problems.add(ClusterProblems.extentsUnreadable(count, String.join(", ", unreadableVolumes)));
    }
  }

  private void stuck(List<Extent> stuck) {
    if (!stuck.isEmpty()) {
      var volumes =
          stuck.stream()
              .flatMap(extent -> Stream.ofNullable(extent.writer()))
              .distinct()
              .flatMap(uuid -> state.volume(uuid).stream());
      problems.add(
          ClusterProblems.extentsUnrecoverable(stuck.size(), String.join(", ", names(volumes))));
    }
  }

  private void zones() {
    var machines = Machines.of(datanodes);
    state.files().rules().stream()
        .flatMap(rule -> Stream.ofNullable(rule.redundancy().coding()))
        .flatMap(code -> machines.problem(code).stream())
        .distinct()
        .forEach(problems::add);
  }

  private void crowded(int count) {
    if (count > 0) {
      problems.add(ClusterProblems.placementViolated(count));
    }
  }

  private static List<String> names(Stream<Volume> volumes) {
    var names =
        volumes
            .map(volume -> Segment.isHidden(volume.uuid()) ? "stored files" : volume.name())
            .distinct()
            .sorted()
            .toList();
    return names.size() <= MOST_NAMES
        ? names
        : Stream.concat(names.stream().limit(MOST_NAMES), Stream.of("and others")).toList();
  }

  private void datanode(ClusterStatus.Datanode datanode) {
    var node = datanode.status().node();
    if (datanode.mode() == NodeMode.DECOMMISSIONING && datanode.remainingExtents() == 0) {
      problems.add(ClusterProblems.datanodeDecommissioned(node));
      return;
    }
    if (!datanode.up()) {
      if (datanode.mode() != NodeMode.MAINTENANCE) {
        problems.add(ClusterProblems.datanodeDown(node));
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
        problems.add(ClusterProblems.datanodeFileSystemFull(disk.name(), node));
      } else if (disk.failure() != null) {
        problems.add(ClusterProblems.datanodeDiskFailed(disk.name(), node, disk.failure()));
      } else if (!disk.performance() && isFull(List.of(disk)) && isFull(capacityTier)) {
        problems.add(ClusterProblems.datanodeDiskFull(disk.name(), node, FULL_PERCENT));
      }
    }
  }

  private static boolean isFull(List<DatanodeStatus.Disk> disks) {
    return disks.stream().mapToLong(DatanodeStatus.Disk::usedBytes).sum() * 100
        > disks.stream().mapToLong(DatanodeStatus.Disk::capacityBytes).sum() * FULL_PERCENT;
  }

  private ClusterStatus.Healing healing(
      int lost,
      int damaged,
      long mended,
      List<ClusterStatus.Copy> copies,
      List<ClusterStatus.Wait> waiting) {
    return new ClusterStatus.Healing(
        state.extentCount(),
        Math.max(state.degradedExtents(), state.unavailableExtents() + lost),
        state.unavailableExtents() + lost,
        damaged,
        mended,
        state.rebalancing(),
        state.repairBytesPerSecond(),
        copies,
        waiting,
        unreadableVolumes,
        overdue);
  }

  private ClusterStatus status(
      boolean stale, List<ClusterStatus.Gateway> gateways, ClusterStatus.Healing healing) {
    return new ClusterStatus(
        settings.clusterUuid(),
        stale,
        state.geometry(),
        settings.timings(),
        masters,
        datanodes,
        gateways,
        state.space(),
        healing,
        List.copyOf(problems),
        List.of(),
        vitals);
  }

  public static List<ClusterStatus.Wait> tally(Stream<String> reasons) {
    var counts = new LinkedHashMap<String, Integer>();
    reasons.forEach(reason -> counts.merge(reason, 1, Integer::sum));
    return counts.entrySet().stream()
        .map(it -> new ClusterStatus.Wait(it.getValue(), it.getKey()))
        .toList();
  }
}
