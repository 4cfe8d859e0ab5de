package io.lumeo.cluster.datanode;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Geometry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The in-memory index of a datanode's replicas and tombstones, with usage totals per disk.
final class ReplicaTable {
  /// How long tombstones and unused change trackers are kept.
  static final Duration MEMORY = Duration.ofMinutes(10);

  private final EventLoop loop;
  private final Datanode.Settings settings;
  private final Geometry geometry;
  private final Map<ActiveDisk, Usage> usage = new HashMap<>();
  private final List<ActiveDisk> disks = new ArrayList<>();
  private final TreeMap<Long, LocalReplica> replicas = new TreeMap<>();
  private final Map<Long, TreeMap<Long, LocalReplica>> families = new HashMap<>();
  private final Set<LocalReplica> uncounted = new LinkedHashSet<>();
  private long version = 1;
  private long forgottenVersion;
  private long forgottenDecision;

  /// The totals of the replicas on one disk.
  static final class Usage {
    long replicas;
    long pinnedReplicas;
    long blocks;
    long thinBlocks;
    long pinnedBlocks;
    long thickReplicas;

    /// A lower bound of the blocks held by thick replicas.
    long thickBlocks;

    /// Blocks claimed by in-flight changes to thin replicas.
    long claimedBlocks;
  }

  ReplicaTable(EventLoop loop, Datanode.Settings settings, List<Datanode.Disk> given) {
    this.loop = loop;
    this.geometry = settings.geometry();
    this.settings = settings;
    given.forEach(this::add);
  }

  void add(Datanode.Disk disk) {
    disks.add(new ActiveDisk(loop, disk, settings, this::lose));
    usage.put(disks.getLast(), new Usage());
  }

  List<ActiveDisk> disks() {
    return disks;
  }

  Usage usage(ActiveDisk disk) {
    return requireNonNull(usage.get(disk));
  }

  /// Rises whenever a report changes.
  long version() {
    return version;
  }

  /// Changes up to this version may be forgotten.
  long forgottenVersion() {
    return forgottenVersion;
  }

  /// The highest command index of any expired tombstone. It substitutes for all of them.
  long forgottenDecision() {
    return forgottenDecision;
  }

  DatanodeRequest.Highest highest() {
    long decision = forgottenDecision;
    for (var replica : replicas.values()) {
      long provisioned = replica.isPresent() ? replica.header().provisioned() : 0;
      decision = Math.max(decision, Math.max(replica.decision(), provisioned));
    }
    return new DatanodeRequest.Highest(decision, replicas.isEmpty() ? 0 : replicas.lastKey());
  }

  LocalReplica entry(long pid) {
    return replicas.computeIfAbsent(pid, _ -> new LocalReplica(loop, pid));
  }

  @Nullable LocalReplica find(long pid) {
    return replicas.get(pid);
  }

  /// Entries in ascending order, tombstones too. A view.
  Collection<LocalReplica> after(long pid) {
    return replicas.tailMap(pid, false).values();
  }

  List<LocalReplica> present() {
    return replicas.values().stream().filter(LocalReplica::isPresent).toList();
  }

