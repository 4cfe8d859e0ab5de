package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.EXTENT;
import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static io.lumeo.cluster.metadata.ModelCluster.options;

import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentSlot;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Generates commands that are mostly valid for a state, and sometimes stale or invalid.
final class RandomCommandGenerator {
  private final Random random;
  private final ClusterState state;
  private final List<MetadataCommand> earlier = new ArrayList<>();
  private int counter;

  RandomCommandGenerator(Random random, ClusterState state) {
    this.random = random;
    this.state = state;
  }

  MetadataCommand next() {
    if (!earlier.isEmpty() && random.nextInt(15) == 0) {
      return pick(earlier);
    }
    earlier.add(fresh());
    return earlier.getLast();
  }

  ClusterVolumeChange change() {
    var name = "n" + random.nextInt(12);
    var uuid = "#" + ++counter;
    var tags = new TreeSet<>(List.of("t" + random.nextInt(2)));
    long sizeBytes = random.nextLong(4 * EXTENT);
    return switch (random.nextInt(12)) {
      case 0, 1 -> {
        var options =
            new ClusterVolumeChange.Options(
                random.nextInt(1, 4),
                random.nextInt(1, 3),
                random.nextBoolean(),
                rarely() ? "h1" : null,
                rarely());
        yield new ClusterVolumeChange.Create(uuid, name, sizeBytes, options, tags);
      }
      case 2, 3 ->
          new ClusterVolumeChange.Snapshot(
              List.of(new ClusterVolumeChange.SnapshotSpec(volume(), uuid, name, tags)));
      case 4 -> new ClusterVolumeChange.Clone(volume(), uuid, name, maybe(), tags);
      case 5 -> new ClusterVolumeChange.Grow(volume(), sizeBytes);
      case 6 -> new ClusterVolumeChange.Rollback(volume(), volume());
      case 7 ->
          new ClusterVolumeChange.Update(
              volume(), rarely() ? name : null, List.of("t0"), List.of("t1"), maybe(), maybe());
      case 8 ->
          new ClusterVolumeChange.Batch(
              List.of(change(), change(), new ClusterVolumeChange.RequireTags(volume(), tags)));
      case 9 -> new ClusterVolumeChange.Batch(List.of(change(), change()));
      default -> new ClusterVolumeChange.Delete(volume());
    };
  }

  private MetadataCommand fresh() {
    return switch (random.nextInt(24)) {
      case 0, 1, 2, 3 ->
          new MetadataCommand.ChangeVolumes("c" + ++counter, change(), Instant.EPOCH);
      case 4, 5 -> report();
      case 6 -> new MetadataCommand.ScanSpace();
      case 7 -> ofNodes();
      case 8, 9 -> new MetadataCommand.GrantLease(volume(), "g", "g:1", 1, ++counter);
      case 10, 11, 12 -> ofReplicas();
      case 13, 14 -> ofRecovery();
      case 15 -> new MetadataCommand.Batch(List.of(fresh(), fresh()));
      case 16 -> rarely() ? salvage() : ofLeaseHolder();
      default -> ofLeaseHolder();
    };
  }

  private MetadataCommand ofNodes() {
    return switch (random.nextInt(8)) {
      case 0 -> new MetadataCommand.RemoveNode(node());
      case 1, 2 ->
          new MetadataCommand.SetMode(
              node(), rarely() ? pick(List.of(NodeMode.values())) : NodeMode.IN_SERVICE);
      case 3 -> new MetadataCommand.SetRepair(random.nextBoolean(), random.nextInt(-1, 9));
      case 4 ->
          new MetadataCommand.SetProfile(
              rarely() ? SpaceAccountingProfile.REPLAY : SpaceAccountingProfile.STRICT);
      default -> new MetadataCommand.SetLiveness(node(), random.nextInt(3) > 0);
    };
  }

