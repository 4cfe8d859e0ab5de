package io.lumeo.cluster.metadata;

import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.metadata.codec.FileRowBatches;
import io.lumeo.cluster.metadata.codec.MasterStateSnapshotCodec;
import io.lumeo.cluster.metadata.codec.RaftSnapshotFrameCodec;
import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.metadata.kv.MemoryKeyValueStore;
import io.lumeo.cluster.metadata.placement.RebalancePlanner;
import io.lumeo.cluster.metadata.placement.ReplicaPlacementPolicy;
import io.lumeo.cluster.metadata.restore.BackupCommandHandler;
import io.lumeo.cluster.metadata.restore.LostExtentHandler;
import io.lumeo.cluster.metadata.restore.OrphanExtentHandler;
import io.lumeo.cluster.metadata.rules.ClusterMetadataCommandDispatcher;
import io.lumeo.cluster.metadata.rules.MembershipCommandHandler;
import io.lumeo.cluster.metadata.rules.VolumeChangeHandler;
import io.lumeo.cluster.metadata.space.ClusterSpaceScanner;
import io.lumeo.cluster.metadata.space.SpaceImpactEstimator;
import io.lumeo.cluster.metadata.stripes.StripeTableEntry;
import io.lumeo.cluster.metadata.tables.ClusterMetadataInvariantChecker;
import io.lumeo.cluster.metadata.tables.ClusterMetadataRowMapper;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentIdSet;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.cluster.protocol.status.VolumeSpaceBreakdown;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The masters' replicated state, a deterministic function of the applied commands.
///
/// Queries return values that later commands do not modify, in a deterministic order: extents by
/// pid, volumes by uuid, datanodes by id. Unless noted, they do not scan all extents. Lists for an
/// unknown volume or datanode are empty.
///
/// It is confined to an event loop, except for the methods that take a [LoopCaller]. Those wait for
/// the disk, and belong to the one thread that applies the log.
public final class ClusterState {
  private final KeyValueStore store;
  private ClusterMetadataTables tables;

  /// Incomplete while another thread writes an image of the tables.
  private CompletableFuture<Ack> imageWritten = CompletableFuture.completedFuture(Ack.OK);

  public ClusterState(ExtentGeometry geometry) {
    this(geometry, MetadataLimits.STANDARD);
  }

  /// Creates a state with other limits than a master's, for tests and benchmarks.
  public ClusterState(ExtentGeometry geometry, MetadataLimits limits) {
    this(geometry, limits, new MemoryKeyValueStore());
  }

  /// Creates a state whose files are in an empty store, which the caller owns.
  public ClusterState(ExtentGeometry geometry, MetadataLimits limits, KeyValueStore store) {
    this(new ClusterMetadataTables(geometry, limits, store));
  }

  ClusterState(ClusterMetadataTables tables) {
    this.store = tables.files.store;
    this.tables = tables;
  }

  /// Whether [#prepare] applies this command of a batch off the event loop.
  public static boolean usesStore(ClusterMetadataCommand command) {
    return ClusterMetadataCommandDispatcher.usesStore(command);
  }

  /// Applies a batch up to its last command that uses the store. The result applies the rest, on
  /// the loop and in one step.
  public Supplier<ClusterMetadataCommandResult> prepare(
      ClusterMetadataCommand.Batch batch, LoopCaller loop) {
    var commands = batch.commands();
    int end = commands.size();
    while (end > 0 && !usesStore(commands.get(end - 1))) {
      end--;
    }
    var results = new ArrayList<ClusterMetadataCommandResult>();
    for (var command : commands.subList(0, end)) {
      synchronized (store) {
        results.add(
            usesStore(command)
                ? new ClusterMetadataCommandDispatcher(tables, loop).apply(command)
                : loop.call(() -> apply(command)));
      }
    }
    var rest = new ClusterMetadataCommand.Batch(commands.subList(end, commands.size()));
    return () -> {
      results.addAll(((ClusterMetadataCommandResult.Batch) apply(rest)).outcomes());
      return new ClusterMetadataCommandResult.Batch(results);
    };
  }

  /// Applies a command or refuses it.
  public ClusterMetadataCommandResult apply(ClusterMetadataCommand command) {
    var outcome = new ClusterMetadataCommandDispatcher(tables, LoopCaller.DIRECT).apply(command);
    tables = Objects.requireNonNullElse(tables.backups.replacement, tables);
    return outcome;
  }

