package io.lumeo.simulation;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;

/// An operator who changes volumes and nodes at random times, without waiting for earlier changes.
final class SimulatedOperator {
  private static final int MOST_VOLUMES = 6;

  private final SimulatedCluster cluster;
  private final Random random;
  private final SimulationTrace trace;
  private final SimulatedVolumeClients clients;
  private int names;
  private int pending;
  private int mastersRemoved;

  SimulatedOperator(
      SimulatedCluster cluster,
      Random random,
      SimulationTrace trace,
      SimulatedVolumeClients clients) {
    this.cluster = cluster;
    this.random = random;
    this.trace = trace;
    this.clients = clients;
  }

  /// Begins to create a volume, and gives its uuid.
  String create() {
    var uuid = "vol" + ++names;
    int replicas = pick(List.of(1, 2, 2, 3, 3, 3));
    var options =
        new ClusterVolumeChange.Options(
            replicas,
            minReplicas(replicas),
            random.nextInt(3) == 0,
            random.nextInt(4) == 0 ? pick(cluster.names(PeerIdentity.Role.DATANODE)) : null,
            cluster.shape.tierBytes() > 0 && random.nextInt(3) == 0);
    long sizeBytes = (1 + random.nextInt(2)) * cluster.shape.geometry().extentBytes();
    submit(new ClusterVolumeChange.Create(uuid, uuid, sizeBytes, options, new TreeSet<>()));
    return uuid;
  }

  /// Begins a random change to volumes.
  void changeVolumes() {
    var all = cluster.state().volumes(null, 100);
    var volumes = all.stream().filter(volume -> !volume.snapshot()).toList();
    int dice = random.nextInt(all.size() < MOST_VOLUMES ? 12 : 5);
    if (volumes.isEmpty() || dice == 11) {
      var _ = create();
    } else if (random.nextInt(6) == 0) {
      int replicas = pick(List.of(1, 2, 3, 3));
      submit(
          new ClusterVolumeChange.SetReplicas(
              pick(all).uuid(), new ReplicaCounts(replicas, minReplicas(replicas))));
    } else if (dice < 2) {
      delete(pick(all), volumes.size());
    } else if (dice < 4) {
      rollBack(all);
    } else if (dice == 4) {
      grow(pick(volumes));
    } else if (dice < 9) {
      snapshot(random.nextInt(3) == 0 ? volumes : List.of(pick(volumes)));
    } else {
      var uuid = "clone" + ++names;
      var thick = random.nextInt(3) == 0 ? Boolean.valueOf(random.nextBoolean()) : null;
      submit(new ClusterVolumeChange.Clone(pick(all).uuid(), uuid, uuid, thick, new TreeSet<>()));
    }
  }

  /// Begins maintenance, a decommission, a rebalance or a scrub, ends one, or adds or removes a
  /// datanode.
  void changeDatanodes() {
    var datanodes = cluster.names(PeerIdentity.Role.DATANODE);
    var node = pick(datanodes);
    switch (random.nextInt(9)) {
      case 0, 1 -> send(new ClusterAdminRequest.SetMode(node, NodeMode.DECOMMISSIONING));
      case 2 -> send(new ClusterAdminRequest.SetMode(node, NodeMode.MAINTENANCE));
      case 3, 4 -> send(new ClusterAdminRequest.SetMode(node, NodeMode.IN_SERVICE));
      case 5 -> send(new ClusterAdminRequest.Rebalance(random.nextInt(4) > 0));
      case 6 -> send(new ClusterAdminRequest.ScrubNode(node, ScrubAction.START));
      case 7 -> send(new ClusterAdminRequest.RemoveNode(node));
      default -> start("datanode-" + (datanodes.size() + 1));
    }
  }

  /// Lets a master join or leave. One of the first three always stays, so that a node which has
  /// missed all changes still knows a member.
  void changeMasters() {
    var members = cluster.log.members();
    int known = cluster.names(PeerIdentity.Role.MASTER).size();
    if (cluster.shape.masters() == 3 && mastersRemoved < 2 && random.nextBoolean()) {
      mastersRemoved++;
      send(new ClusterAdminRequest.RemoveMaster(pick(members).node()));
    } else if (known < 5) {
      start("master-" + (known + 1));
      send(new ClusterAdminRequest.AddMaster(SimulatedCluster.member("master-" + (known + 1))));
    }
  }

  /// So that a copy takes up to a second, and much happens meanwhile.
  void slowDownRepair() {
    send(
        new ClusterAdminRequest.LimitRepair(
            cluster.shape.geometry().extentBytes() << random.nextInt(3)));
  }

  boolean isIdle() {
    return pending == 0;
  }

  private int minReplicas(int replicas) {
    return random.nextInt(3) == 0
        ? 1 + random.nextInt(Math.min(2, replicas))
        : ReplicaCounts.of(replicas).minReplicas();
  }

  private void snapshot(List<VolumeInfo> volumes) {
    var snapshots = new ArrayList<ClusterVolumeChange.SnapshotSpec>();
    for (var volume : volumes) {
      var uuid = "snap" + ++names;
      snapshots.add(
          new ClusterVolumeChange.SnapshotSpec(volume.uuid(), uuid, uuid, new TreeSet<>()));
    }
    submit(new ClusterVolumeChange.Snapshot(snapshots));
  }

  private void rollBack(List<VolumeInfo> all) {
    var snapshots = all.stream().filter(v -> v.snapshot() && v.origin() != null).toList();
    if (!snapshots.isEmpty()) {
      var snapshot = pick(snapshots);
      var volume = requireNonNull(snapshot.origin());
      disconnect(volume);
      submit(new ClusterVolumeChange.Rollback(volume, snapshot.uuid()));
    }
  }

  private void delete(VolumeInfo volume, int volumes) {
    if (volume.snapshot() || volumes > 1) {
      disconnect(volume.uuid());
      submit(new ClusterVolumeChange.Delete(volume.uuid()));
    }
  }

  private void grow(VolumeInfo volume) {
    long extentBytes = cluster.shape.geometry().extentBytes();
    if (volume.sizeBytes() < 3 * extentBytes) {
      submit(new ClusterVolumeChange.Grow(volume.uuid(), volume.sizeBytes() + extentBytes));
    }
  }

  /// Mostly; sometimes the operator forgets.
  private void disconnect(String volume) {
    if (random.nextInt(4) > 0) {
      clients.detachFrom(volume);
    }
  }

  private void start(String name) {
    trace.add(() -> "operator: start " + name);
    cluster.start(name);
  }

  private void submit(ClusterVolumeChange change) {
    send(new ClusterAdminRequest.Submit("operator-" + ++names, change));
  }

  private void send(ClusterAdminRequest<?> request) {
    trace.add(() -> "operator: " + SimulationTrace.brief(request));
    pending++;
    var _ =
        cluster
            .send(request)
            .whenComplete((value, failure) -> {
              pending--;
              trace.add(() ->
                  "operator: %s = %s"
                      .formatted(
                          SimulationTrace.brief(request), SimulationTrace.outcome(value, failure)));
            });
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
