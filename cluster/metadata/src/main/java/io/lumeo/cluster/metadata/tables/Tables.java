package io.lumeo.cluster.metadata.tables;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Holder;
import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.SpaceProfile;
import io.lumeo.cluster.metadata.files.FileTables;
import io.lumeo.cluster.metadata.restore.BackupTables;
import io.lumeo.cluster.metadata.space.Ledger;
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
public final class Tables {
  /// A token with which a node joins.
  ///
  /// @param spentBy the node and its key; null if it is unspent, empty if it is void
  public record Token(Peer.Role role, Instant expires, @Nullable String spentBy) {}

  /// How far volumes may make the state grow. Thin ones cost no space, and a command that masters
  /// have no memory for would end them all, again at each start. Like every rule, it must be the
  /// same on all masters.
  public record Limits(long extents, long slots) {
    /// Fits a heap of 2 GiB twice, as it must while a master loads the leader's snapshot.
    static final Limits STANDARD = new Limits(3_000_000, 30_000_000);
  }

  public final Geometry geometry;
  public final Limits limits;
  public final Ledger ledger;
  public final FileTables files;
  public final ExtentTable extents = new ExtentTable();
  public final TreeMap<String, VolumeRow> volumes = new TreeMap<>();
  public final TreeMap<String, Holder> leases = new TreeMap<>();
  public final TreeMap<String, NodeRow> nodes = new TreeMap<>();
  public final TreeMap<String, Token> tokens = new TreeMap<>();

  /// How often the certificates of each were revoked.
  public final TreeMap<Peer, Integer> enrolled =
      new TreeMap<>(Comparator.comparing(Peer::role).thenComparing(Peer::id));

  /// The decisions of the last volume changes by id, the oldest first.
  public final LinkedHashMap<String, Long> recentChanges = new LinkedHashMap<>();

  /// Those whose sizes the scan is to compute, the longest waiting first.
  public final LinkedHashSet<Lineage> staleLineages = new LinkedHashSet<>();

  public long decision;
  public long lastPid;
  public long volumeChanges;
  public BackupTables backups = new BackupTables();
  public SpaceProfile profile = SpaceProfile.STRICT;
  public Command.SetRepair repair = new Command.SetRepair(false, 0);

  /// Where in [Ledger#waiting] the next scan goes on.
  public long scanCursor;

  public boolean scanUnfinished;

  private final Map<String, VolumeRow> byName = new HashMap<>();

  public Tables(Geometry geometry) {
    this(geometry, Limits.STANDARD);
  }

  public Tables(Geometry geometry, Limits limits) {
    if (geometry.extentBlocks() > Place.MAX_BLOCKS) {
      throw new IllegalArgumentException(geometry + " has too many blocks in an extent");
    }
    this.geometry = geometry;
    this.limits = limits;
    ledger = new Ledger(geometry);
    files = new FileTables(geometry);
  }

  /// The number that the command gets which is being applied.
  public long nextDecision() {
    return decision + 1;
  }

  // Volumes

  public @Nullable VolumeRow find(String uuidOrName) {
    var row = volumes.get(uuidOrName);
    return row == null ? byName.get(uuidOrName) : row;
  }

  public VolumeRow volume(String uuid) throws ClusterException {
    var row = volumes.get(uuid);
    if (row == null) {
      throw new ClusterException(
          Code.NOT_FOUND, "the cluster has no volume " + uuid + "; it may have been deleted");
    }
    return row;
  }

  public void add(VolumeRow row) {
    volumes.put(row.uuid(), row);
    byName.put(row.volume.name(), row);
    row.lineage.members.put(row.uuid(), row);
  }

  public void remove(VolumeRow row) {
    volumes.remove(row.uuid());
    byName.remove(row.volume.name());
    row.lineage.members.remove(row.uuid());
  }

  // Datanodes

  public NodeRow node(String id) throws ClusterException {
    var row = nodes.get(id);
    if (row == null) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "the cluster has no datanode %s".formatted(id),
          RemedyAction.SHOW_CLUSTER.of().withInstruction("{command} lists them"));
    }
    return row;
  }

  public void add(NodeRow node) {
    nodes.put(node.id(), node);
    ledger.setNode(node.index, node);
  }

  /// Changes a datanode in a way on which the health of its extents depends.
  public void change(NodeRow node, Runnable change) {
    var affected = rows(node.located);
    affected.forEach(extent -> ledger.countHealth(extent, -1));
    change.run();
    affected.forEach(extent -> ledger.countHealth(extent, 1));
  }

  // Extents

  public ExtentRow extent(long pid) throws ClusterException {
    var row = extents.get(pid);
    if (row == null) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "the cluster has no extent " + pid + "; its volume may have been deleted");
    }
    return row;
  }

  /// The extent, if it is still of this version.
  public ExtentRow extent(long pid, long version) throws ClusterException {
    var extent = extent(pid);
    if (extent.version != version) {
      throw new ClusterException(
          Code.STALE,
          "extent %d has changed: it is of version %d, not %d"
              .formatted(pid, extent.version, version));
    }
    return extent;
  }

  public List<ExtentRow> rows(PidSet pids) {
    return rows(pids, 0, pids.size());
  }

  public List<ExtentRow> rows(PidSet pids, long afterPid, int limit) {
    return Arrays.stream(pids.page(afterPid, limit)).mapToObj(extents::at).toList();
  }

  /// The datanodes on which an extent is located, in a list that may be changed.
  public List<NodeRow> located(ExtentRow extent) {
    var found = new ArrayList<NodeRow>(extent.places.length + 1);
    for (long place : extent.places) {
      found.add(ledger.nodeOf(place));
    }
    return found;
  }

  /// As [#located], those on which it is current.
  public List<NodeRow> current(ExtentRow extent) {
    var found = located(extent);
    found.removeIf(node -> !extent.isCurrentOn(node));
    return found;
  }

  /// The datanodes of the other fragments of its stripe; none if it is no fragment.
  public List<NodeRow> siblings(ExtentRow extent) {
    var stripe = extent.stripe();
    return stripe == null
        ? List.of()
        : stripe.fragments().stream()
            .filter(other -> other != extent)
            .flatMap(other -> located(other).stream())
            .toList();
  }

  /// Whether a datanode's machine has no other fragment of an extent's stripe.
  public boolean keepsApart(NodeRow node, ExtentRow extent) {
    return siblings(extent).stream().noneMatch(node::sharesMachineWith);
  }

  /// Makes an extent that has no referrer and no place yet.
  public ExtentRow allocate(
      Lineage lineage, @Nullable ExtentRow parent, Provisioning provisioning) {
    var extent = new ExtentRow(++lastPid, parent == null ? 0 : parent.pid, lineage, provisioning);
    extent.version = nextDecision();
    if (parent != null) {
      parent.adopt(extent);
    }
    extents.add(extent);
    ledger.count(extent, 1);
    return extent;
  }

  public void change(ExtentRow extent, Runnable change) {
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
  public void revise(ExtentRow extent, Runnable change) {
    change(extent, change);
    extent.version = nextDecision();
  }

  public void forget(ExtentRow extent) {
    ledger.count(extent, -1);
    extent.unlink();
    extents.remove(extent);
  }
}
