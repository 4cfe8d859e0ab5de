package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.EXTENT;
import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static io.lumeo.cluster.metadata.ModelCluster.options;

import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.Slot;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Generates commands that are mostly valid for a state, and sometimes stale or invalid.
final class RandomCommands {
  private final Random random;
  private final ClusterState state;
  private final List<Command> earlier = new ArrayList<>();
  private int counter;

  RandomCommands(Random random, ClusterState state) {
    this.random = random;
    this.state = state;
  }

  Command next() {
    if (!earlier.isEmpty() && random.nextInt(15) == 0) {
      return pick(earlier);
    }
    earlier.add(fresh());
    return earlier.getLast();
  }

  VolumeChange change() {
    var name = "n" + random.nextInt(12);
    var uuid = "#" + ++counter;
    var tags = new TreeSet<>(List.of("t" + random.nextInt(2)));
    long sizeBytes = random.nextLong(4 * EXTENT);
    return switch (random.nextInt(12)) {
      case 0, 1 -> {
        var options =
            new VolumeChange.Options(
                random.nextInt(1, 4),
                random.nextInt(1, 3),
                random.nextBoolean(),
                rarely() ? "h1" : null,
                rarely());
        yield new VolumeChange.Create(uuid, name, sizeBytes, options, tags);
      }
      case 2, 3 ->
          new VolumeChange.Snapshot(
              List.of(new VolumeChange.SnapshotOf(volume(), uuid, name, tags)));
      case 4 -> new VolumeChange.Clone(volume(), uuid, name, maybe(), tags);
      case 5 -> new VolumeChange.Grow(volume(), sizeBytes);
      case 6 -> new VolumeChange.Rollback(volume(), volume());
      case 7 ->
          new VolumeChange.Update(
              volume(), rarely() ? name : null, List.of("t0"), List.of("t1"), maybe(), maybe());
      case 8 ->
          new VolumeChange.Batch(
              List.of(change(), change(), new VolumeChange.RequireTags(volume(), tags)));
      case 9 -> new VolumeChange.Batch(List.of(change(), change()));
      default -> new VolumeChange.Delete(volume());
    };
  }

  private Command fresh() {
    return switch (random.nextInt(24)) {
      case 0, 1, 2, 3 -> new Command.ChangeVolumes("c" + ++counter, change(), Instant.EPOCH);
      case 4, 5 -> report();
      case 6 -> new Command.Scan();
      case 7 -> ofNodes();
      case 8, 9 -> new Command.GrantLease(volume(), "g", "g:1", 1, ++counter);
      case 10, 11, 12 -> ofReplicas();
      case 13, 14 -> ofRecovery();
      case 15 -> new Command.Batch(List.of(fresh(), fresh()));
      case 16 -> rarely() ? salvage() : ofLeaseHolder();
      default -> ofLeaseHolder();
    };
  }

  private Command ofNodes() {
    return switch (random.nextInt(8)) {
      case 0 -> new Command.RemoveNode(node());
      case 1, 2 ->
          new Command.SetMode(
              node(), rarely() ? pick(List.of(NodeMode.values())) : NodeMode.IN_SERVICE);
      case 3 -> new Command.SetRepair(random.nextBoolean(), random.nextInt(-1, 9));
      case 4 -> new Command.SetProfile(rarely() ? SpaceProfile.REPLAY : SpaceProfile.STRICT);
      default -> new Command.SetLiveness(node(), random.nextInt(3) > 0);
    };
  }

  private Command report() {
    var id = node();
    var node =
        new ModelDatanode(id, "h" + id.hashCode() % 3, "z", TINY, random.nextInt(4, 24) * EXTENT);
    node.tier =
        rarely() ? null : new DatanodeStatus.Tier(8 * EXTENT, random.nextLong(8 * EXTENT), 0, 0);
    var usages = new ArrayList<Command.Usage>();
    for (var extent : state.extentsOn(id, 0, 100)) {
      usages.add(
          new Command.Usage(
              extent.pid(),
              random.nextInt(5),
              extent.thin() != rarely(),
              rarely() ? 0 : extent.provisioned(),
              random.nextInt(3),
              random.nextInt(5)));
    }
    return new Command.Report(
        node.report(0).status(), state.lastDecision() - random.nextInt(4), usages);
  }

  private Command ofReplicas() {
    var extents = state.extentsOn(node(), 0, 100);
    if (extents.isEmpty()) {
      return report();
    }
    var extent = pick(extents);
    return switch (random.nextInt(6)) {
      case 0 -> new Command.AddReplica(extent.pid(), node());
      case 1 -> new Command.DropReplica(extent.pid(), extent.version(), node(), rarely());
      case 2 -> new Command.AbandonOpen(extent.pid(), extent.version());
      default -> new Command.ReplicaSynced(extent.pid(), extent.version(), pick(extent.located()));
    };
  }

  private Command salvage() {
    var volume = volume();
    var pids =
        state.slots(volume, 0, 100).stream()
            .map(Slot::pid)
            .filter(_ -> random.nextBoolean())
            .toList();
    return new Command.Salvage(volume, pids, random.nextBoolean());
  }

  private Command ofRecovery() {
    var recovering = state.recoveringExtents(0, 100);
    if (recovering.isEmpty()) {
      return ofLeaseHolder();
    }
    var extent = pick(recovering);
    if (rarely()) {
      return new Command.MarkLost(extent.pid(), extent.version());
    }
    return extent.pending() == 0
        ? new Command.BeginRecovery(recovering.stream().map(Extent::pid).toList())
        : new Command.CommitRecovery(
            extent.pending(),
            recovering.stream()
                .map(each -> new Command.Recovered(each.pid(), some(each.current())))
                .toList());
  }

  private Command ofLeaseHolder() {
    if (state.leases().isEmpty()) {
      return new Command.GrantLease(volume(), "g", "g:1", 1, ++counter);
    }
    var lease = pick(state.leases()).lease();
    var active = state.activeExtents(lease.volume());
    var slots = state.slots(lease.volume(), 0, 100);
    if (random.nextInt(8) == 0) {
      return new Command.EndLease(lease.volume(), lease.epoch());
    }
    if (active.isEmpty() || rarely()) {
      return new Command.BeginOpen(lease.volume(), lease.epoch(), random.nextInt(slots.size() + 1));
    }
    var extent = pick(active);
    if (extent.pending() == 0) {
      return new Command.CloseExtents(
          lease.volume(), lease.epoch(), List.of(extent.pid()), List.of(extent.generation()));
    }
    int slot =
        slots.stream()
            .filter(each -> each.pid() == extent.pid() || each.pid() == extent.origin())
            .findFirst()
            .orElseThrow()
            .index();
    var current = some(extent.written() && !rarely() ? extent.current() : extent.located());
    return new Command.CommitOpen(
        lease.volume(), lease.epoch(), slot, extent.pid(), extent.pending(), current);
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
