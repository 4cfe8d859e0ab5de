package io.lumeo.cluster.master;

import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Volume;
import io.lumeo.cluster.protocol.Attention;
import io.lumeo.cluster.protocol.ClusterStatus;
import io.lumeo.cluster.protocol.DatanodeStatus;
import io.lumeo.cluster.protocol.Machines;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.Segment;
import io.lumeo.cluster.protocol.Vitals;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Puts the state of the cluster into words: its figures, and what needs an operator.
final class StatusReport {
  private static final int FULL_PERCENT = 90;
  private static final int MOST_NAMES = 10;

  /// The parts of a leader that know what the state does not.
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
  private final List<String> attention = new ArrayList<>();
  private List<String> unreadableVolumes = List.of();
  private List<String> overdue = List.of();
  private List<Vitals> vitals = List.of();

  StatusReport(Master.Settings settings, ClusterState state, ReplicatedLog.Status masters) {
    this.settings = settings;
    this.state = state;
    this.masters = masters;
    this.datanodes = new ArrayList<>(state.datanodes());
  }

  /// What any master can say.
  ClusterStatus stale() {
    if (masters.leader() == null || masters.leader().equals(masters.self())) {
      attention.add(Attention.NO_MAJORITY.line());
    }
    unavailable(Set.of());
    datanodes.forEach(this::datanode);
    return status(true, List.of(), healing(0, 0, 0, List.of(), List.of()));
  }

  /// The status of a leader that serves nothing. Every extent counts as unavailable.
  ///
  /// @param isUp by a datanode's id: this leader records no liveness in the state
  ClusterStatus halted(String reason, Predicate<String> isUp) {
    datanodes.replaceAll(it ->
        new ClusterStatus.Datanode(
            it.status(),
            isUp.test(it.status().node()),
            it.mode(),
            it.space(),
            it.extents(),
            it.safeToStop(),
            it.remainingExtents()));
    attention.add(reason);
    masters.silent().forEach(node -> attention.add(Attention.MASTER_SILENT.line(node)));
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
    leader.duplicates().attention().forEach(attention::add);
    masters.silent().forEach(node -> attention.add(Attention.MASTER_SILENT.line(node)));
    for (var wait : tally(Stream.concat(mending.waits(), repair.obstacles()))) {
      attention.add(Attention.NOT_HEALED.line(extents(wait.extents()), wait.reason()));
    }
    datanodes.forEach(this::datanode);
    for (var datanode : datanodes) {
      if (leader.detector().isSuspected(datanode.status().node())) {
        attention.add(ClusterStatus.unheard(datanode.status().node(), masters.self()));
      }
    }
    for (var wait : tally(leader.coder().waits())) {
      attention.add(Attention.NOT_CODED.line(extents(wait.extents()), wait.reason()));
    }
    zones();
    overdue = leader.maintenance().overdue();
    overdue.forEach(node ->
        attention.add(
            Attention.MAINTENANCE_OVERDUE.line(node, Maintenance.PATIENCE.toHours(), node)));
    crowded(leader.rebalancer().crowdedExtents());
    var listed = leader.gateways().list();
    listed.stream()
        .filter(gateway -> !gateway.up())
        .forEach(gateway -> attention.add(Attention.GATEWAY_DOWN.line(gateway.node())));
    leader.backups().attention().forEach(attention::add);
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
      attention.add(
          Attention.UNREADABLE.line(extents(count), String.join(", ", unreadableVolumes)));
    }
  }

  private void stuck(List<Extent> stuck) {
    if (!stuck.isEmpty()) {
      var volumes =
          stuck.stream()
              .flatMap(extent -> Stream.ofNullable(extent.writer()))
              .distinct()
              .flatMap(uuid -> state.volume(uuid).stream());
      attention.add(
          Attention.LEFT_OPEN.line(extents(stuck.size()), String.join(", ", names(volumes))));
    }
  }

  private void zones() {
    var machines = Machines.of(datanodes);
    state.files().rules().stream()
        .flatMap(rule -> Stream.ofNullable(rule.redundancy().coding()))
        .flatMap(code -> machines.attention(code).stream())
        .distinct()
        .forEach(attention::add);
  }

  private void crowded(int count) {
    if (count > 0) {
      attention.add(Attention.CROWDED.line(extents(count)));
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
      attention.add(Attention.DECOMMISSIONED.line(node));
      return;
    }
    if (!datanode.up()) {
      if (datanode.mode() != NodeMode.MAINTENANCE) {
        attention.add(Attention.DATANODE_DOWN.line(node));
      }
      return;
    }
    // Replicas move from a full disk to another of their datanode by themselves.
    var capacityTier =
        datanode.status().disks().stream()
            .filter(disk -> disk.failure() == null && !disk.performance())
            .toList();
    for (var disk : datanode.status().disks()) {
      if (disk.isOutOfSpace()) {
        attention.add(Attention.FILE_SYSTEM_FULL.line(disk.name(), node));
      } else if (disk.failure() != null) {
        attention.add(Attention.DISK_FAILED.line(disk.name(), node, disk.failure()));
      } else if (!disk.performance() && isFull(List.of(disk)) && isFull(capacityTier)) {
        attention.add(Attention.DISK_FULL.line(disk.name(), node, FULL_PERCENT));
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
        List.copyOf(attention),
        List.of(),
        vitals);
  }

  static List<ClusterStatus.Wait> tally(Stream<String> reasons) {
    var counts = new LinkedHashMap<String, Integer>();
    reasons.forEach(reason -> counts.merge(reason, 1, Integer::sum));
    return counts.entrySet().stream()
        .map(it -> new ClusterStatus.Wait(it.getValue(), it.getKey()))
        .toList();
  }

  private static String extents(int count) {
    return count == 1 ? "1 extent" : count + " extents";
  }
}
