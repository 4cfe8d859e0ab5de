package io.lumeo.simulation;

import io.lumeo.cluster.datanode.MemoryExtentStore;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.PlacementResult;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.PerformanceTierSpace;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Reads the datanodes' disks directly and checks them against the masters' state.
final class ClusterInvariantChecker {
  /// Stands for a byte that cannot be read.
  private static final int DAMAGED = -1;

  private record Generation(long pid, long number) {}

  private final SimulatedCluster cluster;
  private final AllowedFailures allowedFailures;
  private final ExtentGeometry geometry;

  /// The content of each generation that has been seen closed.
  private final Map<Generation, int[]> contents = new HashMap<>();

  ClusterInvariantChecker(SimulatedCluster cluster, AllowedFailures allowedFailures) {
    this.cluster = cluster;
    this.allowedFailures = allowedFailures;
    this.geometry = cluster.shape.geometry();
  }

  /// Checks that the current replicas of each closed extent exist, are equal and never change.
  void check() {
    for (var extent : extents()) {
      if (extent.phase() == ExtentMetadata.Phase.CLOSED && extent.generation() != 0) {
        extent.current().forEach(node -> checkReplica(extent, node));
      }
    }
  }

  /// Checks that flushed data is durable on every current replica.
  void checkDurable(String uuid, VolumeModel model) {
    int extentBytes = (int) geometry.extentBytes();
    for (var slot : cluster.state().slots(uuid, 0, 100)) {
      for (var replica : slot.current()) {
        var store = onlyHolder(slot.pid(), replica.node());
        for (int at = 0; store != null && at < extentBytes; at++) {
          var value = store.durableByte(slot.pid(), at);
          int offset = slot.index() * extentBytes + at;
          if (value.isPresent() && !model.maySurvive(offset, (byte) value.getAsInt())) {
            throw new AssertionError(
                "a flushed write is not durable: byte %d of %s is still %d on %s"
                    .formatted(offset, uuid, value.getAsInt(), replica.node()));
          }
        }
      }
    }
  }

  /// The state keeps its own invariants, those of space among them.
  void checkState() {
    var violations = cluster.state().invariantViolations();
    if (!violations.isEmpty()) {
      throw new AssertionError("metadata invariants are violated: " + violations);
    }
  }

