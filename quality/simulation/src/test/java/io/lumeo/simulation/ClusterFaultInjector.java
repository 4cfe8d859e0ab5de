package io.lumeo.simulation;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.datanode.MemoryExtentStore;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.LeaseHolder;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.testing.SimulatedNetwork;
import io.lumeo.testing.SimulatedPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Injects the faults of one run. Each run uses only some kinds of fault, so that they occur often
/// enough to overlap.
final class ClusterFaultInjector {
  private enum Fault {
    KILL,
    RESTART,
    POWER_CUT_OF_ALL,
    POWER_CUT_WITHIN_A_CHANGE,
    PAUSE,
    ISOLATE,
    CUT_ONE_WAY,
    SPLIT,
    TAKEOVER,
    BAD_MESSAGES,
    SLOW_LINK,
    SLOW_DISK,
    ELECTION,
    CLOCK_JUMP,
    FILL_DISK,
    FAIL_FLUSH,
    FLIP_BIT,
    LOSE_DISK
  }

  /// The moments that a fault may lie in wait for: random times would rarely hit them.
  private static final List<Class<?>> MOMENTS =
      List.of(
          DatanodeRequest.Write.class,
          DatanodeRequest.Flush.class,
          DatanodeRequest.Read.class,
          DatanodeRequest.PrepareReplicas.class,
          DatanodeRequest.Resync.class,
          MasterRequest.RenewLeases.class,
          MasterRequest.OpenSlot.class,
          MasterRequest.CloseExtents.class,
          GatewayRequest.DrainExtents.class);

  private final SimulatedCluster cluster;
  private final Random random;
  private final SimulationTrace trace;
  private final AllowedFailures allowedFailures;
  private final SimulatedVolumeClients clients;
  private final List<Fault> faults = new ArrayList<>();
  private final Map<Class<?>, Fault> ambushes = new HashMap<>();

  /// The datanodes that need a restart, because a disk has lost power or failed a flush.
  private final Set<String> needRestart = new TreeSet<>();

  private final Set<MemoryExtentStore> lost = new HashSet<>();
  private final boolean echoes;
  private int flips;
  private boolean stopped;

  ClusterFaultInjector(
      SimulatedCluster cluster,
      Random random,
      SimulationTrace trace,
      AllowedFailures allowedFailures,
      SimulatedVolumeClients clients) {
    this.cluster = cluster;
    this.random = random;
    this.trace = trace;
    this.allowedFailures = allowedFailures;
    this.clients = clients;
    int oneIn = 2 + random.nextInt(3);
    while (faults.isEmpty()) {
      Arrays.stream(Fault.values()).filter(_ -> random.nextInt(oneIn) == 0).forEach(faults::add);
    }
    this.echoes = random.nextInt(4) == 0;
    trace.add(() -> "faults: " + faults + (echoes ? " and delayed duplicates" : ""));
  }

  /// Does a fault now, or at the next moment of some kind.
  void injectFault() {
    var fault = pick(faults);
    if (random.nextBoolean()) {
      ambushes.put(
          fault == Fault.TAKEOVER ? MasterRequest.RenewLeases.class : pick(MOMENTS), fault);
    } else {
      var leader = random.nextInt(6) == 0 ? cluster.log.leader() : null;
      inflict(fault, leader != null ? leader : pick(cluster.names(pick(roles()))));
    }
  }

  /// Hears of each request as it arrives.
  void onRequest(PeerIdentity from, String to, ClusterRequest<?> request, RpcHandler service) {
    if (stopped) {
      return;
    }
    if (echoes && !(request instanceof ClusterAdminRequest<?>) && random.nextInt(4) == 0) {
      redeliver(from, to, request, service);
    }
    if (request instanceof DatanodeRequest.Resync sync
        && sync.mode() == DatanodeRequest.ResyncMode.FINAL) {
      raceWithResync(from, to, sync, service);
    }
    // A session that begins may be a replay, in which replicas hold older bytes for a moment.
    if (request instanceof DatanodeRequest.Mutation change
        && change.sequence() == 1
        && random.nextInt(6) == 0) {
      clients.readEverywhere();
    }
    var fault = ambushes.isEmpty() ? null : ambushes.remove(request.getClass());
    if (fault != null) {
      var victim = random.nextBoolean() ? to : from.id();
      after(Duration.ofNanos(random.nextInt(3_000_000)), () -> inflict(fault, victim));
    }
  }

