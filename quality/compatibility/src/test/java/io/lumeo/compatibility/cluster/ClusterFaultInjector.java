package io.lumeo.compatibility.cluster;

import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.testing.rig.NamespaceMachines;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BooleanSupplier;

/// Injects and clears random faults in a [ClusterOnMachines]. No fault destroys a disk, so no
/// flushed write may be lost.
final class ClusterFaultInjector {
  enum Kind {
    KILL,
    PAUSE,
    ISOLATE,
    /// Drops packets between a victim and some other nodes, possibly in one direction only.
    CUT_LINKS,
    /// Limits either the victim's link severely, or all links to 100 Mbit/s.
    SLOW_LINKS,
    /// Limits either the victim's disk severely, or all disks to the speed of a hard disk.
    SLOW_DISKS,
    FULL_DISK,
    POWER_CUT
  }

  /// Clears a fault.
  interface Remedy {
    void apply() throws IOException;
  }

  private final ClusterOnMachines cluster;
  private final RegisterHistory history;
  private final Random random;
  private final Deque<Kind> deck = new ArrayDeque<>();
  private final Map<Kind, Integer> counts = new EnumMap<>(Kind.class);

  ClusterFaultInjector(ClusterOnMachines cluster, RegisterHistory history, Random random) {
    this.cluster = cluster;
    this.history = history;
    this.random = random;
  }

  /// Injects one fault, two faults on different nodes, or a cluster-wide power failure.
  Remedy strike(boolean everything) throws IOException {
    if (everything) {
      return cause(Kind.POWER_CUT, cluster.nodes());
    }
    var first = victim();
    var second = victim();
    var remedy = cause(nextKind(), List.of(first));
    if (second.equals(first) || random.nextInt(3) != 0) {
      return remedy;
    }
    var other = cause(nextKind(), List.of(second));
    return () -> {
      remedy.apply();
      other.apply();
    };
  }

  /// Makes one node unavailable, which a healthy cluster must tolerate.
  Remedy takeAway(String node) throws IOException {
    var kinds = List.of(Kind.KILL, Kind.PAUSE, Kind.ISOLATE);
    return cause(kinds.get(random.nextInt(kinds.size())), List.of(node));
  }

  Map<Kind, Integer> counts() {
    return counts;
  }

  /// Draws without replacement, so that even a short run covers every kind.
  private Kind nextKind() {
    if (deck.isEmpty()) {
      var kinds = Arrays.asList(Kind.values());
      Collections.shuffle(kinds, random);
      deck.addAll(kinds);
    }
    return deck.pop();
  }

  /// Prefers an active node: a datanode, the leader or the gateway that holds the lease.
  private String victim() {
    int role = random.nextInt(4);
    var nodes = cluster.nodes(role == 0 ? "master" : role == 1 ? "gateway" : "datanode");
    var any = nodes.get(random.nextInt(nodes.size()));
    if (role > 1 || random.nextInt(4) == 0) {
      return any;
    }
    try {
      var status = cluster.status();
      return role == 0
          ? status.masters().self()
          : status.gateways().stream()
              .filter(gateway -> gateway.volumes() > 0)
              .map(ClusterStatus.GatewayInfo::node)
              .findFirst()
              .orElse(any);
    } catch (IOException _) {
      return any; // there is currently no leader
    }
  }

  private Remedy cause(Kind kind, List<String> victims) throws IOException {
    counts.merge(kind, 1, Integer::sum);
    history.fault(JsonRecordMapper.enumName(kind) + " " + String.join(" ", victims));
    var victim = cluster.machine(victims.getFirst());
    return switch (kind) {
      case KILL -> {
        cluster.kill(victims);
        yield () -> victims.forEach(cluster::start);
      }
      case PAUSE -> {
        cluster.signal("STOP", victims);
        yield () -> cluster.signal("CONT", victims);
      }
      case ISOLATE -> cut(victim, () -> true);
      case CUT_LINKS -> cut(victim, () -> random.nextInt(3) == 0);
      case SLOW_LINKS -> {
        if (random.nextBoolean()) {
          victim.limitLink(2);
        } else {
          history.fault("all links are slow");
          machines().forEach(machine -> machine.limitLink(100));
        }
        yield () -> machines().forEach(NamespaceMachines.Machine::unlimitLink);
      }
      case SLOW_DISKS -> {
        if (random.nextBoolean()) {
          victim.limitDisk(1, 10);
        } else {
          history.fault("all disks are slow");
          machines().forEach(machine -> machine.limitDisk(60, 150));
        }
        yield () -> machines().forEach(NamespaceMachines.Machine::unlimitDisk);
      }
      case FULL_DISK -> {
        victim.fillDisk();
        yield victim::freeDisk;
      }
      case POWER_CUT -> {
        cluster.kill(victims);
        victims.forEach(node -> cluster.machine(node).cutPower());
        yield () -> victims.forEach(cluster::start);
      }
    };
  }

  private List<NamespaceMachines.Machine> machines() {
    return cluster.nodes().stream().map(cluster::machine).toList();
  }

  private Remedy cut(NamespaceMachines.Machine victim, BooleanSupplier chosen) {
    var machines = machines();
    for (var other : machines) {
      if (other != victim && chosen.getAsBoolean()) {
        victim.cutTowards(other);
      }
      if (other != victim && chosen.getAsBoolean()) {
        other.cutTowards(victim);
      }
    }
    return () -> machines.forEach(NamespaceMachines.Machine::repairLinks);
  }
}
