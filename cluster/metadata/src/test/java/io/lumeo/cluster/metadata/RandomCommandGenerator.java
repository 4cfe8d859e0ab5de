package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.EXTENT;
import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static io.lumeo.cluster.metadata.ModelCluster.options;

import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicaCounts;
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
  private final List<ClusterMetadataCommand> earlier = new ArrayList<>();
  private int counter;

  RandomCommandGenerator(Random random, ClusterState state) {
    this.random = random;
    this.state = state;
  }

  ClusterMetadataCommand next() {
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
    return switch (random.nextInt(15)) {
      case 14 -> {
        var volume = volume();
        var before = state.holders(volume);
        yield new ClusterVolumeChange.SetHolders(
            volume,
            before,
            new VolumeHolders(
                before.version() + 1,
                before.entries().isEmpty()
                    ? List.of(new VolumeHolder.KubernetesNode(uuid, name))
                    : List.of()),
            false);
      }
      case 12, 13 ->
          new ClusterVolumeChange.SetReplicas(
              volume(), new ReplicaCounts(random.nextInt(1, 4), random.nextInt(1, 3)));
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

  private ClusterMetadataCommand fresh() {
    return switch (random.nextInt(24)) {
      case 0, 1, 2, 3 ->
          new ClusterMetadataCommand.ChangeVolumes("c" + ++counter, change(), Instant.EPOCH);
      case 4, 5 -> report();
      case 6 -> new ClusterMetadataCommand.ScanSpace();
      case 7 -> ofNodes();
      case 8, 9 -> new ClusterMetadataCommand.GrantLease(volume(), "g", "g:1", 1, ++counter);
      case 10, 11, 12 -> ofReplicas();
      case 13, 14 -> ofRecovery();
      case 15 -> new ClusterMetadataCommand.Batch(List.of(fresh(), fresh()));
      case 16 -> rarely() ? salvage() : ofLeaseHolder();
      default -> ofLeaseHolder();
    };
  }

  private ClusterMetadataCommand ofNodes() {
    return switch (random.nextInt(8)) {
      case 0 -> new ClusterMetadataCommand.RemoveNode(node());
      case 1, 2 ->
          new ClusterMetadataCommand.SetMode(
              node(), rarely() ? pick(List.of(NodeMode.values())) : NodeMode.IN_SERVICE);
      case 3 -> new ClusterMetadataCommand.SetRepair(random.nextBoolean(), random.nextInt(-1, 9));
      case 4 ->
          new ClusterMetadataCommand.SetProfile(
              rarely() ? SpaceAccountingProfile.REPLAY : SpaceAccountingProfile.STRICT);
      default -> new ClusterMetadataCommand.SetLiveness(node(), random.nextInt(3) > 0);
    };
  }

  private ClusterMetadataCommand report() {
    var id = node();
    var node =
        new ModelDatanode(id, "h" + id.hashCode() % 3, "z", TINY, random.nextInt(4, 24) * EXTENT);
    node.tier =
        rarely()
            ? null
            : new DatanodeStatus.TierUsage(8 * EXTENT, random.nextLong(8 * EXTENT), 0, 0);
    var usages = new ArrayList<ClusterMetadataCommand.ReplicaUsage>();
    for (var extent : state.extentsOn(id, 0, 100)) {
      usages.add(
          new ClusterMetadataCommand.ReplicaUsage(
              extent.pid(),
              random.nextInt(5),
              extent.thin() != rarely(),
              rarely() ? 0 : extent.provisionIndex(),
              random.nextInt(3),
              random.nextInt(5)));
    }
    return new ClusterMetadataCommand.ReportDatanode(
        node.report(0).status(), state.lastCommandIndex() - random.nextInt(4), usages);
  }

  private ClusterMetadataCommand ofReplicas() {
    var extents = state.extentsOn(node(), 0, 100);
    if (extents.isEmpty()) {
      return report();
    }
    var extent = pick(extents);
    return switch (random.nextInt(6)) {
      case 0 -> new ClusterMetadataCommand.AddReplica(extent.pid(), node());
      case 1 ->
          new ClusterMetadataCommand.DropReplica(extent.pid(), extent.version(), node(), rarely());
      case 2 -> new ClusterMetadataCommand.AbortOpen(extent.pid(), extent.version());
      default ->
          new ClusterMetadataCommand.MarkReplicaCurrent(
              extent.pid(), extent.version(), pick(extent.located()));
    };
  }

  private ClusterMetadataCommand salvage() {
    var volume = volume();
    var pids =
        state.slots(volume, 0, 100).stream()
            .map(ExtentMapEntry::pid)
            .filter(_ -> random.nextBoolean())
            .toList();
    return new ClusterMetadataCommand.Salvage(volume, pids, random.nextBoolean());
  }

  private ClusterMetadataCommand ofRecovery() {
    var recovering = state.recoveringExtents(0, 100);
    if (recovering.isEmpty()) {
      return ofLeaseHolder();
    }
    var extent = pick(recovering);
    if (rarely()) {
      return new ClusterMetadataCommand.MarkLost(extent.pid(), extent.version());
    }
    return extent.pendingGeneration() == 0
        ? new ClusterMetadataCommand.BeginRecovery(
            recovering.stream().map(ExtentMetadata::pid).toList())
        : new ClusterMetadataCommand.CommitRecovery(
            extent.pendingGeneration(),
            recovering.stream()
                .map(each ->
                    new ClusterMetadataCommand.RecoveredExtent(each.pid(), some(each.current())))
                .toList());
  }

  private ClusterMetadataCommand ofLeaseHolder() {
    if (state.leases().isEmpty()) {
      return new ClusterMetadataCommand.GrantLease(volume(), "g", "g:1", 1, ++counter);
    }
    var lease = pick(state.leases()).lease();
    var active = state.activeExtents(lease.volume());
    var slots = state.slots(lease.volume(), 0, 100);
    if (random.nextInt(8) == 0) {
      return new ClusterMetadataCommand.EndLease(lease.volume(), lease.epoch());
    }
    if (active.isEmpty() || rarely()) {
      return new ClusterMetadataCommand.BeginOpen(
          lease.volume(), lease.epoch(), random.nextInt(slots.size() + 1));
    }
    var extent = pick(active);
    if (extent.pendingGeneration() == 0) {
      return new ClusterMetadataCommand.CloseExtents(
          lease.volume(), lease.epoch(), List.of(extent.pid()), List.of(extent.generation()));
    }
    int slot =
        slots.stream()
            .filter(each -> each.pid() == extent.pid() || each.pid() == extent.origin())
            .findFirst()
            .orElseThrow()
            .index();
    var current = some(extent.written() && !rarely() ? extent.current() : extent.located());
    return new ClusterMetadataCommand.CommitOpen(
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
