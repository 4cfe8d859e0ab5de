package io.lumeo.cluster.metadata.tables;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.metadata.LeaseHolder;
import io.lumeo.cluster.metadata.MetadataLimits;
import io.lumeo.cluster.metadata.SpaceAccountingProfile;
import io.lumeo.cluster.metadata.files.FileMetadataTables;
import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.metadata.restore.BackupRestoreState;
import io.lumeo.cluster.metadata.space.ExtentAccounting;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.status.ClusterStatus;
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
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// All tables of the masters' state, with extent mutators that keep [ExtentAccounting] consistent.
/// Not thread-safe.
public final class ClusterMetadataTables {
  /// A join token.
  ///
  /// @param redeemedBy the node and key that redeemed it; null if unused, empty if revoked
  public record JoinTokenRow(
      PeerIdentity.Role role, Instant expires, @Nullable String redeemedBy) {}

  public final ExtentGeometry geometry;
  public final MetadataLimits limits;
  public final ExtentAccounting accounting;
  public final FileMetadataTables files;
  public final ExtentTable extents = new ExtentTable();
  public final TreeMap<String, ClusterVolumeRow> volumes = new TreeMap<>();
  public final TreeMap<String, LeaseHolder> leases = new TreeMap<>();
  public final TreeMap<String, DatanodeRow> nodes = new TreeMap<>();

  public final TreeMap<String, ClusterStatus.GatewayInfo> gateways = new TreeMap<>();
  public final TreeMap<String, JoinTokenRow> tokens = new TreeMap<>();

  /// The uuids of the volumes and snapshots that are not hidden.
  public final TreeSet<String> visibleVolumes = new TreeSet<>();

  public final TreeSet<String> downNodes = new TreeSet<>();

  /// The revocation count of each peer.
  public final TreeMap<PeerIdentity, Integer> enrolled =
      new TreeMap<>(Comparator.comparing(PeerIdentity::role).thenComparing(PeerIdentity::id));

  /// The command indexes of recent volume changes by change id, oldest first.
  public final LinkedHashMap<String, Long> recentChanges = new LinkedHashMap<>();

  /// The lineages whose sizes the scan must recompute, in FIFO order.
  public final LinkedHashSet<VolumeLineage> staleLineages = new LinkedHashSet<>();

  public long commandIndex;
  public long lastPid;
  public long volumeChangeCount;

  /// The estimated heap usage of all volumes and snapshots, without their extent tables.
  public long volumeMemoryBytes;

  public BackupRestoreState backups = new BackupRestoreState();
  public SpaceAccountingProfile profile = SpaceAccountingProfile.STRICT;
  public ClusterMetadataCommand.SetRepair repair = new ClusterMetadataCommand.SetRepair(false, 0);

  /// The position in [ExtentAccounting#waitingForSpace] at which the next scan resumes.
  public long scanCursor;

  public boolean scanUnfinished;

  /// The cached digest of the revocations in [#enrolled]; null after they change.
  public @Nullable Long revocationDigest;

  private final Map<String, ClusterVolumeRow> byName = new HashMap<>();

  /// Whether they were read from a snapshot of release 0.1.0, which no file rows follow.
  public boolean isMigrated;

  public ClusterMetadataTables(
      ExtentGeometry geometry, MetadataLimits limits, KeyValueStore store) {
    if (geometry.extentBlocks() > PackedReplicaState.MAX_BLOCKS) {
      throw new IllegalArgumentException(geometry + " has too many blocks in an extent");
    }
    this.geometry = geometry;
    this.limits = limits;
    accounting = new ExtentAccounting(geometry);
    files = new FileMetadataTables(geometry, store);
  }

  /// Returns the index of the command that is being applied.
  public long nextCommandIndex() {
    return commandIndex + 1;
  }

  // Volumes

  public @Nullable ClusterVolumeRow find(String uuidOrName) {
    var row = volumes.get(uuidOrName);
    return row == null ? byName.get(uuidOrName) : row;
  }

  /// Returns the volume with this uuid.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist
  public ClusterVolumeRow volume(String uuid) throws ClusterException {
    var row = volumes.get(uuid);
    if (row == null) {
      throw new ClusterException(
          Code.NOT_FOUND, "volume " + uuid + " does not exist; it may have been deleted");
    }
    return row;
  }

  public void add(ClusterVolumeRow row) {
    volumes.put(row.uuid(), row);
    byName.put(row.volume.name(), row);
    setMember(visibleVolumes, row.uuid(), !FileSegment.isHidden(row.uuid()));
    row.lineage.members.put(row.uuid(), row);
    volumeMemoryBytes += ClusterVolumeRow.memoryBytes(row.volume.name(), row.volume.tags());
  }