  /// Ends a process that lives, and soon starts it again.
  void restart(String name) {
    kill(name, briefly());
  }

  /// Ends all faults, restarts what is dead, and replaces the disks that were lost.
  void stop() {
    trace.add(() -> "FAULTS END");
    stopped = true;
    ambushes.clear();
    cluster.network.heal();
    cluster.network.removePorts();
    setFaultRate(0);
    for (var name : cluster.names()) {
      cluster.loop(name).limitDisk(Duration.ZERO);
      cluster.resume(name);
      var stores = cluster.stores(name);
      for (int i = 0; i < stores.size(); i++) {
        stores.get(i).resetCapacity();
        if (lost.contains(stores.get(i))) {
          cluster.replaceDisk(name, i);
          needRestart.add(name);
        }
      }
      if (!cluster.isAlive(name) || needRestart.contains(name)) {
        cluster.restart(name);
      }
    }
  }

  /// The last round of a copy trusts that its extent stays as it is, and that the replica is kept.
  /// So a client opens, writes and closes it; or the deletion arrives that a master might have sent
  /// just before it chose this datanode.
  private void raceWithResync(
      PeerIdentity from, String to, DatanodeRequest.Resync sync, RpcHandler service) {
    int dice = random.nextInt(8);
    if (dice == 0) {
      after(Duration.ofNanos(random.nextInt(20_000_000)), () -> clients.writeBriefly(sync.pid()));
    } else if (dice == 1) {
      redeliver(
          from,
          to,
          new DatanodeRequest.DeleteReplicas(sync.commandIndex() - 1, List.of(sync.pid())),
          service);
    }
  }

  /// Delivers a request once more, long after it has been answered.
  private void redeliver(
      PeerIdentity from, String to, ClusterRequest<?> request, RpcHandler service) {
    var loop = cluster.loop(to);
    var duplicate = SimulatedNetwork.copy(request);
    loop.schedule(
        randomDuration(),
        () -> {
          if (!stopped) {
            var reply = service.handle(from, duplicate);
            trace.message(
                new PeerIdentity(from.role(), "delayed duplicate of " + from.id()),
                to,
                request,
                reply);
            loop.onComplete(reply, _ -> {}, _ -> {});
          }
        });
  }

