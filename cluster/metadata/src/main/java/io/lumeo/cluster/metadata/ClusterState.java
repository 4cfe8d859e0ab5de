package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.codec.StateImage;
import io.lumeo.cluster.metadata.placement.Balance;
import io.lumeo.cluster.metadata.placement.Placement;
import io.lumeo.cluster.metadata.restore.BackupRules;
import io.lumeo.cluster.metadata.restore.FoundExtents;
import io.lumeo.cluster.metadata.restore.Losses;
import io.lumeo.cluster.metadata.rules.Decisions;
import io.lumeo.cluster.metadata.rules.Membership;
import io.lumeo.cluster.metadata.rules.VolumeChanges;
import io.lumeo.cluster.metadata.space.Forecast;
import io.lumeo.cluster.metadata.space.SpaceScan;
import io.lumeo.cluster.metadata.stripes.StripeRow;
import io.lumeo.cluster.metadata.tables.Invariants;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.PidSet;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.Views;
import io.lumeo.cluster.metadata.tables.VolumeRow;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.Slot;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.files.Segment;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.Enrolled;
import io.lumeo.cluster.protocol.status.Explanation;
import io.lumeo.cluster.protocol.status.RestoreReport;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The masters' replicated state, a deterministic function of the applied commands.
///
/// Queries return values that later commands do not modify, in a deterministic order: extents by
/// pid, volumes by uuid, datanodes by id. Unless noted, they do not scan all extents. Lists for an
/// unknown volume or datanode are empty. Not thread-safe.
public final class ClusterState {
  private Tables tables;

  public ClusterState(Geometry geometry) {
    tables = new Tables(geometry);
  }

  /// Applies a command or refuses it.
  public Outcome apply(Command command) {
    var outcome = new Decisions(tables).apply(command);
    tables = Objects.requireNonNullElse(tables.backups.successor, tables);
    return outcome;
  }

  /// Writes a snapshot of the state. Equal states produce equal bytes.
  ///
  /// @throws IOException if the stream cannot be written
  public void save(OutputStream out) throws IOException {
    StateImage.write(tables, out);
  }

  /// Replaces the state with a snapshot. On failure the state is unchanged.
  ///
  /// @throws ClusterException `DAMAGED` if the snapshot fails its checksums or is truncated,
  ///     `INVALID` if it has a different format or geometry
  public void load(InputStream in) throws IOException {
    tables = StateImage.read(tables.geometry, in);
  }

  /// Checks the entire state and returns the violated invariants; empty unless there is a bug.
  public List<String> violations() {
    return new Invariants(tables).violations();
  }

  public Geometry geometry() {
    return tables.geometry;
  }

  /// Returns the index of the last applied command.
  public long lastDecision() {
    return tables.decision;
  }

  public FileState files() {
    return new FileState(tables);
  }

  // Volumes and leases

  /// Finds a volume or snapshot by uuid, or else by name.
  public Optional<Volume> volume(String uuidOrName) {
    return Optional.ofNullable(tables.find(uuidOrName)).map(row -> row.volume);
  }

  /// Like [#volume], with space usage and replication status.
  public Optional<VolumeInfo> volumeInfo(String uuidOrName) {
    return Optional.ofNullable(tables.find(uuidOrName)).map(views()::info);
  }

  /// A page of volumes and snapshots, without the hidden ones.
  public List<VolumeInfo> volumes(@Nullable String afterUuid, int limit) {
    var rest = afterUuid == null ? tables.volumes : tables.volumes.tailMap(afterUuid, false);
    return rest.values().stream()
        .filter(row -> !Segment.isHidden(row.uuid()))
        .limit(limit)
        .map(views()::info)
        .toList();
  }

  public int volumeCount() {
    return tables.volumes.size();
  }

  /// Returns the number of [Command.ChangeVolumes] applied so far.
  public long volumeChanges() {
    return tables.volumeChanges;
  }

  /// Returns the slots of a volume's extent table, starting at `first`.
  public List<Slot> slots(String uuid, int first, int limit) {
    return page(uuid, first, limit, views()::slot);
  }

  /// Like [#slots], with details for display.
  public List<AdminRequest.ExtentInfo> extentInfos(String uuid, int first, int limit) {
    return page(uuid, first, limit, views()::extentInfo);
  }

  public Optional<Slot> slot(String uuid, int index) {
    return slots(uuid, index, 1).stream().findFirst();
  }

