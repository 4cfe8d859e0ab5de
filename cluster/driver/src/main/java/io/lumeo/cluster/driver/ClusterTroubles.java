package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.Attention;
import io.lumeo.cluster.protocol.ClusterStatus;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.storage.Advisor;
import io.lumeo.storage.Health;
import io.lumeo.storage.Symptom;
import io.lumeo.storage.Symptoms;
import io.lumeo.storage.Trouble;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What is wrong with a cluster, by its status: a pure function.
///
/// @param problems the worst first
record ClusterTroubles(ClusterStatus status, List<Problem> problems) {
  private static final String NO_USABLE_SPACE =
      "no usable space is left, so new data cannot get all its replicas";

  /// One thing that is wrong.
  ///
  /// @param object a node or disk, or the pool
  /// @param remedy a sentence, which may end in a command; null if the detail says what to do
  /// @param isNote whether it is mild, of a trouble that has that step
  record Problem(
      Trouble trouble, String object, String detail, @Nullable String remedy, boolean isNote) {
    Problem(Trouble trouble, String object, String detail, String remedy) {
      this(trouble, object, detail, remedy, false);
    }
  }

  static ClusterTroubles of(ClusterStatus status) {
    var found = new ClusterTroubles(status, new ArrayList<>());
    if (status.stale()) {
      // All else that this master knows may be old.
      found.add(
          Trouble.NO_MAJORITY,
          ClusterInventory.POOL,
          "no master has a majority, so what is shown may be old",
          "Start any masters that are stopped, and check the network. If most have lost their directories, recover from a remaining one with 'lumeo cluster export-master'.");
    } else if (status.haltReason().isPresent()) {
      var trouble =
          status.line(Attention.ROLLED_BACK).isPresent()
              ? Trouble.MASTERS_ROLLED_BACK
              : Trouble.DATA_UNAVAILABLE;
      found.problems.add(
          new Problem(
              trouble, ClusterInventory.POOL, status.haltReason().orElseThrow(), null, false));
    } else {
      found.extents(status.healing());
      found.nodes();
      found.problems.sort(Comparator.comparing(Problem::trouble));
    }
    return found;
  }

  /// Never worse than degraded while there is space: the volumes that a failure has not hit can
  /// still be used and snapshotted. The exception is a rollback of the masters, which stops
  /// everything.
  Health health() {
    if (!status.stale() && status.line(Attention.ROLLED_BACK).isPresent()) {
      return new Health(Health.State.FAILED, problems.getFirst().detail());
    }
    var space = status.space();
    if (!status.stale() && space.validBytes() > 0 && space.usedBytes() >= space.validBytes()) {
      return new Health(
          Health.State.OUT_OF_SPACE,
          "the disks of the cluster are full; delete something, or add a disk or a datanode");
    }
    if (!problems.isEmpty()) {
      return new Health(Health.State.DEGRADED, problems.getFirst().detail());
    }
    if (status.isHealthy()) {
      return lacksUsableSpace() ? new Health(Health.State.WARNING, NO_USABLE_SPACE) : Health.ok();
    }
    var unheard = status.unheardDatanodes();
    if (!unheard.isEmpty()) {
      return new Health(
          Health.State.DEGRADED, "%s is silent, and may be down".formatted(unheard.getFirst()));
    }
    int degraded = status.healing().degraded();
    return degraded == 0
        ? new Health(Health.State.WARNING, status.actionRequired().getFirst())
        : new Health(Health.State.DEGRADED, "%d extents are being repaired".formatted(degraded));
  }

  /// The problems as symptoms. Those of single volumes are ruled out: one datanode that is down
  /// would be thousands of alerts.
  ///
  /// @param silences why nodes are not heard from, by their names
  List<Symptom> symptoms(Advisor advisor, Map<String, String> silences) {
    var symptoms = new Symptoms(advisor.inventory());
    for (var problem : findings(silences)) {
      var advice =
          Stream.concat(
                  Stream.ofNullable(problem.remedy()).map(advisor::manual),
                  Stream.of(advisor.look("lumeo cluster status")))
              .toList();
      if (problem.trouble() == Trouble.DISK_NEARLY_FULL) {
        // As a symptom of the pool it is one alert with those of the pool's own fill.
        var pool = advisor.inventory().pool(status.uuid()).orElseThrow();
        symptoms.add(
            problem.trouble(),
            pool,
            problem.detail(),
            Stream.concat(advisor.deleteLargestSnapshot(pool).stream(), advice.stream()).toList());
      } else {
        symptoms.add(
            problem.trouble(), problem.object(), problem.isNote(), problem.detail(), advice);
      }
    }
    for (var volume : advisor.inventory().volumes()) {
      if (!volume.health().isOk()) {
        symptoms.ruleOut(Trouble.VOLUME_DEGRADED, volume.uuid());
        symptoms.ruleOut(Trouble.VOLUME_FAILED, volume.uuid());
      }
    }
    return symptoms.all();
  }