  private void inflict(Fault fault, String victim) {
    var datanode =
        cluster.stores(victim).isEmpty() ? pick(cluster.names(PeerIdentity.Role.DATANODE)) : victim;
    var store = pick(cluster.stores(datanode));
    trace.add(() ->
        "FAULT %s of %s"
            .formatted(
                fault, fault.name().matches(".*(DISK|FLUSH|BIT|CHANGE)") ? datanode : victim));
    switch (fault) {
      case KILL -> kill(victim, randomDuration());
      case RESTART -> kill(victim, Duration.ZERO);
      case POWER_CUT_OF_ALL -> cluster.names().forEach(name -> kill(name, briefly()));
      case POWER_CUT_WITHIN_A_CHANGE -> cutPowerSoon(datanode, store);
      case PAUSE -> pause(victim, randomDuration());
      case ISOLATE -> cut(() -> cluster.isolate(victim));
      case CUT_ONE_WAY -> cut(() -> cutOneWay(victim));
      case SPLIT -> cut(this::split);
      case TAKEOVER -> takeOver(victim);
      case BAD_MESSAGES -> {
        setFaultRate(pick(List.of(0.01, 0.03, 0.1, 0.2)));
        after(randomDuration(), () -> setFaultRate(0));
      }
      case SLOW_LINK -> {
        cluster.network.connect(
            List.of(victim),
            SimulatedPort.withBandwidth(
                (1L + random.nextInt(50)) * cluster.shape.geometry().blockBytes()));
        after(randomDuration(), cluster.network::removePorts);
      }
      case SLOW_DISK -> {
        cluster.loop(datanode).limitDisk(Duration.ofMillis(1 + random.nextInt(300)));
        after(randomDuration(), () -> cluster.loop(datanode).limitDisk(Duration.ZERO));
      }
      case ELECTION -> cluster.log.depose();
      case CLOCK_JUMP -> cluster.loop(victim).jump(Duration.ofSeconds(random.nextInt(-9999, 9999)));
      case FILL_DISK -> fill(pick(List.of(List.of(store), allStores(), peerStores(datanode))));
      case FAIL_FLUSH -> {
        store.failNextFlush();
        allowedFailures.diskOffline();
        needRestart.add(datanode);
        after(randomDuration(), () -> kill(datanode, Duration.ZERO));
      }
      case FLIP_BIT -> flip(datanode, store);
      case LOSE_DISK -> lose(datanode, store);
    }
  }

  private void kill(String name, Duration time) {
    if (cluster.isAlive(name)) {
      cluster.kill(name);
      after(
          time,
          () -> {
            trace.add(() -> "start " + name);
            cluster.start(name);
          });
    }
  }

  private void cutPowerSoon(String datanode, MemoryExtentStore store) {
    store.cutPowerAfter(random.nextInt(6));
    allowedFailures.diskOffline();
    needRestart.add(datanode);
    awaitPowerCut(datanode, store, 100);
  }

  private void awaitPowerCut(String datanode, MemoryExtentStore store, int looks) {
    if (store.isPowerCut() || looks == 0) {
      trace.add(() -> "power cut of " + datanode);
      kill(datanode, briefly());
    } else {
      after(Duration.ofMillis(20), () -> awaitPowerCut(datanode, store, looks - 1));
    }
  }

  private void pause(String name, Duration time) {
    cluster.pause(name);
    after(
        time,
        () -> {
          trace.add(() -> "resume " + name);
          cluster.resume(name);
        });
  }

  private void cut(Runnable cutting) {
    cutting.run();
    after(
        randomDuration(),
        () -> {
          trace.add(() -> "heal the network");
          cluster.network.heal();
        });
  }

  private void cutOneWay(String victim) {
    boolean outgoing = random.nextBoolean();
    var others =
        random.nextBoolean() ? cluster.names(pick(roles())) : List.of(pick(cluster.names()));
    trace.add(() -> "cut %s %s %s".formatted(victim, outgoing ? ">" : "<", others));
    for (var other : others) {
      cluster.network.cut(outgoing ? victim : other, outgoing ? other : victim);
    }
  }

  private void split() {
    var sides =
        cluster.names().stream().collect(Collectors.partitioningBy(_ -> random.nextBoolean()));
    trace.add(() -> "split " + sides.values());
    cluster.partition(requireNonNull(sides.get(true)), requireNonNull(sides.get(false)));
  }

  /// Takes a gateway from the masters but not from its clients, and sends others to its volumes.
  /// Sometimes the leader stays with it, and the other masters elect a new one.
  private void takeOver(String victim) {
    var holders = cluster.state().leases().stream().map(LeaseHolder::gateway).toList();
    var gateway =
        holders.contains(victim) ? victim : holders.isEmpty() ? "gateway-1" : pick(holders);
    var leader = cluster.log.leader();
    var time = Duration.ofMillis(4000 + random.nextInt(4000));
    int how = random.nextInt(4);
    trace.add(() -> "take over from %s (%d), while %s leads".formatted(gateway, how, leader));
    if (how == 0) {
      kill(gateway, briefly());
    } else if (how == 1) {
      pause(gateway, time);
    } else {
      var minority = how == 2 || leader == null ? List.of(gateway) : List.of(gateway, leader);
      var others = new ArrayList<>(cluster.names(PeerIdentity.Role.MASTER));
      others.addAll(cluster.names(PeerIdentity.Role.GATEWAY));
      others.removeAll(minority);
      cluster.partition(minority, others);
      after(time, cluster.network::heal);
    }
    clients.takeOverFrom(gateway);
    after(Duration.ofMillis(3000 + random.nextInt(3000)), clients::readEverywhere);
  }