  public Optional<Holder> lease(String uuid) {
    return Optional.ofNullable(tables.leases.get(uuid));
  }

  /// Returns the first epoch of a volume's last attachment, or 0 after a rollback. No other writer
  /// has changed the volume since, so that attachment may resume under a new lease if its lease
  /// expired.
  public long resumableEpoch(String uuid) {
    var row = tables.volumes.get(uuid);
    return row == null ? 0 : row.resumableEpoch;
  }

  public List<Holder> leases() {
    return List.copyOf(tables.leases.values());
  }

  /// Returns the uuids of the volumes that must be drained because the change reads their content.
  public SortedSet<String> volumesToDrain(VolumeChange change) {
    return VolumeChanges.sources(tables, change);
  }

  // Extents

  public Optional<Extent> extent(long pid) {
    return Optional.ofNullable(tables.extents.get(pid)).map(views()::extent);
  }

  public int extentCount() {
    return tables.extents.size();
  }

  /// Returns a volume's extents that are open, recovering or have a pending generation, including
  /// uncommitted children. The volume is drained when there are none.
  public List<Extent> activeExtents(String uuid) {
    var row = tables.volumes.get(uuid);
    return row == null ? List.of() : extents(row.active, 0, Integer.MAX_VALUE);
  }

  /// A page of the open extents of all volumes.
  public List<Extent> openExtents(long afterPid, int limit) {
    return extents(tables.ledger.open, afterPid, limit);
  }

  /// A page of the recovering extents of all volumes.
  public List<Extent> recoveringExtents(long afterPid, int limit) {
    return extents(tables.ledger.recovering, afterPid, limit);
  }

  /// A page of the extents that are located on a datanode.
  public List<Extent> extentsOn(String node, long afterPid, int limit) {
    var row = tables.nodes.get(node);
    return row == null ? List.of() : extents(row.located, afterPid, limit);
  }

  /// Returns a page of the extents whose current replica on a datanode has not yet confirmed
  /// [Extent#provisioned].
  public List<Extent> extentsToProvision(String node, long afterPid, int limit) {
    var row = tables.nodes.get(node);
    return row == null ? List.of() : extents(row.disobedient, afterPid, limit);
  }

  /// Whether a datanode must keep its replica. If not, the replica may be deleted with
  /// [#lastDecision]. A pid that was never allocated is kept, because the datanode may be ahead of
  /// restored masters.
  public boolean isWanted(long pid, String node) {
    var extent = tables.extents.get(pid);
    var row = tables.nodes.get(node);
    return extent == null
        ? pid > tables.lastPid || tables.backups.keeps(pid, node)
        : row != null && extent.placeOf(row) >= 0;
  }

  /// The nearest ancestor that still exists, with which an extent may share blocks.
  public Optional<Extent> parent(long pid) {
    return Optional.ofNullable(tables.extents.get(pid)).map(row -> row.parent).map(views()::extent);
  }

  /// Returns the extents that have this extent as their [#parent].
  public List<Extent> children(long pid) {
    var row = tables.extents.get(pid);
    return row == null ? List.of() : Arrays.stream(row.children).map(views()::extent).toList();
  }

  // Repair

  /// Returns the extents that need repair, most at risk first, and those without a source last. A
  /// replica is healthy if it is current and its datanode is either up and in service, or in
  /// maintenance. Extents that were never opened hold no data and are moved by the scan instead.
  public List<Extent> extentsToRepair(int limit) {
    var found = new ArrayList<Extent>();
    for (int upReplicas : new int[] {1, 2, 3, 0}) {
      found.addAll(extentsToRepair(upReplicas, 0, limit - found.size()));
    }
    return found;
  }

  /// Returns a page of the extents that need repair and have this many current replicas up.
  ///
  /// @param upReplicas 0 to 3, where 3 means three or more
  public List<Extent> extentsToRepair(int upReplicas, long afterPid, int limit) {
    return extents(tables.ledger.toRepair.get(upReplicas), afterPid, limit);
  }

  /// Returns the number of extents with fewer current replicas up than their target.
  public int degradedExtents() {
    return tables.ledger.degraded;
  }

  /// Returns the number of extents with no current replica up.
  public int unavailableExtents() {
    return tables.ledger.unavailable;
  }