  /// Writes a snapshot of the state. Equal states produce equal bytes.
  public void save(OutputStream out) throws IOException {
    try (var image = export(LoopCaller.DIRECT)) {
      image.transferTo(out);
    }
  }

  /// Returns what [#save] would write now, as a stream that later commands do not change.
  public StateImageExport export(LoopCaller loop) throws IOException {
    var heap = new ByteArrayOutputStream();
    writeHeap(heap, loop);
    return new StateImageExport(heap.toByteArray(), store.snapshot());
  }

  /// Like [#save], without the rows of the store.
  public void saveHeap(OutputStream out, LoopCaller loop) throws IOException {
    writeHeap(out, loop);
    new RaftSnapshotFrameCodec().write(out, new byte[0]);
  }

  private void writeHeap(OutputStream out, LoopCaller loop) throws IOException {
    loop.run(() -> imageWritten = new CompletableFuture<>());
    try {
      MasterStateSnapshotCodec.write(tables, out);
    } finally {
      loop.run(() -> imageWritten.complete(Ack.OK));
    }
  }

  /// Completes when no image is being written. Queries that try out a change must wait for that.
  public CompletableFuture<Ack> awaitImageWritten() {
    return imageWritten;
  }

  /// Replaces the state with a snapshot. On failure, only the [#namespace] may have changed.
  ///
  /// @throws ClusterException `DAMAGED` if the snapshot fails its checksums or is truncated,
  ///   `INVALID` if it has a different format or geometry
  public void load(InputStream in) throws IOException {
    load(in, store::clear, LoopCaller.DIRECT);
  }

  /// Replaces the state with the output of [#save] or [#saveHeap].
  ///
  /// @param resetStore gives the store exactly the rows that the image lacks
  /// @throws ClusterException as [#load(InputStream)] does
  public void load(InputStream in, LoopCaller.Action<IOException> resetStore, LoopCaller loop)
      throws IOException {
    synchronized (store) {
      var loaded = MasterStateSnapshotCodec.read(tables.geometry, tables.limits, store, in);
      if (!loaded.isMigrated) {
        resetStore.run();
        var frames = new RaftSnapshotFrameCodec();
        for (var rows = frames.read(in); rows.length > 0; rows = frames.read(in)) {
          FileRowBatches.write(rows, store);
        }
      }
      if (loaded.files.namespaceBytes > 0
          && store.scan(new byte[0], new byte[] {-1}, 1).isEmpty()) {
        throw RaftSnapshotFrameCodec.damaged("its file metadata is missing");
      }
      loop.run(() -> tables = loaded);
    }
  }

  /// Checks the entire state and returns the violated invariants; empty unless there is a bug.
  public List<String> invariantViolations() {
    return new ClusterMetadataInvariantChecker(tables).violations();
  }

  public ExtentGeometry geometry() {
    return tables.geometry;
  }

  /// Returns the index of the last applied command.
  public long lastCommandIndex() {
    return tables.commandIndex;
  }

  public FileMetadataView files() {
    return new FileMetadataView(tables);
  }

  /// Returns the file metadata that is on disk. Thread-safe.
  public FileNamespace namespace() {
    return new FileNamespace(store);
  }

  public MetadataMemoryEstimator memory() {
    return new MetadataMemoryEstimator(tables);
  }

  // Volumes and leases

  /// Finds a volume or snapshot by uuid, or else by name.
  public Optional<VolumeMetadata> volume(String uuidOrName) {
    return Optional.ofNullable(tables.find(uuidOrName)).map(row -> row.volume);
  }

  /// Returns the number of replicas that a write to a volume or segment needs; 1 if it does not
  /// exist.
  public int minReplicas(String uuid) {
    var segment =
        FileSegment.isSegment(uuid) ? tables.files.segments.get(FileSegment.id(uuid)) : null;
    return segment != null
        ? segment.redundancy.counts().minReplicas()
        : volume(uuid).map(it -> it.options().minReplicas()).orElse(1);
  }

  /// Like [#volume], with space usage and replication status.
  public Optional<VolumeInfo> volumeInfo(String uuidOrName) {
    return Optional.ofNullable(tables.find(uuidOrName)).map(mapper()::info);
  }

  /// A page of volumes and snapshots, without the hidden ones.
  public List<VolumeInfo> volumes(@Nullable String afterUuid, int limit) {
    return tables.visibleVolumes.tailSet(Objects.requireNonNullElse(afterUuid, ""), false).stream()
        .limit(limit)
        .map(tables.volumes::get)
        .map(mapper()::info)
        .toList();
  }