  /// The replica, if it is complete and of at least this generation.
  LocalReplica holding(long pid, long generation) throws ClusterException {
    var replica = replicas.get(pid);
    if (replica == null || !replica.holds(generation)) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "this datanode has no complete replica of extent %d in generation %d; use another"
              .formatted(pid, generation));
    }
    return replica;
  }

  /// The live session of exactly this generation.
  WriteSession session(long pid, long generation) throws ClusterException {
    var replica = replicas.get(pid);
    if (replica != null && replica.session != null && replica.session.isOf(generation)) {
      return replica.session;
    } else if (replica != null && replica.decision() > generation) {
      throw replica.superseded(replica.decision());
    }
    var _ = holding(pid, 0);
    throw new ClusterException(
        Code.NO_SESSION,
        "extent %d has no write session in generation %d on this datanode; open it again"
            .formatted(pid, generation));
  }

  /// The replicas of its family with a lower pid, by pid. A view.
  NavigableMap<Long, LocalReplica> elders(LocalReplica replica) {
    return family(replica).headMap(replica.pid, false);
  }

  /// The replica's parent, if it is still on the same disk.
  @Nullable LocalReplica parent(LocalReplica replica) {
    return elders(replica).get(replica.header().lineage().parent());
  }

  /// Records a replica whose header is durable on `disk`.
  void put(LocalReplica replica, ActiveDisk disk, ReplicaHeader header) {
    boolean arrives = !replica.isPresent() || !replica.disk().equals(disk);
    if (replica.isPresent()) {
      if (arrives) {
        leaveFamily(replica);
      }
      account(replica, -1);
    }
    if (arrives) {
      replica.leastBlocks = 0;
      replica.shrunk = true;
    }
    replica.place(disk, header);
    account(replica, 1);
    replica.reportVersion = ++version;
    if (arrives) {
      replica.touchedNanos = loop.nanos();
      families
          .computeIfAbsent(header.lineage().family(), _ -> new TreeMap<>())
          .put(replica.pid, replica);
      recount(replica);
    }
  }

  /// Replaces a header durably. Must run in the replica's queue.
  CompletableFuture<Done> store(LocalReplica replica, ReplicaHeader header) {
    var disk = replica.disk();
    return disk.applyDurably(store -> store.setHeader(replica.pid, header.encode()))
        .thenApply(done -> {
          put(replica, disk, header);
          return done;
        });
  }

  /// Durably deletes a replica, if present, and leaves a tombstone. Must run in the replica's
  /// queue.
  CompletableFuture<Done> delete(LocalReplica replica, long decision) {
    replica.fence(replica.superseded(decision));
    var deleted =
        replica.isPresent()
            ? replica.disk().applyDurably(store -> store.delete(replica.pid))
            : Steps.done();
    return deleted.thenApply(done -> {
      bury(replica, decision);
      return done;
    });
  }

  /// Records that a range of a replica may have changed.
  void changed(LocalReplica replica, long offset, long lengthBytes) {
    replica.touchedNanos = loop.nanos();
    recount(replica);
    if (replica.changeLog != null) {
      replica.changeLog.note(
          (int) (offset / geometry.blockBytes()),
          (int) Math.ceilDiv(offset + lengthBytes, geometry.blockBytes()));
    }
  }

  /// Records that a replica may have freed blocks, which stay reserved if it is thick.
  void punched(LocalReplica replica) {
    replica.shrunk = true;
    setLeastBlocks(replica, 0);
  }

  /// Schedules a recount of the replicas that may have shared blocks with this one.
  void recountHeirs(LocalReplica replica) {
    heirs(replica).forEach(uncounted::add);
  }

  /// The younger replicas that may share blocks with this one directly: its children, and orphans.
  Stream<LocalReplica> heirs(LocalReplica replica) {
    return family(replica).tailMap(replica.pid, false).values().stream()
        .filter(younger -> {
          var parent = parent(younger);
          return parent == null || parent.equals(replica);
        });
  }

  /// Dequeues replicas that need a recount, in FIFO order.
  List<LocalReplica> takeUncounted(int limit) {
    var taken = uncounted.stream().limit(limit).toList();
    taken.forEach(uncounted::remove);
    taken.forEach(replica -> replica.shrunk = false);
    return taken.stream().filter(LocalReplica::isPresent).toList();
  }

  int uncountedReplicas() {
    return uncounted.size();
  }

  void setBlocks(LocalReplica replica, BlockCounts.Counted blocks) {
    setLeastBlocks(replica, replica.shrunk ? 0 : blocks.held());
    var before =
        new BlockCounts.Counted(replica.heldBlocks, replica.sharedBlocks, replica.mappedBlocks);
    if (replica.isPresent() && !blocks.equals(before)) {
      account(replica, -1);
      replica.heldBlocks = blocks.held();
      replica.sharedBlocks = blocks.shared();
      replica.mappedBlocks = blocks.mapped();
      account(replica, 1);
      replica.reportVersion = ++version;
    }
  }

  /// Drops tombstones and change trackers older than [#MEMORY].
  void forget() {
    long before = loop.nanos() - MEMORY.toNanos();
    for (var replica : List.copyOf(replicas.values())) {
      if (replica.changeLog != null && replica.changeLog.usedNanos() - before < 0) {
        replica.changeLog = null;
      }
      if (!replica.isPresent() && replica.turns.isIdle() && replica.touchedNanos - before < 0) {
        forgottenVersion = Math.max(forgottenVersion, replica.reportVersion);
        forgottenDecision = Math.max(forgottenDecision, replica.decision());
        replicas.remove(replica.pid);
      }
    }
  }

  private void setLeastBlocks(LocalReplica replica, int blocks) {
    if (replica.isPresent()) {
      account(replica, -1);
      replica.leastBlocks = blocks;
      account(replica, 1);
    }
  }

  private void lose(ActiveDisk disk) {
    version++;
    var lost = present().stream().filter(replica -> replica.disk().equals(disk)).toList();
    lost.reversed().forEach(replica -> bury(replica, 0));
    var why =
        new ClusterException(
            Code.FAILED, "disk %s has failed; use another replica".formatted(disk.name()));
    lost.forEach(replica -> replica.fence(why));
  }

  private void bury(LocalReplica replica, long decision) {
    if (replica.isPresent()) {
      leaveFamily(replica);
      account(replica, -1);
      replica.reportVersion = ++version;
    }
    replica.heldBlocks = 0;
    replica.touchedNanos = loop.nanos();
    replica.bury(decision);
  }

  /// Shared blocks count toward the parent or, if that was deleted, the nearest older relative.
  private void recount(LocalReplica replica) {
    uncounted.add(replica);
    var parent = parent(replica);
    var nearest = elders(replica).lastEntry();
    if (nearest != null) {
      uncounted.add(parent == null ? nearest.getValue() : parent);
    }
  }

  private void leaveFamily(LocalReplica replica) {
    recount(replica);
    if (parent(replica) == null) {
      elders(replica).values().stream().limit(BlockCounts.ELDERS).forEach(uncounted::add);
    }
    recountHeirs(replica);
    var family = family(replica);
    family.remove(replica.pid);
    if (family.isEmpty()) {
      families.remove(replica.header().lineage().family());
    }
  }

  private NavigableMap<Long, LocalReplica> family(LocalReplica replica) {
    var family = families.get(replica.header().lineage().family());
    return family == null ? new TreeMap<>() : family;
  }

  private void account(LocalReplica replica, int sign) {
    var sums = usage(replica.disk());
    long blocks = (long) sign * replica.heldBlocks;
    sums.replicas += sign;
    sums.blocks += blocks;
    sums.thinBlocks += replica.header().thin() ? blocks : 0;
    if (!replica.header().thin()) {
      sums.thickReplicas += sign;
      sums.thickBlocks += (long) sign * replica.leastBlocks;
    }
    if (replica.header().pinned()) {
      sums.pinnedReplicas += sign;
      sums.pinnedBlocks += blocks;
    }
  }
}
