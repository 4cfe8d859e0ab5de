package io.lumeo.cluster.datanode;

import static java.util.Objects.requireNonNull;

import io.lumeo.block.Invariant;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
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
  static final Duration RETENTION = Duration.ofMinutes(10);

  private final EventLoop loop;
  private final Datanode.Settings settings;
  private final ExtentGeometry geometry;
  private final Map<AsyncDisk, DiskUsage> usage = new HashMap<>();
  private final List<AsyncDisk> disks = new ArrayList<>();
  private final TreeMap<Long, LocalReplica> replicas = new TreeMap<>();
  private final Map<Long, TreeMap<Long, LocalReplica>> families = new HashMap<>();
  private final Set<LocalReplica> uncounted = new LinkedHashSet<>();
  private long version = 1;
  private long expiredVersion;
  private long expiredCommandIndex;

  /// The totals of the replicas on one disk.
  static final class DiskUsage {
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
    disks.add(new AsyncDisk(loop, disk, settings, this::onDiskFailed));
    usage.put(disks.getLast(), new DiskUsage());
  }

  List<AsyncDisk> disks() {
    return disks;
  }

  DiskUsage usage(AsyncDisk disk) {
    return requireNonNull(usage.get(disk));
  }

  /// Rises whenever a report changes.
  long version() {
    return version;
  }

  /// Changes up to this version may be forgotten.
  long expiredVersion() {
    return expiredVersion;
  }

  /// The highest command index of any expired tombstone. It substitutes for all of them.
  long expiredCommandIndex() {
    return expiredCommandIndex;
  }

  DatanodeRequest.HighWaterMarks highWaterMarks() {
    long commandIndex = expiredCommandIndex;
    for (var replica : replicas.values()) {
      long provisioned = replica.isPresent() ? replica.header().provisionIndex() : 0;
      commandIndex = Math.max(commandIndex, Math.max(replica.commandIndex(), provisioned));
    }
    return new DatanodeRequest.HighWaterMarks(
        commandIndex, replicas.isEmpty() ? 0 : replicas.lastKey());
  }

  LocalReplica getOrCreate(long pid) {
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
  LocalReplica requireComplete(long pid, long generation) throws ClusterException {
    var replica = replicas.get(pid);
    if (replica == null || !replica.holds(generation)) {
      throw new ClusterException(
          Code.NOT_FOUND,
          ("this datanode has no complete replica of extent %d in generation %d; use"
                  + " another datanode")
              .formatted(pid, generation));
    }
    return replica;
  }

  /// The live session of exactly this generation.
  ReplicaWriteSession session(long pid, long generation) throws ClusterException {
    var replica = replicas.get(pid);
    if (replica != null && replica.session != null && replica.session.hasGeneration(generation)) {
      return replica.session;
    } else if (replica != null && replica.commandIndex() > generation) {
      throw replica.supersededError(replica.commandIndex());
    }
    var _ = requireComplete(pid, 0);
    throw new ClusterException(
        Code.NO_SESSION,
        "extent %d has no write session in generation %d on this datanode; open the extent again"
            .formatted(pid, generation));
  }

  /// The replicas of its family with a lower pid, by pid. A view.
  NavigableMap<Long, LocalReplica> olderRelatives(LocalReplica replica) {
    return family(replica).headMap(replica.pid, false);
  }

  /// The replica's parent, if it is still on the same disk.
  @Nullable LocalReplica parent(LocalReplica replica) {
    return olderRelatives(replica).get(replica.header().lineage().parent());
  }

  /// The replica on `disk` that most likely has blocks in common with this one: its parent, or else
  /// the youngest older one of the same volume and slot, or of the same parent.
  @Nullable LocalReplica nearestRelative(LocalReplica replica, AsyncDisk disk) {
    var parent = replicas.get(replica.header().lineage().parent());
    var olderVersions =
        replicas.headMap(replica.pid, false).descendingMap().values().stream()
            .filter(older -> older.isPresent() && isRelated(replica.header(), older.header()));
    return Stream.concat(Stream.ofNullable(parent), olderVersions)
        .filter(older -> older.isPresent() && older.disk().equals(disk))
        .findFirst()
        .orElse(null);
  }

  /// Records a replica whose header is durable on `disk`.
  void put(LocalReplica replica, AsyncDisk disk, ReplicaHeader header) {
    boolean arrives = !replica.isPresent() || !replica.disk().equals(disk);
    if (replica.isPresent()) {
      if (arrives) {
        leaveFamily(replica);
      }
      account(replica, -1);
    }
    if (arrives) {
      replica.minBlocks = 0;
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
  CompletableFuture<Ack> storeHeader(LocalReplica replica, ReplicaHeader header) {
    Invariant.check(
        header.commandIndex() >= replica.commandIndex(),
        "a header never goes back to an older command",
        replica.pid,
        replica.header(),
        header);
    var disk = replica.disk();
    return disk.applyDurably(store -> store.setHeader(replica.pid, header.encode()))
        .thenApply(done -> {
          put(replica, disk, header);
          return done;
        });
  }

  /// Durably deletes a replica, if present, and leaves a tombstone. Must run in the replica's
  /// queue.
  CompletableFuture<Ack> delete(LocalReplica replica, long commandIndex) {
    Invariant.check(
        !replica.holds(0) || commandIndex >= replica.commandIndex(),
        "no older command deletes a complete replica",
        replica.pid,
        commandIndex,
        replica.commandIndex());
    replica.fence(replica.supersededError(commandIndex));
    var deleted =
        replica.isPresent()
            ? replica.disk().applyDurably(store -> store.delete(replica.pid))
            : ClusterFutures.done();
    return deleted.thenApply(done -> {
      markDeleted(replica, commandIndex);
      return done;
    });
  }

  /// Records that a range of a replica may have changed.
  void onChanged(LocalReplica replica, long offset, long lengthBytes) {
    replica.touchedNanos = loop.nanos();
    replica.changes++;
    recount(replica);
    if (replica.changeTracker != null) {
      replica.changeTracker.recordChange(
          (int) (offset / geometry.blockBytes()),
          (int) Math.ceilDiv(offset + lengthBytes, geometry.blockBytes()));
    }
  }

  /// Records that a replica may have freed blocks, which stay reserved if it is thick.
  void onPunched(LocalReplica replica) {
    replica.shrunk = true;
    setMinBlocks(replica, 0);
  }

  /// Schedules a recount of the replicas that may have shared blocks with this one.
  void recountDependents(LocalReplica replica) {
    dependents(replica).forEach(uncounted::add);
  }

  /// The younger replicas that may share blocks with this one directly: its children, and orphans.
  Stream<LocalReplica> dependents(LocalReplica replica) {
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

  void setBlocks(LocalReplica replica, ReplicaBlockCounter.BlockUsage blocks) {
    setMinBlocks(replica, replica.shrunk ? 0 : blocks.held());
    var before =
        new ReplicaBlockCounter.BlockUsage(
            replica.heldBlocks, replica.sharedBlocks, replica.mappedBlocks);
    if (replica.isPresent() && !blocks.equals(before)) {
      account(replica, -1);
      replica.heldBlocks = blocks.held();
      replica.sharedBlocks = blocks.shared();
      replica.mappedBlocks = blocks.mapped();
      account(replica, 1);
      replica.reportVersion = ++version;
    }
  }

  /// Drops tombstones and change trackers older than [#RETENTION].
  void expireOld() {
    long before = loop.nanos() - RETENTION.toNanos();
    for (var replica : List.copyOf(replicas.values())) {
      if (replica.changeTracker != null && replica.changeTracker.usedNanos() - before < 0) {
        replica.changeTracker = null;
      }
      if (!replica.isPresent() && replica.queue.isIdle() && replica.touchedNanos - before < 0) {
        expiredVersion = Math.max(expiredVersion, replica.reportVersion);
        expiredCommandIndex = Math.max(expiredCommandIndex, replica.commandIndex());
        replicas.remove(replica.pid);
      }
    }
  }

  /// A sibling may still be written, so a thick one must keep its blocks to itself.
  private static boolean isRelated(ReplicaHeader younger, ReplicaHeader older) {
    long parent = younger.lineage().parent();
    var one = younger.label();
    var other = older.label();
    return (parent != 0 && parent == older.lineage().parent() && older.thin())
        || (one != null
            && other != null
            && one.volume() == other.volume()
            && one.slot() == other.slot());
  }

  private void setMinBlocks(LocalReplica replica, int blocks) {
    if (replica.isPresent()) {
      account(replica, -1);
      replica.minBlocks = blocks;
      account(replica, 1);
    }
  }

  private void onDiskFailed(AsyncDisk disk) {
    version++;
    var lost = present().stream().filter(replica -> replica.disk().equals(disk)).toList();
    lost.reversed().forEach(replica -> markDeleted(replica, 0));
    var cause =
        new ClusterException(
            Code.FAILED, "disk %s has failed; use another replica".formatted(disk.name()));
    lost.forEach(replica -> replica.fence(cause));
  }

  private void markDeleted(LocalReplica replica, long commandIndex) {
    if (replica.isPresent()) {
      leaveFamily(replica);
      account(replica, -1);
      replica.reportVersion = ++version;
    }
    replica.heldBlocks = 0;
    replica.touchedNanos = loop.nanos();
    replica.markDeleted(commandIndex);
  }

  /// Shared blocks count toward the parent or, if that was deleted, the nearest older relative.
  private void recount(LocalReplica replica) {
    uncounted.add(replica);
    var parent = parent(replica);
    var nearest = olderRelatives(replica).lastEntry();
    if (nearest != null) {
      uncounted.add(parent == null ? nearest.getValue() : parent);
    }
  }

  private void leaveFamily(LocalReplica replica) {
    recount(replica);
    if (parent(replica) == null) {
      olderRelatives(replica).values().stream()
          .limit(ReplicaBlockCounter.MAX_RELATIVES)
          .forEach(uncounted::add);
    }
    recountDependents(replica);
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
    var totals = usage(replica.disk());
    long blocks = (long) sign * replica.heldBlocks;
    totals.replicas += sign;
    totals.blocks += blocks;
    totals.thinBlocks += replica.header().thin() ? blocks : 0;
    if (!replica.header().thin()) {
      totals.thickReplicas += sign;
      totals.thickBlocks += (long) sign * replica.minBlocks;
    }
    if (replica.header().pinned()) {
      totals.pinnedReplicas += sign;
      totals.pinnedBlocks += blocks;
    }
  }
}