  /// Adds a volume's share in the performance tiers, whose content is not part of this state.
  ///
  /// @param isFast tests a datanode id and a pid
  public VolumeInfo withTierShare(VolumeInfo volume, BiPredicate<String, Long> isFast) {
    var row = tables.volumes.get(volume.uuid());
    return row == null ? volume : volume.withTier(mapper().tierShare(row, isFast));
  }

  public int volumeCount() {
    return tables.volumes.size();
  }

  /// Returns the number of [ClusterMetadataCommand.ChangeVolumes] applied so far.
  public long volumeChangeCount() {
    return tables.volumeChangeCount;
  }

  /// Returns the slots of a volume's extent table, starting at `first`.
  public List<ExtentMapEntry> slots(String uuid, int first, int limit) {
    return page(uuid, first, limit, mapper()::slot);
  }

  /// Like [#slots], with details for display.
  public List<ClusterAdminRequest.ExtentInfo> extentInfos(String uuid, int first, int limit) {
    return page(uuid, first, limit, mapper()::extentInfo);
  }

  public Optional<ExtentMapEntry> slot(String uuid, int index) {
    return slots(uuid, index, 1).stream().findFirst();
  }

  public Optional<LeaseHolder> lease(String uuid) {
    return Optional.ofNullable(tables.leases.get(uuid));
  }

  /// Returns the first epoch of a volume's last attachment, or 0 after a rollback. No other writer
  /// has changed the volume since, so that attachment may resume under a new lease if its lease
  /// expired.
  public long resumableEpoch(String uuid) {
    var row = tables.volumes.get(uuid);
    return row == null ? 0 : row.resumableEpoch;
  }

  /// Returns the command index of a volume's last rollback, or 0.
  public long branch(String uuid) {
    var row = tables.volumes.get(uuid);
    return row == null ? 0 : row.branch;
  }

  /// Returns the holders of a volume; none if it does not exist.
  public VolumeHolders holders(String uuid) {
    var row = tables.volumes.get(uuid);
    return row == null ? VolumeHolders.NONE : row.holders();
  }

  public List<LeaseHolder> leases() {
    return List.copyOf(tables.leases.values());
  }

  /// Returns the uuids of the volumes that must be drained because the change reads their content.
  public SortedSet<String> volumesToDrain(ClusterVolumeChange change) {
    return VolumeChangeHandler.sources(tables, change);
  }

  // Extents

  public Optional<ExtentMetadata> extent(long pid) {
    return Optional.ofNullable(tables.extents.get(pid)).map(mapper()::extent);
  }

  public int extentCount() {
    return tables.extents.size();
  }

  /// Returns a volume's extents that are open, recovering or have a pending generation, including
  /// uncommitted children. The volume is drained when there are none.
  public List<ExtentMetadata> activeExtents(String uuid) {
    var row = tables.volumes.get(uuid);
    return row == null ? List.of() : extents(row.active, 0, Integer.MAX_VALUE);
  }

  /// A page of the open extents of all volumes.
  public List<ExtentMetadata> openExtents(long afterPid, int limit) {
    return extents(tables.accounting.open, afterPid, limit);
  }

  /// A page of the recovering extents of all volumes.
  public List<ExtentMetadata> recoveringExtents(long afterPid, int limit) {
    return extents(tables.accounting.recovering, afterPid, limit);
  }

  /// A page of the extents that are located on a datanode.
  public List<ExtentMetadata> extentsOn(String node, long afterPid, int limit) {
    var row = tables.nodes.get(node);
    return row == null ? List.of() : extents(row.located, afterPid, limit);
  }

  /// Returns a page of the extents whose current replica on a datanode has not yet confirmed
  /// [ExtentMetadata#provisionIndex].
  public List<ExtentMetadata> extentsToProvision(String node, long afterPid, int limit) {
    var row = tables.nodes.get(node);
    return row == null ? List.of() : extents(row.provisionPending, afterPid, limit);
  }

  /// Whether a datanode must keep its replica. If not, the replica may be deleted with
  /// [#lastCommandIndex]. A pid that was never allocated is kept, because the datanode may be ahead
  /// of restored masters.
  public boolean shouldKeepReplica(long pid, String node) {
    var extent = tables.extents.get(pid);
    var row = tables.nodes.get(node);
    return extent == null
        ? pid > tables.lastPid || tables.backups.shouldKeep(pid, node)
        : row != null && extent.replicaIndex(row) >= 0;
  }