  /// Whether the faults have hit some block on all current replicas of an extent. They never hit
  /// more fragments than a stripe can spare.
  boolean isDataDestroyed() {
    for (var extent : extents()) {
      if (cluster.state().stripes().ofFragment(extent.pid()).isPresent()) {
        continue;
      }
      var unreadable = new BitSet();
      unreadable.set(0, extent.generation() == 0 ? 0 : geometry.extentBlocks());
      for (var node : extent.current()) {
        var store = holder(extent.pid(), node);
        if (store != null) {
          unreadable.and(store.damagedBlocks(extent.pid()));
        } else if (!allowedFailures.hasLostDisk(node)) {
          unreadable.clear();
        }
      }
      if (!unreadable.isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /// The reason why the cluster is not healthy and idle, or null.
  @Nullable String flaw() {
    var state = cluster.state();
    if (!state.leases().isEmpty()) {
      return "leases are still held: " + state.leases();
    }
    for (var extent : extents()) {
      if (!isWhole(extent)) {
        return "extent is not closed and fully replicated: " + extent;
      }
    }
    if (state.extentCount() > extents().size()) {
      return "unreferenced extents remain";
    }
    for (var volume : state.volumes(null, 100)) {
      if (volume.uniqueBytes() < 0 || volume.sharedBytes() < 0) {
        return "no scan has computed the sizes of " + volume.uuid();
      }
    }
    return state.nodes().stream().map(this::flaw).filter(Objects::nonNull).findFirst().orElse(null);
  }

  /// Whether repair or a decommission waits for space in a performance tier.
  boolean lacksFastDisk() {
    var state = cluster.state();
    return state.blockedReservations(100).stream().anyMatch(why -> why.contains("performance tier"))
        || state.extentsToRepair(100).stream()
            .anyMatch(extent ->
                state.placeReplica(extent.pid(), Set.of()) instanceof PlacementResult.None(var why)
                    && why.contains("performance tier"));
  }

  /// Masters that have applied the same commands must have the same state, to the byte.
  void checkMastersAgree() throws IOException {
    var newest = image(cluster.state());
    for (var master : cluster.names(PeerIdentity.Role.MASTER)) {
      var state = cluster.state(master);
      if (state.lastCommandIndex() == cluster.state().lastCommandIndex()
          && !Arrays.equals(image(state), newest)) {
        throw new AssertionError("the state of %s differs from the others'".formatted(master));
      }
    }
  }

  private @Nullable String flaw(DatanodeMetadata node) {
    long heldBytes = 0;
    for (var store : cluster.stores(node.id())) {
      heldBytes += store.usedBytes();
      for (long pid : pids(store)) {
        if (!cluster.state().shouldKeepReplica(pid, node.id())) {
          return "%s has not deleted its obsolete replica of extent %d".formatted(node.id(), pid);
        }
      }
    }
    long allocatedBytes = cluster.state().space(node.id()).orElseThrow().allocatedBytes();
    if (allocatedBytes < heldBytes) {
      return "%s holds %d bytes, but only %d count as allocated"
          .formatted(node.id(), heldBytes, allocatedBytes);
    }
    if (node.mode() == NodeMode.DECOMMISSIONING
        && !cluster.state().extentsOn(node.id(), 0, 1).isEmpty()) {
      return "the decommission of %s has not finished".formatted(node.id());
    }
    if (!node.up()) {
      return node.id() + " is marked down";
    }
    return cluster.tier(node.id()).map(tier -> flaw(node, tier)).orElse(null);
  }

  /// When idle, pinned extents are in the performance tier, and the others leave free space there.
  private @Nullable String flaw(DatanodeMetadata node, MemoryExtentStore tier) {
    long pinnedBytes = 0;
    for (var extent : cluster.state().extentsOn(node.id(), 0, 100)) {
      pinnedBytes += extent.pinned() ? geometry.extentBytes() : 0;
      if (extent.pinned() && extent.current().contains(node.id()) && !tier.holds(extent.pid())) {
        return "%s keeps a pinned extent outside its performance tier: %s"
            .formatted(node.id(), extent);
      }
    }
    if (pinnedBytes * 5 > tier.capacityBytes() * 4) {
      return "%s has pinned %d bytes of a tier of %d"
          .formatted(node.id(), pinnedBytes, tier.capacityBytes());
    }
    var report = cluster.datanode(node.id()).status().tier().orElseThrow();
    return PerformanceTierSpace.of(report).shouldDemote(false)
        ? "nothing is demoted from the full performance tier of " + node.id()
        : null;
  }

  private boolean isWhole(ExtentMetadata extent) {
    if (extent.phase() != ExtentMetadata.Phase.CLOSED || extent.pendingGeneration() != 0) {
      return false;
    }
    return extent.generation() == 0
        || (extent.current().size() == extent.replicas()
            && extent.located().size() == extent.replicas()
            && extent.current().stream()
                .map(node -> holder(extent.pid(), node))
                .allMatch(store -> store != null && store.damagedBlocks(extent.pid()).isEmpty()));
  }

  private void checkReplica(ExtentMetadata extent, String node) {
    var store = holder(extent.pid(), node);
    if (store == null) {
      if (!allowedFailures.hasLostDisk(node)
          && cluster.stores(node).stream().allMatch(ClusterInvariantChecker::works)) {
        throw new AssertionError("%s lacks its current replica of %s".formatted(node, extent));
      }
      return;
    }
    if (onlyHolder(extent.pid(), node) == null) {
      return;
    }
    var found = content(store, extent.pid());
    var known =
        contents.computeIfAbsent(new Generation(extent.pid(), extent.generation()), _ -> found);
    for (int i = 0; i < found.length; i++) {
      if (known[i] == DAMAGED) {
        known[i] = found[i];
      } else if (found[i] != DAMAGED && found[i] != known[i]) {
        throw new AssertionError(
            "replicas of one generation differ: %s holds %s, not %s, of %s"
                .formatted(node, Arrays.toString(found), Arrays.toString(known), extent));
      }
    }
  }

  private int[] content(MemoryExtentStore store, long pid) {
    var content = new int[(int) geometry.extentBytes()];
    var block = new byte[geometry.blockBytes()];
    var damaged = store.damagedBlocks(pid);
    for (int at = 0; at < content.length; at += block.length) {
      boolean readable = !damaged.get(at / block.length);
      try {
        if (readable) {
          store.read(pid, at, MemorySegment.ofArray(block));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      for (int i = 0; i < block.length; i++) {
        content[at + i] = readable ? Byte.toUnsignedInt(block[i]) : DAMAGED;
      }
    }
    return content;
  }

  /// The extents that a volume or a file references. Those of a deleted volume are never recovered.
  private Collection<ExtentMetadata> extents() {
    var state = cluster.state();
    var extents = new TreeMap<Long, ExtentMetadata>();
    for (var volume : state.volumes(null, 100)) {
      for (var slot : state.slots(volume.uuid(), 0, 100)) {
        extents.computeIfAbsent(slot.pid(), pid -> state.extent(pid).orElseThrow());
      }
    }
    for (var version : state.namespace().usage(0, 1000)) {
      for (long segment : version.bytesBySegment().keySet()) {
        for (var slot : slotsOf(segment)) {
          extents.computeIfAbsent(slot.pid(), pid -> state.extent(pid).orElseThrow());
        }
      }
    }
    return extents.values();
  }

  private List<ExtentMapEntry> slotsOf(long id) {
    var segment =
        cluster
            .state()
            .files()
            .segment(id)
            .orElseThrow(() -> new AssertionError("segment " + id + " is referenced but missing"));
    return segment.stripe() == null ? List.of(segment.slot()) : segment.stripe().fragments();
  }

  private @Nullable MemoryExtentStore holder(long pid, String node) {
    for (var store : cluster.stores(node)) {
      if (store.holds(pid)) {
        return store;
      }
    }
    return null;
  }

  /// Of two copies one is being moved, or on a disk that was taken out; only reads show which.
  private @Nullable MemoryExtentStore onlyHolder(long pid, String node) {
    var stores = cluster.stores(node);
    var holders = stores.stream().filter(store -> store.holds(pid)).toList();
    boolean seesAll =
        !allowedFailures.hasLostDisk(node)
            && stores.stream().allMatch(ClusterInvariantChecker::works);
    return holders.size() == 1 && (seesAll || stores.size() == 1) ? holders.getFirst() : null;
  }

  private static boolean works(MemoryExtentStore store) {
    return !store.isPowerCut();
  }

  private static Set<Long> pids(MemoryExtentStore store) {
    try {
      return store.headers().keySet();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static byte[] image(ClusterState state) throws IOException {
    var bytes = new ByteArrayOutputStream();
    state.save(bytes);
    return bytes.toByteArray();
  }
}