  public void remove(ClusterVolumeRow row) {
    volumes.remove(row.uuid());
    byName.remove(row.volume.name());
    visibleVolumes.remove(row.uuid());
    row.lineage.members.remove(row.uuid());
    volumeMemoryBytes -= ClusterVolumeRow.memoryBytes(row.volume.name(), row.volume.tags());
  }

  // Datanodes

  /// Returns the datanode with this id.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist
  public DatanodeRow node(String id) throws ClusterException {
    var row = nodes.get(id);
    if (row == null) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "datanode %s does not exist".formatted(id),
          RemedyAction.SHOW_CLUSTER.of().withInstruction("list the datanodes with '{command}'"));
    }
    return row;
  }

  public void add(DatanodeRow node) {
    nodes.put(node.id(), node);
    accounting.setNode(node.index, node);
    index(node);
  }

  public void remove(DatanodeRow node) {
    nodes.remove(node.id());
    accounting.setNode(node.index, null);
    downNodes.remove(node.id());
  }

  /// Reindexes a datanode after a change of its liveness.
  private void index(DatanodeRow node) {
    setMember(downNodes, node.id(), !node.up);
  }

  /// Modifies a datanode and recomputes the health of its extents.
  public void update(DatanodeRow node, Runnable change) {
    var affected = rows(node.located);
    affected.forEach(extent -> accounting.accountHealth(extent, -1));
    change.run();
    affected.forEach(extent -> accounting.accountHealth(extent, 1));
    index(node);
  }

  // Extents

  /// Returns the extent with this pid.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist
  public ExtentRow extent(long pid) throws ClusterException {
    var row = extents.get(pid);
    if (row == null) {
      throw new ClusterException(
          Code.NOT_FOUND, "extent " + pid + " does not exist; its volume may have been deleted");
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

  public List<ExtentRow> rows(ExtentIdSet pids) {
    return rows(pids, 0, pids.size());
  }

  public List<ExtentRow> rows(ExtentIdSet pids, long afterPid, int limit) {
    return Arrays.stream(pids.page(afterPid, limit)).mapToObj(extents::require).toList();
  }

  /// Returns a mutable list of the datanodes to which an extent is assigned.
  public List<DatanodeRow> located(ExtentRow extent) {
    var found = new ArrayList<DatanodeRow>(extent.replicas.length + 1);
    for (long replica : extent.replicas) {
      found.add(accounting.nodeOf(replica));
    }
    return found;
  }

  /// Like [#located], but only the datanodes with a current replica.
  public List<DatanodeRow> current(ExtentRow extent) {
    var found = located(extent);
    found.removeIf(node -> !extent.isCurrentOn(node));
    return found;
  }

  /// Returns the datanodes of the other fragments in the extent's stripe; empty if it is not a
  /// fragment.
  public List<DatanodeRow> siblingFragmentNodes(ExtentRow extent) {
    var stripe = extent.stripe();
    return stripe == null
        ? List.of()
        : stripe.fragments().stream()
            .filter(other -> other != extent)
            .flatMap(other -> located(other).stream())
            .toList();
  }

  /// Whether a datanode's machine has no other fragment of an extent's stripe.
  public boolean satisfiesAntiAffinity(DatanodeRow node, ExtentRow extent) {
    return siblingFragmentNodes(extent).stream().noneMatch(node::sharesMachineWith);
  }

  /// Creates an unreferenced, unplaced extent.
  public ExtentRow allocate(
      VolumeLineage lineage, @Nullable ExtentRow parent, ExtentProvisioningType provisioning) {
    var extent = new ExtentRow(++lastPid, parent == null ? 0 : parent.pid, lineage, provisioning);
    extent.version = nextCommandIndex();
    if (parent != null) {
      parent.addChild(extent);
    }
    extents.add(extent);
    accounting.account(extent, 1);
    return extent;
  }

  public void update(ExtentRow extent, Runnable change) {
    long costBytes = accounting.costBytes(extent);
    int mappedBlocks = extent.mappedBlocks();
    int refCount = extent.refCount;
    accounting.account(extent, -1);
    change.run();
    accounting.account(extent, 1);
    if (refCount != extent.refCount
        || mappedBlocks != extent.mappedBlocks()
        || costBytes != accounting.costBytes(extent)) {
      staleLineages.add(extent.lineage);
    }
  }

  /// Modifies an extent's generations, phase or replicas, and advances its version.
  public void updateVersioned(ExtentRow extent, Runnable change) {
    update(extent, change);
    extent.version = nextCommandIndex();
  }

  public void removeExtent(ExtentRow extent) {
    accounting.account(extent, -1);
    extent.unlink();
    extents.remove(extent);
  }

  private static void setMember(Set<String> set, String id, boolean member) {
    if (member) {
      set.add(id);
    } else {
      set.remove(id);
    }
  }
}