  /// The nearest ancestor that still exists, with which an extent may share blocks.
  public Optional<ExtentMetadata> parent(long pid) {
    return Optional.ofNullable(tables.extents.get(pid))
        .map(row -> row.parent)
        .map(mapper()::extent);
  }

  /// Returns the extents that have this extent as their [#parent].
  public List<ExtentMetadata> children(long pid) {
    var row = tables.extents.get(pid);
    return row == null ? List.of() : Arrays.stream(row.children).map(mapper()::extent).toList();
  }

  // Repair

  /// Returns the extents that need repair, most at risk first, and those without a source last. A
  /// replica is healthy if it is current and its datanode is either up and in service, or in
  /// maintenance. Extents that were never opened hold no data and are moved by the scan instead.
  public List<ExtentMetadata> extentsToRepair(int limit) {
    var found = new ArrayList<ExtentMetadata>();
    for (int upReplicas : new int[] {1, 2, 3, 0}) {
      found.addAll(extentsToRepair(upReplicas, 0, limit - found.size()));
    }
    return found;
  }

  /// Returns a page of the extents that need repair and have this many current replicas up.
  ///
  /// @param upReplicas 0 to 3, where 3 means three or more
  public List<ExtentMetadata> extentsToRepair(int upReplicas, long afterPid, int limit) {
    return extents(tables.accounting.toRepair.get(upReplicas), afterPid, limit);
  }

  /// Returns the number of extents with fewer current replicas up than their target.
  public int degradedExtents() {
    return tables.accounting.degraded;
  }

  /// Returns the number of extents with no current replica up.
  public int unavailableExtents() {
    return tables.accounting.unavailable;
  }

  /// Returns the first volumes and snapshots with an unreadable extent. Scans their extent tables.
  ///
  /// @param missingPids extents whose replicas are missing although their datanodes are up
  public List<VolumeMetadata> unreadableVolumes(Set<Long> missingPids, int limit) {
    var lostExtents = new LostExtentHandler(tables);
    return tables.volumes.values().stream()
        .filter(row -> lostExtents.unreadableSlots(row, missingPids).findAny().isPresent())
        .limit(limit)
        .map(row -> row.volume)
        .toList();
  }

  /// Returns a volume's unreadable extents in slot order; see [#unreadableVolumes].
  public List<ClusterAdminRequest.ExtentInfo> unreadableExtents(
      String uuid, Set<Long> missingPids) {
    var row = tables.volumes.get(uuid);
    return row == null
        ? List.of()
        : new LostExtentHandler(tables)
            .unreadableSlots(row, missingPids)
            .mapToObj(slot -> mapper().extentInfo(row, slot))
            .toList();
  }

  /// Chooses the best datanode for an additional replica, among those that do not have the extent.
  public PlacementResult placeReplica(long pid, Set<String> avoid) {
    var row = tables.extents.get(pid);
    return row == null
        ? new PlacementResult.None("the extent has been deleted")
        : new ReplicaPlacementPolicy(tables).forAdditionalReplica(row, avoid);
  }

  /// One reason for each reserved, unwritten extent that the scan cannot move off a decommissioning
  /// datanode. Examines the first `limit` extents of each such datanode.
  public List<String> blockedReservations(int limit) {
    var placement = new ReplicaPlacementPolicy(tables);
    var reasons = new ArrayList<String>();
    for (var node : tables.nodes.values()) {
      if (node.mode == NodeMode.DECOMMISSIONING) {
        for (var extent : tables.rows(node.located, 0, limit)) {
          placement.reservationBlockReason(extent, node).ifPresent(reasons::add);
        }
      }
    }
    return reasons;
  }

  /// Chooses the replica to drop from an over-replicated extent. Empty during a rebalance while a
  /// replica on a datanode in service still awaits its resync.
  public Optional<String> surplusReplica(long pid) {
    return Optional.ofNullable(tables.extents.get(pid))
        .map(new RebalancePlanner(tables)::chooseSurplusReplica)
        .map(DatanodeRow::id);
  }

  /// Returns the next rebalance move; call it after the previous move has finished. Empty once all
  /// datanodes are within 5 percentage points of utilization, or if no move would help.
  public Optional<ReplicaMove> nextMove() {
    return new RebalancePlanner(tables).nextMove();
  }

  /// Scans up to `limit` extents after `afterPid` for replicas that could be spread over more zones
  /// or hosts.
  public PlacementViolationPage findPlacementViolations(long afterPid, int limit) {
    return new RebalancePlanner(tables).findPlacementViolations(afterPid, limit);
  }