  /// Returns the first volumes and snapshots with an unreadable extent. Scans their extent tables.
  ///
  /// @param gone extents whose replicas are missing although their datanodes are up
  public List<Volume> unreadableVolumes(Set<Long> gone, int limit) {
    var losses = new Losses(tables);
    return tables.volumes.values().stream()
        .filter(row -> losses.unreadable(row, gone).findAny().isPresent())
        .limit(limit)
        .map(row -> row.volume)
        .toList();
  }

  /// Returns a volume's unreadable extents in slot order; see [#unreadableVolumes].
  public List<AdminRequest.ExtentInfo> unreadableExtents(String uuid, Set<Long> gone) {
    var row = tables.volumes.get(uuid);
    return row == null
        ? List.of()
        : new Losses(tables)
            .unreadable(row, gone)
            .mapToObj(slot -> views().extentInfo(row, slot))
            .toList();
  }

  /// Chooses the best datanode for an additional replica, among those that do not have the extent.
  public Target placeReplica(long pid, Set<String> avoid) {
    var row = tables.extents.get(pid);
    return row == null
        ? new Target.None("the extent has been deleted")
        : new Placement(tables).further(row, avoid);
  }

  /// One reason for each reserved, unwritten extent that the scan cannot move off a decommissioning
  /// datanode. Examines the first `limit` extents of each such datanode.
  public List<String> blockedReservations(int limit) {
    var placement = new Placement(tables);
    var reasons = new ArrayList<String>();
    for (var node : tables.nodes.values()) {
      if (node.mode == NodeMode.DECOMMISSIONING) {
        for (var extent : tables.rows(node.located, 0, limit)) {
          placement.reservationObstacle(extent, node).ifPresent(reasons::add);
        }
      }
    }
    return reasons;
  }

  /// Chooses the replica to drop from an over-replicated extent. Empty during a rebalance while a
  /// replica on a datanode in service still awaits its resync.
  public Optional<String> surplusReplica(long pid) {
    return Optional.ofNullable(tables.extents.get(pid))
        .map(new Balance(tables)::surplus)
        .map(NodeRow::id);
  }

  /// Returns the next rebalance move; call it after the previous move has finished. Empty once all
  /// datanodes are within 5 percentage points of utilization, or if no move would help.
  public Optional<Move> nextMove() {
    return new Balance(tables).nextMove();
  }

  /// Scans up to `limit` extents after `afterPid` for replicas that could be spread over more zones
  /// or hosts.
  public Crowded crowdedExtents(long afterPid, int limit) {
    return new Balance(tables).crowded(afterPid, limit);
  }

  /// Returns a move that spreads an extent's replicas over more zones or hosts, if one is possible
  /// now.
  public Optional<Move> spread(long pid) {
    return Optional.ofNullable(tables.extents.get(pid)).flatMap(new Balance(tables)::spread);
  }

  public boolean rebalancing() {
    return tables.repair.rebalancing();
  }

  /// Returns the repair rate limit per receiving datanode, or 0 for none.
  public long repairBytesPerSecond() {
    return tables.repair.bytesPerSecond();
  }

  // Certificates

  /// Validates a join token without redeeming it.
  ///
  /// @return the revocation count for the node's certificate
  /// @throws ClusterException `DENIED` if the command would be rejected
  public int checkToken(Command.SpendToken command) throws ClusterException {
    new Membership(tables).goodToken(command);
    return tables.enrolled.getOrDefault(command.node(), 0);
  }

  /// Returns the peers that have joined with a token or were revoked, sorted by role and id.
  public List<Enrolled> enrolled() {
    return tables.enrolled.entrySet().stream()
        .map(each -> new Enrolled(each.getKey(), each.getValue()))
        .toList();
  }

  public StripeQueries stripes() {
    return new StripeQueries(tables);
  }

  // Datanodes and space

  public Optional<Node> node(String id) {
    return Optional.ofNullable(tables.nodes.get(id)).map(NodeRow::view);
  }

  public List<Node> nodes() {
    return tables.nodes.values().stream().map(NodeRow::view).toList();
  }

  /// Returns the status and space usage of each datanode.
  public List<ClusterStatus.Datanode> datanodes() {
    return tables.nodes.values().stream().map(views()::datanode).toList();
  }

  /// Returns the total space usage of all datanodes.
  public ClusterStatus.Space space() {
    return views().space(tables.nodes.values());
  }

  public Optional<ClusterStatus.Space> space(String node) {
    return Optional.ofNullable(tables.nodes.get(node)).map(row -> views().space(List.of(row)));
  }

