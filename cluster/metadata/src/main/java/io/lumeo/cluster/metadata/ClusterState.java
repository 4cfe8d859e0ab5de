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

/// All that the masters agree on: a pure function of the commands that were applied.
///
/// Queries return values that later commands do not change, in an order that depends on the state
/// alone: extents ascend by pid, volumes by uuid, datanodes by id. None visits all extents. A list
/// that is asked of an unknown volume or datanode is empty. Not thread-safe.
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

  /// Writes the state. Equal states give equal bytes.
  public void save(OutputStream out) throws IOException {
    StateImage.write(tables, out);
  }

  /// Replaces the state by one that was saved.
  ///
  /// @throws ClusterException `DAMAGED` if it fails its checksums or is cut short, `INVALID` if it
  ///   is of another format or geometry; the state is then as before
  public void load(InputStream in) throws IOException {
    tables = StateImage.read(tables.geometry, in);
  }

  /// What is wrong with the state: nothing, unless there is a bug. Visits everything.
  public List<String> violations() {
    return new Invariants(tables).violations();
  }

  public Geometry geometry() {
    return tables.geometry;
  }

  /// The number of the last command that was applied.
  public long lastDecision() {
    return tables.decision;
  }

  public FileState files() {
    return new FileState(tables);
  }

  // Volumes and leases

  /// The volume or snapshot with this uuid, or else this name.
  public Optional<Volume> volume(String uuidOrName) {
    return Optional.ofNullable(tables.find(uuidOrName)).map(row -> row.volume);
  }

  /// As [#volume], with its figures.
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

  /// How many [Command.ChangeVolumes] have been applied.
  public long volumeChanges() {
    return tables.volumeChanges;
  }

  /// Rows of a volume's table from `first` on.
  public List<Slot> slots(String uuid, int first, int limit) {
    return page(uuid, first, limit, views()::slot);
  }

  /// As [#slots], for people.
  public List<AdminRequest.ExtentInfo> extentInfos(String uuid, int first, int limit) {
    return page(uuid, first, limit, views()::extentInfo);
  }

  public Optional<Slot> slot(String uuid, int index) {
    return slots(uuid, index, 1).stream().findFirst();
  }

  public Optional<Holder> lease(String uuid) {
    return Optional.ofNullable(tables.leases.get(uuid));
  }

  /// The first epoch of a volume's last attachment, or 0 after a rollback. Nobody else has changed
  /// the volume since, so that attachment may go on under a new lease if its own has run out.
  public long resumableEpoch(String uuid) {
    var row = tables.volumes.get(uuid);
    return row == null ? 0 : row.resumableEpoch;
  }

  public List<Holder> leases() {
    return List.copyOf(tables.leases.values());
  }

  /// The uuids of the volumes whose content a change needs, so that they must be drained first.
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

  /// The extents of a volume that are open, recovering, or have a pending generation, children
  /// being made among them. It is drained when there are none.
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

  /// A page of the extents whose current replica on a datanode has not reported that it obeys
  /// [Extent#provisioned].
  public List<Extent> extentsToProvision(String node, long afterPid, int limit) {
    var row = tables.nodes.get(node);
    return row == null ? List.of() : extents(row.disobedient, afterPid, limit);
  }

  /// Whether a datanode is to keep its replica. If not, it may be deleted with [#lastDecision]. A
  /// pid that was never given out is kept: the datanode knows more than masters from a backup do.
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

  /// The extents whose [#parent] this is.
  public List<Extent> children(long pid) {
    var row = tables.extents.get(pid);
    return row == null ? List.of() : Arrays.stream(row.children).map(views()::extent).toList();
  }

  // Repair

  /// The extents whose replicas are not as wanted, the most endangered first, and last those that
  /// have no source. A replica is as wanted if it is current and its datanode is in service and up,
  /// or in maintenance. Extents that were never opened hold nothing, and the scan moves them.
  public List<Extent> extentsToRepair(int limit) {
    var found = new ArrayList<Extent>();
    for (int upReplicas : new int[] {1, 2, 3, 0}) {
      found.addAll(extentsToRepair(upReplicas, 0, limit - found.size()));
    }
    return found;
  }

  /// A page of those extents to repair that have this many current replicas up.
  ///
  /// @param upReplicas 0 to 3, which stands for more too
  public List<Extent> extentsToRepair(int upReplicas, long afterPid, int limit) {
    return extents(tables.ledger.toRepair.get(upReplicas), afterPid, limit);
  }

  /// How many extents have fewer current replicas up than wanted.
  public int degradedExtents() {
    return tables.ledger.degraded;
  }

  /// How many of the degraded extents have none.
  public int unavailableExtents() {
    return tables.ledger.unavailable;
  }

  /// The first volumes and snapshots that have an extent which cannot be read. Visits their tables.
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

  /// All extents of a volume that cannot be read, as for [#unreadableVolumes], by slot.
  public List<AdminRequest.ExtentInfo> unreadableExtents(String uuid, Set<Long> gone) {
    var row = tables.volumes.get(uuid);
    return row == null
        ? List.of()
        : new Losses(tables)
            .unreadable(row, gone)
            .mapToObj(slot -> views().extentInfo(row, slot))
            .toList();
  }

  /// The best datanode for a further replica, among those where the extent is not located.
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

  /// The replica to drop from an extent that has enough others as wanted. During a rebalance there
  /// is none while a replica on a datanode in service is yet to be synced.
  public Optional<String> surplusReplica(long pid) {
    return Optional.ofNullable(tables.extents.get(pid))
        .map(new Balance(tables)::surplus)
        .map(NodeRow::id);
  }

  /// The next step of a rebalance, to be asked for when the last is done. Empty once the datanodes
  /// are within 5 % of their capacity of one another, or no move would help.
  public Optional<Move> nextMove() {
    return new Balance(tables).nextMove();
  }

  /// Looks at so many extents after a pid for those whose replicas could be further apart.
  public Crowded crowdedExtents(long afterPid, int limit) {
    return new Balance(tables).crowded(afterPid, limit);
  }

  /// A move that takes the replicas of an extent further apart, if one can be made now.
  public Optional<Move> spread(long pid) {
    return Optional.ofNullable(tables.extents.get(pid)).flatMap(new Balance(tables)::spread);
  }

  public boolean rebalancing() {
    return tables.repair.rebalancing();
  }

  /// The limit of repair per receiving datanode, or 0 for none.
  public long repairBytesPerSecond() {
    return tables.repair.bytesPerSecond();
  }

  // Certificates

  /// Whether a token would be accepted; changes nothing.
  ///
  /// @return the revocations that the node's certificate is to bear
  /// @throws ClusterException `DENIED`, as the command would be refused
  public int checkToken(Command.SpendToken command) throws ClusterException {
    new Membership(tables).goodToken(command);
    return tables.enrolled.getOrDefault(command.node(), 0);
  }

  /// Who has joined with a token or was revoked, by role and id.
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

  /// The datanodes with their space, for people.
  public List<ClusterStatus.Datanode> datanodes() {
    return tables.nodes.values().stream().map(views()::datanode).toList();
  }

  /// The space of all datanodes.
  public ClusterStatus.Space space() {
    return views().space(tables.nodes.values());
  }

  public Optional<ClusterStatus.Space> space(String node) {
    return Optional.ofNullable(tables.nodes.get(node)).map(row -> views().space(List.of(row)));
  }

  /// What thick extents have or are promised on a datanode, written or not; 0 for an unknown one.
  public long reservedBytes(String node) {
    var row = tables.nodes.get(node);
    return row == null ? 0 : row.space.reservedBytes();
  }

  /// Whether a [Command.Scan] might change anything.
  public boolean scanIsDue() {
    return new SpaceScan(tables).isDue();
  }

  /// Whether the last [Command.Scan] stopped at its limit of work, so that another is to follow.
  public boolean scanIsUnfinished() {
    return tables.scanUnfinished;
  }

  /// What a volume costs and why, and what would change that.
  ///
  /// @throws ClusterException `NOT_FOUND`
  public Explanation explain(String uuidOrName) throws ClusterException {
    return new Forecast(tables).explain(uuidOrName);
  }

  /// What a change would do to space, once its volumes are drained.
  ///
  /// @throws ClusterException as the change would be refused
  public Explanation.Effect preview(VolumeChange change) throws ClusterException {
    return new Forecast(tables).preview(change);
  }

  // Backups

  /// The label that the replicas of an extent get with its next generation, or a fragment when it
  /// is computed; else null.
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

  /// The extents that hold data and that something refers to, but for fragments that are still
  /// being made. Visits all extents.
  public List<Extent> writtenExtents() {
    return tables.extents.all().stream()
        .filter(row -> row.generation > 0 && row.referrers > 0)
        .filter(row -> Optional.ofNullable(row.stripe()).map(StripeRow::original).isEmpty())
        .map(views()::extent)
        .toList();
  }

  /// The backup that holds extents, by [Command.Freeze].
  public Optional<String> dataBackup() {
    return Optional.ofNullable(tables.backups.holder);
  }

  /// Whether it has never had a datanode or a volume, so that a backup may replace it.
  public boolean isBlank() {
    return new BackupRules(tables).isBlank();
  }

  /// Whether a [Command.LoadState] has begun to replace it.
  public boolean isLoading() {
    return !tables.backups.loaded.isEmpty();
  }

  /// Whether it comes from a backup.
  public boolean isRestored() {
    return tables.backups.restoredAt != null;
  }

  /// Whether the state accounts for what a datanode holds. After a restore it may not.
  public boolean isAdmitted(String node) {
    return !isRestored() || tables.backups.admitted.contains(node);
  }

  /// How many extents a restore has found that belong to no volume.
  public int foundExtents() {
    return tables.backups.found.size();
  }

  /// Empty unless it [#isRestored].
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