  private MetadataCommand report() {
    var id = node();
    var node =
        new ModelDatanode(id, "h" + id.hashCode() % 3, "z", TINY, random.nextInt(4, 24) * EXTENT);
    node.tier =
        rarely()
            ? null
            : new DatanodeStatus.TierUsage(8 * EXTENT, random.nextLong(8 * EXTENT), 0, 0);
    var usages = new ArrayList<MetadataCommand.ReplicaUsage>();
    for (var extent : state.extentsOn(id, 0, 100)) {
      usages.add(
          new MetadataCommand.ReplicaUsage(
              extent.pid(),
              random.nextInt(5),
              extent.thin() != rarely(),
              rarely() ? 0 : extent.provisionIndex(),
              random.nextInt(3),
              random.nextInt(5)));
    }
    return new MetadataCommand.ReportDatanode(
        node.report(0).status(), state.lastCommandIndex() - random.nextInt(4), usages);
  }

  private MetadataCommand ofReplicas() {
    var extents = state.extentsOn(node(), 0, 100);
    if (extents.isEmpty()) {
      return report();
    }
    var extent = pick(extents);
    return switch (random.nextInt(6)) {
      case 0 -> new MetadataCommand.AddReplica(extent.pid(), node());
      case 1 -> new MetadataCommand.DropReplica(extent.pid(), extent.version(), node(), rarely());
      case 2 -> new MetadataCommand.AbortOpen(extent.pid(), extent.version());
      default ->
          new MetadataCommand.MarkReplicaCurrent(
              extent.pid(), extent.version(), pick(extent.located()));
    };
  }

  private MetadataCommand salvage() {
    var volume = volume();
    var pids =
        state.slots(volume, 0, 100).stream()
            .map(ExtentSlot::pid)
            .filter(_ -> random.nextBoolean())
            .toList();
    return new MetadataCommand.Salvage(volume, pids, random.nextBoolean());
  }

  private MetadataCommand ofRecovery() {
    var recovering = state.recoveringExtents(0, 100);
    if (recovering.isEmpty()) {
      return ofLeaseHolder();
    }
    var extent = pick(recovering);
    if (rarely()) {
      return new MetadataCommand.MarkLost(extent.pid(), extent.version());
    }
    return extent.pendingGeneration() == 0
        ? new MetadataCommand.BeginRecovery(recovering.stream().map(ExtentMetadata::pid).toList())
        : new MetadataCommand.CommitRecovery(
            extent.pendingGeneration(),
            recovering.stream()
                .map(each -> new MetadataCommand.RecoveredExtent(each.pid(), some(each.current())))
                .toList());
  }

  private MetadataCommand ofLeaseHolder() {
    if (state.leases().isEmpty()) {
      return new MetadataCommand.GrantLease(volume(), "g", "g:1", 1, ++counter);
    }
    var lease = pick(state.leases()).lease();
    var active = state.activeExtents(lease.volume());
    var slots = state.slots(lease.volume(), 0, 100);
    if (random.nextInt(8) == 0) {
      return new MetadataCommand.EndLease(lease.volume(), lease.epoch());
    }
    if (active.isEmpty() || rarely()) {
      return new MetadataCommand.BeginOpen(
          lease.volume(), lease.epoch(), random.nextInt(slots.size() + 1));
    }
    var extent = pick(active);
    if (extent.pendingGeneration() == 0) {
      return new MetadataCommand.CloseExtents(
          lease.volume(), lease.epoch(), List.of(extent.pid()), List.of(extent.generation()));
    }
    int slot =
        slots.stream()
            .filter(each -> each.pid() == extent.pid() || each.pid() == extent.origin())
            .findFirst()
            .orElseThrow()
            .index();
    var current = some(extent.written() && !rarely() ? extent.current() : extent.located());
    return new MetadataCommand.CommitOpen(
        lease.volume(), lease.epoch(), slot, extent.pid(), extent.pendingGeneration(), current);
  }

  private String volume() {
    var all = state.volumes(null, 100);
    return all.isEmpty() ? "#none" : pick(all).uuid();
  }

  private String node() {
    return "d" + random.nextInt(5);
  }

  private List<String> some(List<String> nodes) {
    return nodes.stream().filter(_ -> !rarely()).toList();
  }

  private @Nullable Boolean maybe() {
    return random.nextBoolean() ? null : Boolean.valueOf(random.nextBoolean());
  }

  private boolean rarely() {
    return random.nextInt(6) == 0;
  }

  private <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