  private void fill(List<MemoryExtentStore> stores) {
    allowedFailures.diskFilled();
    long freeBytes = (long) pick(List.of(0, 0, 1, 3)) * cluster.shape.geometry().blockBytes();
    stores.forEach(store -> store.setCapacity(store.usedBytes() + freeBytes));
    after(randomDuration(), () -> stores.forEach(MemoryExtentStore::resetCapacity));
  }

  /// Only where others have the data, and not often: the contract does not cover the loss of all.
  private void flip(String datanode, MemoryExtentStore store) {
    var extents = cluster.state().extentsOn(datanode, 0, 100);
    if (flips < 2 && lost.isEmpty() && !extents.isEmpty() && haveOtherReplicas(extents, datanode)) {
      long pid = pick(extents).pid();
      int block = random.nextInt(cluster.shape.geometry().extentBlocks());
      if (store.flip(pid, block)) {
        trace.add(() -> "block %d of extent %d is damaged".formatted(block, pid));
        flips++;
        allowedFailures.bitFlipped();
      }
    }
  }

  private void lose(String datanode, MemoryExtentStore store) {
    if (flips == 0
        && lost.isEmpty()
        && haveOtherReplicas(cluster.state().extentsOn(datanode, 0, 100), datanode)) {
      trace.add(() -> "a disk of %s is lost".formatted(datanode));
      lost.add(store);
      store.fail();
      allowedFailures.diskLost(datanode);
    }
  }

  /// Or are fragments, of which the histories have two to spare.
  private boolean haveOtherReplicas(List<ExtentMetadata> extents, String datanode) {
    return extents.stream()
        .filter(extent -> cluster.state().stripes().ofFragment(extent.pid()).isEmpty())
        .noneMatch(extent -> extent.current().equals(List.of(datanode)));
  }

  private void setFaultRate(double rate) {
    trace.add(() -> "fraction of messages lost, delayed or duplicated: " + rate);
    cluster.network.setFaultRate(rate);
    cluster.log.setFaultRate(rate);
  }

  private List<MemoryExtentStore> allStores() {
    return cluster.names().stream().flatMap(name -> cluster.stores(name).stream()).toList();
  }

  /// The stores of all datanodes that share an extent with this one; others may have space for it.
  private List<MemoryExtentStore> peerStores(String datanode) {
    var extents = cluster.state().extentsOn(datanode, 0, 100);
    var nodes = extents.isEmpty() ? List.of(datanode) : pick(extents).located();
    return nodes.stream().flatMap(name -> cluster.stores(name).stream()).toList();
  }

  private void after(Duration delay, Runnable action) {
    cluster.clock.schedule(
        delay,
        () -> {
          if (!stopped) {
            action.run();
          }
        });
  }

  /// Shorter or longer than the timeouts of the cluster.
  private Duration randomDuration() {
    return random.nextInt(3) == 0 ? briefly() : Duration.ofMillis(random.nextInt(9000));
  }

  private Duration briefly() {
    return Duration.ofMillis(random.nextInt(500));
  }

  private static List<PeerIdentity.Role> roles() {
    return List.of(
        PeerIdentity.Role.MASTER,
        PeerIdentity.Role.DATANODE,
        PeerIdentity.Role.DATANODE,
        PeerIdentity.Role.GATEWAY);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