  /// The problems with their reasons, and what is amiss without harming the cluster's health.
  List<Problem> findings(Map<String, String> silences) {
    var all = new ArrayList<Problem>();
    for (var problem : problems) {
      var reasons =
          switch (problem.trouble()) {
            case NODE_DOWN -> Stream.ofNullable(silences.get(problem.object()));
            case NO_MAJORITY -> silences.values().stream();
            default -> Stream.<String>empty();
          };
      var detail =
          Stream.concat(Stream.of(problem.detail()), reasons).collect(Collectors.joining("; "));
      all.add(
          new Problem(
              problem.trouble(), problem.object(), detail, problem.remedy(), problem.isNote()));
    }
    for (var datanode : status.datanodes()) {
      var node = datanode.status().node();
      if (datanode.up() && silences.containsKey(node)) {
        all.add(
            new Problem(
                Trouble.NODE_DOWN,
                node,
                "the heartbeats of %s do not arrive; %s".formatted(node, silences.get(node)),
                "Mend the way from that datanode to the masters."));
      }
      if (status.hasAsyncWal(node)) {
        all.add(
            new Problem(
                Trouble.WAL_ASYNC,
                node,
                "%s has its 'wal_sync_mode' set to 'async'".formatted(node),
                "Set it to 'sync' and restart the datanode, unless the volumes can be made again."));
      }
    }
    if (!status.stale()) {
      new AttentionTroubles(status, all).addAll();
    }
    if (!health().isOk() && all.stream().allMatch(Problem::isNote)) {
      all.add(healthProblem());
    }
    var versions =
        status.versions().stream().map(it -> it.software().toString()).distinct().sorted().toList();
    if (versions.size() > 1) {
      all.add(
          new Problem(
              Trouble.VERSIONS_MIXED,
              ClusterInventory.POOL,
              "the nodes run these versions: %s".formatted(String.join(", ", versions)),
              "Finish the upgrade."));
    }
    all.addAll(Slowness.of(status.vitals()));
    return all;
  }

  /// The reason for a health that no other finding explains. Missing replicas are expected during
  /// maintenance, and are only a note then.
  private Problem healthProblem() {
    var reason = health().reason();
    if (lacksUsableSpace() && status.isHealthy()) {
      return new Problem(
          Trouble.DISK_NEARLY_FULL,
          ClusterInventory.POOL,
          reason,
          "Delete snapshots, rebalance, or add a disk or a datanode.");
    }
    boolean isPlanned =
        status.datanodes().stream().anyMatch(node -> node.mode() == NodeMode.MAINTENANCE);
    return new Problem(Trouble.CLUSTER_ATTENTION, ClusterInventory.POOL, reason, null, isPlanned);
  }

  /// With datanodes of unequal size, this happens while raw usage is below every threshold.
  private boolean lacksUsableSpace() {
    var usable = UsableSpace.of(status);
    return usable.sizeBytes() > 0 && usable.freeBytes() == 0;
  }

  private void extents(ClusterStatus.Healing healing) {
    if (healing.unavailable() > 0) {
      add(
          Trouble.DATA_UNAVAILABLE,
          ClusterInventory.POOL,
          "%d extents have no current replica that is up, in: %s"
              .formatted(healing.unavailable(), String.join(", ", healing.unreadableVolumes())),
          "Start the datanodes that are down; do not remove them or wipe their disks.");
    }
    if (healing.degraded() > 0 && healing.copies().isEmpty() && !healing.waiting().isEmpty()) {
      add(
          Trouble.REPLICAS_MISSING,
          ClusterInventory.POOL,
          "%d extents lack a replica; %s"
              .formatted(healing.degraded(), healing.waiting().getFirst().reason()),
          "Bring a datanode back, or add one with free space.");
    }
    if (healing.damaged() > 0) {
      add(
          Trouble.REPLICA_DAMAGED,
          ClusterInventory.POOL,
          "%d replicas have damaged blocks".formatted(healing.damaged()),
          "If they are not mended, no replica has those blocks; restore the volume from a copy.");
    }
  }

  private void nodes() {
    for (var datanode : status.datanodes()) {
      var node = datanode.status().node();
      if (!datanode.up() && !isExpectedAway(datanode)) {
        down(node);
      }
      for (var disk : datanode.status().disks()) {
        if (disk.isOutOfSpace()) {
          problems.add(
              new Problem(
                  Trouble.DISK_NEARLY_FULL,
                  ClusterInventory.POOL,
                  Attention.FILE_SYSTEM_FULL.line(disk.name(), node),
                  null,
                  false));
        } else if (disk.failure() != null) {
          add(
              Trouble.DISK_FAILED,
              node + "/" + disk.name(),
              "disk %s of %s has failed: %s".formatted(disk.name(), node, disk.failure()),
              "Replace the disk and restart its datanode.");
        }
      }
    }
    status.masters().silent().forEach(this::down);
    status.gateways().stream()
        .filter(gateway -> !gateway.up())
        .forEach(gateway -> down(gateway.node()));
  }

  private boolean isExpectedAway(ClusterStatus.Datanode datanode) {
    return switch (datanode.mode()) {
      case IN_SERVICE -> false;
      case MAINTENANCE -> !status.healing().overdueDatanodes().contains(datanode.status().node());
      case DECOMMISSIONING -> datanode.remainingExtents() == 0;
    };
  }

  private void down(String node) {
    add(
        Trouble.NODE_DOWN,
        node,
        "%s is down".formatted(node),
        "Start %s again, or remove it if it is gone for good.".formatted(node));
  }

  private void add(Trouble trouble, String object, String detail, String remedy) {
    problems.add(new Problem(trouble, object, detail, remedy));
  }
}