  /// Returns the space allocated or promised to thick extents on a datanode, written or not; 0 for
  /// an unknown datanode.
  public long reservedBytes(String node) {
    var row = tables.nodes.get(node);
    return row == null ? 0 : row.space.reservedBytes();
  }

  /// Whether a [Command.Scan] might change anything.
  public boolean scanIsDue() {
    return new SpaceScan(tables).isDue();
  }

  /// Whether the last [Command.Scan] reached its work limit and must be continued.
  public boolean scanIsUnfinished() {
    return tables.scanUnfinished;
  }

  /// Explains a volume's space usage and the effect of possible changes.
  ///
  /// @throws ClusterException `NOT_FOUND` if the volume does not exist
  public Explanation explain(String uuidOrName) throws ClusterException {
    return new Forecast(tables).explain(uuidOrName);
  }

  /// Estimates the effect of a change on space usage, assuming that its volumes are drained.
  ///
  /// @throws ClusterException if the change would be rejected
  public Explanation.Effect preview(VolumeChange change) throws ClusterException {
    return new Forecast(tables).preview(change);
  }

  // Backups

  /// Returns the label for an extent's next generation, or for a fragment being computed; otherwise
  /// null.
  public @Nullable ReplicaLabel label(long pid) {
    var extent = tables.extents.get(pid);
    var stripe = extent == null ? null : extent.stripe();
    if (stripe != null) {
      return stripe.label(pid, tables.geometry);
    }
    var row = extent == null ? null : extent.writer;
    if (row == null) {
      return null;
    }
    int slot =
        row.unborn.entrySet().stream()
            .filter(it -> it.getValue().pid == pid)
            .map(Map.Entry::getKey)
            .findAny()
            .orElseGet(() -> Arrays.asList(row.slots).indexOf(extent));
    return new ReplicaLabel(ReplicaLabel.key(row.uuid()), row.branch, slot, row.volume.sizeBytes());
  }

  /// Returns the referenced extents that hold data, except fragments of unfinished stripes. Scans
  /// all extents.
  public List<Extent> writtenExtents() {
    return tables.extents.all().stream()
        .filter(row -> row.generation > 0 && row.referrers > 0)
        .filter(row -> Optional.ofNullable(row.stripe()).map(StripeRow::original).isEmpty())
        .map(views()::extent)
        .toList();
  }

  /// Returns the id of the backup that holds extents through [Command.Freeze].
  public Optional<String> dataBackup() {
    return Optional.ofNullable(tables.backups.holder);
  }

  /// Whether the state has never had a datanode or volume, so that a backup may replace it.
  public boolean isBlank() {
    return new BackupRules(tables).isBlank();
  }

  /// Whether a [Command.LoadState] is in progress.
  public boolean isLoading() {
    return !tables.backups.loaded.isEmpty();
  }

  /// Whether the state was restored from a backup.
  public boolean isRestored() {
    return tables.backups.restoredAt != null;
  }

  /// Whether the state accounts for a datanode's replicas. May be false after a restore.
  public boolean isAdmitted(String node) {
    return !isRestored() || tables.backups.admitted.contains(node);
  }

  /// Returns the number of orphan extents left by a restore.
  public int foundExtents() {
    return tables.backups.found.size();
  }

  /// Returns the report of the last restore; empty unless [#isRestored].
  public Optional<RestoreReport> restoreReport(List<String> latecomers) {
    var backups = tables.backups;
    return Optional.ofNullable(backups.restoredAt)
        .map(at ->
            new RestoreReport(
                at,
                List.of(),
                List.copyOf(backups.admitted),
                List.copyOf(backups.changed),
                List.copyOf(backups.missingFiles),
                new FoundExtents(tables).list(),
                latecomers,
                tables.files.suspendedKeys()));
  }

  private Views views() {
    return new Views(tables);
  }

  private List<Extent> extents(PidSet pids, long afterPid, int limit) {
    return tables.rows(pids, afterPid, limit).stream().map(views()::extent).toList();
  }

  private <T> List<T> page(
      String uuid, int first, int limit, BiFunction<VolumeRow, Integer, T> view) {
    var row = tables.volumes.get(uuid);
    if (row == null || first < 0) {
      return List.of();
    }
    return IntStream.range(first, row.slots.length)
        .limit(limit)
        .mapToObj(index -> view.apply(row, index))
        .toList();
  }
}
