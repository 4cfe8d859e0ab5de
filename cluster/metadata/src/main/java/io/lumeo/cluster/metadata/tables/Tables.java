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

/// All tables of the masters' state, with extent mutators that keep [Ledger] consistent. Not
/// thread-safe.
public final class Tables {
  /// A join token.
  ///
  /// @param spentBy the node and key that redeemed it; null if unused, empty if revoked
  public record Token(Peer.Role role, Instant expires, @Nullable String spentBy) {}

  /// Limits on the size of volume metadata. Thin volumes use no disk space, and a command that
  /// exhausted the heap would crash all masters, again on every restart. The limits must be equal
  /// on all masters.
  public record Limits(long extents, long slots) {
    /// Two copies must fit in a 2 GiB heap while a master loads the leader's snapshot.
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

  /// The revocation count of each peer.
  public final TreeMap<Peer, Integer> enrolled =
      new TreeMap<>(Comparator.comparing(Peer::role).thenComparing(Peer::id));

  /// The command indexes of recent volume changes by change id, oldest first.
  public final LinkedHashMap<String, Long> recentChanges = new LinkedHashMap<>();

  /// The lineages whose sizes the scan must recompute, in FIFO order.
  public final LinkedHashSet<Lineage> staleLineages = new LinkedHashSet<>();

  public long decision;
  public long lastPid;
  public long volumeChanges;
  public BackupTables backups = new BackupTables();
  public SpaceProfile profile = SpaceProfile.STRICT;
  public Command.SetRepair repair = new Command.SetRepair(false, 0);

  /// The position in [Ledger#waiting] at which the next scan resumes.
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

  /// Returns the index of the command that is being applied.
  public long nextDecision() {
    return decision + 1;
  }

  // Volumes

  public @Nullable VolumeRow find(String uuidOrName) {
    var row = volumes.get(uuidOrName);
    return row == null ? byName.get(uuidOrName) : row;
  }

  /// Returns the volume with this uuid.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist
  public VolumeRow volume(String uuid) throws ClusterException {
    var row = volumes.get(uuid);
    if (row == null) {
      throw new ClusterException(
          Code.NOT_FOUND, "volume " + uuid + " does not exist; it may have been deleted");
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

  /// Returns the datanode with this id.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist
  public NodeRow node(String id) throws ClusterException {
    var row = nodes.get(id);
    if (row == null) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "datanode %s does not exist".formatted(id),
          RemedyAction.SHOW_CLUSTER.of().withInstruction("list the datanodes with '{command}'"));
    }
    return row;
  }

  public void add(NodeRow node) {
    nodes.put(node.id(), node);
    ledger.setNode(node.index, node);
  }

  /// Modifies a datanode and recomputes the health of its extents.
  public void change(NodeRow node, Runnable change) {
    var affected = rows(node.located);
    affected.forEach(extent -> ledger.countHealth(extent, -1));
    change.run();
    affected.forEach(extent -> ledger.countHealth(extent, 1));
  }

  // Extents

  /// Returns the extent with this pid.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist
  public ExtentRow extent(long pid) throws ClusterException {
    var row = extents.get(pid);
    if (row == null) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "extent " + pid + " does not exist; its volume may have been deleted");
    }
    return row;
  }

  /// Returns an extent that must still be at this version.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist, `STALE` if its version differs
  public ExtentRow extent(long pid, long version) throws ClusterException {
    var extent = extent(pid);
    if (extent.version != version) {
      throw new ClusterException(
          Code.STALE,
          "extent %d has changed: found version %d, expected %d"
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

  /// Returns a mutable list of the datanodes to which an extent is assigned.
  public List<NodeRow> located(ExtentRow extent) {
    var found = new ArrayList<NodeRow>(extent.places.length + 1);
    for (long place : extent.places) {
      found.add(ledger.nodeOf(place));
    }
    return found;
  }

  /// Like [#located], but only the datanodes with a current replica.
  public List<NodeRow> current(ExtentRow extent) {
    var found = located(extent);
    found.removeIf(node -> !extent.isCurrentOn(node));
    return found;
  }

  /// Returns the datanodes of the other fragments in the extent's stripe; empty if it is not a
  /// fragment.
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

  /// Creates an unreferenced, unplaced extent.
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

  /// Modifies an extent's generations, phase or replicas, and advances its version.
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
