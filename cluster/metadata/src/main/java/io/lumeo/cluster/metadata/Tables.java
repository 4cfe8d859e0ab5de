package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.problem.RemedyAction;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The whole state, and the few ways to change an extent that keep the [Ledger] right.
final class Tables {
  /// A token with which a node joins.
  ///
  /// @param spentBy the node and its key; null if it is unspent, empty if it is void
  record Token(Peer.Role role, Instant expires, @Nullable String spentBy) {}

  /// How far volumes may make the state grow. Thin ones cost no space, and a command that masters
  /// have no memory for would end them all, again at each start. Like every rule, it must be the
  /// same on all masters.
  record Limits(long extents, long slots) {
    /// Fits a heap of 2 GiB twice, as it must while a master loads the leader's snapshot.
    static final Limits STANDARD = new Limits(3_000_000, 30_000_000);
  }

  final Geometry geometry;
  final Limits limits;
  final Ledger ledger;
  final FileTables files;
  final ExtentTable extents = new ExtentTable();
  final TreeMap<String, VolumeRow> volumes = new TreeMap<>();
  final TreeMap<String, Holder> leases = new TreeMap<>();
  final TreeMap<String, NodeRow> nodes = new TreeMap<>();
  final TreeMap<String, Token> tokens = new TreeMap<>();

  /// How often the certificates of each were revoked.
  final TreeMap<Peer, Integer> enrolled =
      new TreeMap<>(Comparator.comparing(Peer::role).thenComparing(Peer::id));

  /// The decisions of the last volume changes by id, the oldest first.
  final LinkedHashMap<String, Long> recentChanges = new LinkedHashMap<>();

  /// Those whose sizes the scan is to compute, the longest waiting first.
  final LinkedHashSet<Lineage> staleLineages = new LinkedHashSet<>();

  long decision;
  long lastPid;
  long volumeChanges;
  BackupTables backups = new BackupTables();
  SpaceProfile profile = SpaceProfile.STRICT;
  Command.SetRepair repair = new Command.SetRepair(false, 0);

  /// Where in [Ledger#waiting] the next scan goes on.
  long scanCursor;

  boolean scanUnfinished;

  private final Map<String, VolumeRow> byName = new HashMap<>();

  Tables(Geometry geometry) {
    this(geometry, Limits.STANDARD);
  }

  Tables(Geometry geometry, Limits limits) {
    if (geometry.extentBlocks() > Place.MAX_BLOCKS) {
      throw new IllegalArgumentException(geometry + " has too many blocks in an extent");
    }
    this.geometry = geometry;
    this.limits = limits;
    ledger = new Ledger(geometry);
    files = new FileTables(geometry);
  }

  /// The number that the command gets which is being applied.
  long nextDecision() {
    return decision + 1;
  }

  // Volumes

  @Nullable VolumeRow find(String uuidOrName) {
    var row = volumes.get(uuidOrName);
    return row == null ? byName.get(uuidOrName) : row;
  }

  VolumeRow volume(String uuid) throws ClusterException {
    var row = volumes.get(uuid);
    if (row == null) {
      throw new ClusterException(
          Code.NOT_FOUND, "the cluster has no volume " + uuid + "; it may have been deleted");
    }
    return row;
  }

  void add(VolumeRow row) {
    volumes.put(row.uuid(), row);
    byName.put(row.volume.name(), row);
    row.lineage.members.put(row.uuid(), row);
  }

  void remove(VolumeRow row) {
    volumes.remove(row.uuid());
    byName.remove(row.volume.name());
    row.lineage.members.remove(row.uuid());
  }

  // Datanodes

  NodeRow node(String id) throws ClusterException {
    var row = nodes.get(id);
    if (row == null) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "the cluster has no datanode %s".formatted(id),
          RemedyAction.SHOW_CLUSTER.of().withInstruction("{command} lists them"));
    }
    return row;
  }

  void add(NodeRow node) {
    nodes.put(node.id(), node);
    ledger.setNode(node.index, node);
  }

  /// Changes a datanode in a way on which the health of its extents depends.
  void change(NodeRow node, Runnable change) {
    var affected = rows(node.located);
    affected.forEach(extent -> ledger.countHealth(extent, -1));
    change.run();
    affected.forEach(extent -> ledger.countHealth(extent, 1));
  }

  // Extents

  ExtentRow extent(long pid) throws ClusterException {
    var row = extents.get(pid);
    if (row == null) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "the cluster has no extent " + pid + "; its volume may have been deleted");
    }
    return row;
  }

  /// The extent, if it is still of this version.
  ExtentRow extent(long pid, long version) throws ClusterException {
    var extent = extent(pid);
    if (extent.version != version) {
      throw new ClusterException(
          Code.STALE,
          "extent %d has changed: it is of version %d, not %d"
              .formatted(pid, extent.version, version));
    }
    return extent;
  }

  List<ExtentRow> rows(PidSet pids) {
    return rows(pids, 0, pids.size());
  }

  List<ExtentRow> rows(PidSet pids, long afterPid, int limit) {
    return Arrays.stream(pids.page(afterPid, limit)).mapToObj(extents::at).toList();
  }

  /// The datanodes on which an extent is located, in a list that may be changed.
  List<NodeRow> located(ExtentRow extent) {
    var found = new ArrayList<NodeRow>(extent.places.length + 1);
    for (long place : extent.places) {
      found.add(ledger.nodeOf(place));
    }
    return found;
  }

  /// As [#located], those on which it is current.
  List<NodeRow> current(ExtentRow extent) {
    var found = located(extent);
    found.removeIf(node -> !extent.isCurrentOn(node));
    return found;
  }

  /// The datanodes of the other fragments of its stripe; none if it is no fragment.
  List<NodeRow> siblings(ExtentRow extent) {
    var stripe = extent.stripe();
    return stripe == null
        ? List.of()
        : stripe.fragments().stream()
            .filter(other -> other != extent)
            .flatMap(other -> located(other).stream())
            .toList();
  }

  /// Whether a datanode's machine has no other fragment of an extent's stripe.
  boolean keepsApart(NodeRow node, ExtentRow extent) {
    return siblings(extent).stream().noneMatch(node::sharesMachineWith);
  }

  /// Makes an extent that has no referrer and no place yet.
  ExtentRow allocate(Lineage lineage, @Nullable ExtentRow parent, Provisioning provisioning) {
    var extent = new ExtentRow(++lastPid, parent == null ? 0 : parent.pid, lineage, provisioning);
    extent.version = nextDecision();
    if (parent != null) {
      parent.adopt(extent);
    }
    extents.add(extent);
    ledger.count(extent, 1);
    return extent;
  }

  void change(ExtentRow extent, Runnable change) {
    long costBytes = ledger.costBytes(extent);
    int mappedBlocks = extent.mappedBlocks();
    int referrers = extent.referrers;
    ledger.count(extent, -1);
    change.run();
    ledger.count(extent, 1);
    if (referrers != extent.referrers
        || mappedBlocks != extent.mappedBlocks()
        || costBytes != ledger.costBytes(extent)) {
      staleLineages.add(extent.lineage);
    }
  }

  /// Changes the generations, the phase or the replicas of an extent, and so its version.
  void revise(ExtentRow extent, Runnable change) {
    change(extent, change);
    extent.version = nextDecision();
  }

  void forget(ExtentRow extent) {
    ledger.count(extent, -1);
    extent.unlink();
    extents.remove(extent);
  }
}