  /// Returns a move that spreads an extent's replicas over more zones or hosts, if one is possible
  /// now.
  public Optional<ReplicaMove> findSpreadMove(long pid) {
    return Optional.ofNullable(tables.extents.get(pid))
        .flatMap(new RebalancePlanner(tables)::findSpreadMove);
  }

  public boolean isRebalancing() {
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
  public int checkToken(ClusterMetadataCommand.RedeemToken command) throws ClusterException {
    new MembershipCommandHandler(tables).validateToken(command);
    return revocations(command.node());
  }

  /// Returns how often a peer's certificates were revoked.
  public int revocations(PeerIdentity peer) {
    return tables.enrolled.getOrDefault(peer, 0);
  }

  /// Returns the peers that have joined with a token or were revoked, sorted by role and id.
  public List<EnrolledPeer> enrolledPeers() {
    return tables.enrolled.entrySet().stream()
        .map(each -> new EnrolledPeer(each.getKey(), each.getValue()))
        .toList();
  }

  /// Returns the datanodes that were removed and revoked, and have not joined again. A datanode
  /// that was only revoked still has replicas, and is not among them.
  public List<EnrolledPeer> removedDatanodes() {
    return enrolledPeers().stream()
        .filter(it -> it.peer().role() == PeerIdentity.Role.DATANODE && it.revocations() > 0)
        .filter(it -> !tables.nodes.containsKey(it.peer().id()))
        .toList();
  }

  /// Returns the [EnrolledPeer#digest] of [#enrolledPeers]. It is cached, because every node polls
  /// it.
  public long revocationDigest() {
    if (tables.revocationDigest == null) {
      tables.revocationDigest = EnrolledPeer.digest(enrolledPeers());
    }
    return tables.revocationDigest;
  }

  public StripeMetadataView stripes() {
    return new StripeMetadataView(tables);
  }

  // Datanodes and space

  public Optional<DatanodeMetadata> node(String id) {
    return Optional.ofNullable(tables.nodes.get(id)).map(DatanodeRow::view);
  }

  public List<DatanodeMetadata> nodes() {
    return tables.nodes.values().stream().map(DatanodeRow::view).toList();
  }

  /// Returns the number of datanodes that accept new replicas if they have free space.
  public int nodesInService() {
    return new ReplicaPlacementPolicy(tables).inService();
  }

  /// Returns the free bytes of each datanode in service.
  ///
  /// @param withReserve whether its reserve counts as free; if not, a result may be negative
  public Map<String, Long> freeBytes(boolean withReserve) {
    var free = new TreeMap<String, Long>();
    for (var node : tables.nodes.values()) {
      if (node.acceptsReplicas() && node.space.validBytes() > 0) {
        free.put(node.id(), node.space.freeBytes(withReserve));
      }
    }
    return free;
  }

  /// Returns the free bytes of one datanode outside its reserve, which may be negative.
  public long freeBytes(String node) {
    var row = tables.nodes.get(node);
    return row == null ? 0 : row.space.freeBytes(false);
  }

  /// Returns the datanodes without which a degraded extent of a leased volume would fall below its
  /// minimum. Scans the extent tables of those volumes if any extent is degraded.
  public Set<String> nodesNeededForWrites() {
    var needed = new TreeSet<String>();
    for (var uuid : degradedExtents() == 0 ? Set.<String>of() : tables.leases.keySet()) {
      int minimum = minReplicas(uuid);
      for (var extent : Objects.requireNonNull(tables.volumes.get(uuid)).slots) {
        if (minimum < extent.targetReplicas() && tables.accounting.upReplicas(extent) == minimum) {
          tables.current(extent).stream().filter(it -> it.up).forEach(it -> needed.add(it.id()));
        }
      }
    }
    return needed;
  }

  /// Returns the datanodes that must keep running as long as those in maintenance may be stopped.
  public Set<String> nodesNeededBesideMaintenance() {
    return new NodeDepartureCheck(tables, this::minReplicas).neededBesideMaintenance();
  }

  /// Explains why a datanode cannot have a mode now; empty if it can.
  public Optional<String> modeRefusal(String node, NodeMode mode) {
    return new NodeDepartureCheck(tables, this::minReplicas).refusal(node, mode);
  }

  /// Returns the gateways by name, as a leader last recorded them.
  public SortedMap<String, ClusterStatus.GatewayInfo> gateways() {
    return Collections.unmodifiableSortedMap(tables.gateways);
  }

  /// Returns the ids of the datanodes that are down, without visiting the others.
  public List<String> downNodes() {
    return List.copyOf(tables.downNodes);
  }

  /// Returns the status and space usage of each datanode.
  public List<ClusterStatus.DatanodeInfo> datanodes() {
    return tables.nodes.values().stream().map(mapper()::datanode).toList();
  }

  /// Returns the total space usage of all datanodes.
  public ClusterStatus.SpaceUsage space() {
    return mapper().space(tables.nodes.values());
  }

  public Optional<ClusterStatus.SpaceUsage> space(String node) {
    return Optional.ofNullable(tables.nodes.get(node)).map(row -> mapper().space(List.of(row)));
  }

  /// Returns the space allocated or promised to thick extents on a datanode, written or not; 0 for
  /// an unknown datanode.
  public long reservedBytes(String node) {
    var row = tables.nodes.get(node);
    return row == null ? 0 : row.space.reservedBytes();
  }

  /// Whether a [ClusterMetadataCommand.ScanSpace] might change anything.
  public boolean isScanDue() {
    return new ClusterSpaceScanner(tables).isDue();
  }

  /// Whether the last [ClusterMetadataCommand.ScanSpace] reached its work limit and must be
  /// continued.
  public boolean isScanUnfinished() {
    return tables.scanUnfinished;
  }

  /// Explains a volume's space usage and the effect of possible changes.
  ///
  /// @throws ClusterException `NOT_FOUND` if the volume does not exist
  public VolumeSpaceBreakdown explain(String uuidOrName) throws ClusterException {
    return new SpaceImpactEstimator(tables).explain(uuidOrName);
  }

  /// Estimates the effect of a change on space usage, assuming that its volumes are drained.
  ///
  /// @throws ClusterException if the change would be rejected
  public VolumeSpaceBreakdown.SpaceEffect preview(ClusterVolumeChange change)
      throws ClusterException {
    return new SpaceImpactEstimator(tables).preview(change);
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
        row.pendingChildren.entrySet().stream()
            .filter(it -> it.getValue().pid == pid)
            .map(Map.Entry::getKey)
            .findAny()
            .orElseGet(() -> Arrays.asList(row.slots).indexOf(extent));
    return new ReplicaLabel(ReplicaLabel.key(row.uuid()), row.branch, slot, row.volume.sizeBytes());
  }

  /// Returns the referenced extents that hold data, except fragments of unfinished stripes. Scans
  /// all extents.
  public List<ExtentMetadata> writtenExtents() {
    return tables.extents.all().stream()
        .filter(row -> row.generation > 0 && row.refCount > 0)
        .filter(row -> Optional.ofNullable(row.stripe()).map(StripeTableEntry::original).isEmpty())
        .map(mapper()::extent)
        .toList();
  }

  /// Returns the id of the backup that holds extents through
  /// [ClusterMetadataCommand.FreezeExtents].
  public Optional<String> dataBackup() {
    return Optional.ofNullable(tables.backups.activeBackup);
  }

  /// Whether the state has never had a datanode or volume, so that a backup may replace it.
  public boolean isEmpty() {
    return new BackupCommandHandler(tables).isStateEmpty();
  }

  /// Whether a [ClusterMetadataCommand.LoadState] is in progress.
  public boolean isLoading() {
    return !tables.backups.loadedParts.isEmpty();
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
  public int orphanExtentCount() {
    return tables.backups.orphans.size();
  }

  /// Returns the report of the last restore; empty unless [#isRestored].
  public Optional<MasterRestoreReport> restoreReport(List<String> staleDatanodes) {
    var backups = tables.backups;
    return Optional.ofNullable(backups.restoredAt)
        .map(at ->
            new MasterRestoreReport(
                at,
                List.of(),
                List.copyOf(backups.admitted),
                List.copyOf(backups.changedVolumes),
                List.copyOf(backups.missingFiles),
                new OrphanExtentHandler(tables).list(),
                staleDatanodes,
                tables.files.suspendedKeys(),
                files().lostSegments(),
                backups.isExpiryPaused));
  }

  private ClusterMetadataRowMapper mapper() {
    return new ClusterMetadataRowMapper(tables);
  }

  private List<ExtentMetadata> extents(ExtentIdSet pids, long afterPid, int limit) {
    return tables.rows(pids, afterPid, limit).stream().map(mapper()::extent).toList();
  }

  private <T> List<T> page(
      String uuid, int first, int limit, BiFunction<ClusterVolumeRow, Integer, T> view) {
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
