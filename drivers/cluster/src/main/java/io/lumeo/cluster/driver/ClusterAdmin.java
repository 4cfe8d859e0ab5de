package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.ClusterBackupKind;
import io.lumeo.cluster.backup.ClusterBackupLocation;
import io.lumeo.cluster.backup.ClusterBackupSummary;
import io.lumeo.cluster.files.ClusterFileRecovery;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.JoinToken;
import io.lumeo.cluster.network.NodeRestClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterTopology;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.ClusterTime;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.cluster.protocol.status.NbdTlsListener;
import io.lumeo.cluster.protocol.status.PendingRenewal;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.PlanBuilder;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Administrative operations on a cluster, available as an [extension][StorageSystem#extension] of
/// its storage system. A change returns once the masters have committed it; [#status] shows the
/// resulting background work.
///
/// All methods throw [StorageException.Unavailable] if there is no leader, except [#status] and
/// [#node], which need only one master. Thread-safe.
public final class ClusterAdmin {
  private static final Duration ADD_DISKS_TIMEOUT = Duration.ofMinutes(2);

  private final MasterConnection masters;

  ClusterAdmin(MasterConnection masters) {
    this.masters = masters;
  }

  /// Returns the admin interface of a system.
  ///
  /// @throws StorageException.Unsupported if it is not a cluster
  public static ClusterAdmin of(StorageSystem system) throws StorageException {
    return system
        .extension(ClusterAdmin.class)
        .orElseThrow(
            () -> new StorageException.Unsupported("%s is not a cluster".formatted(system.name())));
  }

  /// Returns the cluster status.
  ///
  /// @throws StorageException.Unavailable if no master responds
  public ClusterView status() throws StorageException {
    return status(List.of());
  }

  /// Like [#status()], with options that make the commands of remedies select this cluster.
  ///
  /// @throws StorageException.Unavailable if no master responds
  public ClusterView status(List<String> commandOptions) throws StorageException {
    var status = masters.status();
    var problems =
        status.problems().stream()
            .map(it ->
                it.withRemedies(
                    it.remedies().stream()
                        .map(remedy ->
                            remedy.arguments().isEmpty()
                                ? remedy
                                : remedy.withOptions(commandOptions))
                        .toList()))
            .toList();
    return ClusterView.of(status.withProblems(problems));
  }

  /// Returns each disk's tier, and the content of the performance tiers.
  ///
  /// @throws StorageException.Unavailable if there is no leader
  public TierReport tiers() throws StorageException {
    return TierReport.of(masters.status(), masters.volumes(false).volumes());
  }

  /// The TCP ports on which the running gateways serve NBD.
  ///
  /// @throws StorageException.Unavailable if no master responds
  public List<NbdTlsListener> nbdListeners() throws StorageException {
    return masters.status().gateways().stream()
        .filter(ClusterStatus.GatewayInfo::up)
        .flatMap(gateway -> Stream.ofNullable(gateway.tls()))
        .toList();
  }

  /// The UUID in the names of the cluster's certificate authorities.
  public String authorityUuid() throws StorageException {
    return masters.withClient("read the credentials", client -> client.credentials().clusterUuid());
  }

  /// Returns a new certificate for an NBD client and the CA's, in PEM format.
  public String issue(String publicKey, String client, Duration validFor) throws StorageException {
    var request = new JoinRequest.IssueNbdClientCertificate(publicKey, client, validFor);
    return masters
        .withClient("issue a client certificate", admin -> admin.call(request))
        .certificate();
  }

  /// Returns the status of one node.
  ///
  /// @throws StorageException.NotFound if there is none of that name
  public NodeView node(String name) throws StorageException {
    return status().node(name);
  }

  /// Returns the extent table of the volume or snapshot with this UUID.
  ///
  /// @throws StorageException.NotFound if it does not exist
  public List<ExtentView> extents(String volume) throws StorageException {
    return masters.extents(volume).stream().map(ExtentView::of).toList();
  }

  /// Returns up to 10,000 extents of a volume that have no available replica.
  ///
  /// @throws StorageException.Unavailable if there is no leader
  public List<ExtentView> unreadable(String volume) throws StorageException {
    return masters
        .call("list the unreadable extents", new ClusterAdminRequest.ListUnreadableExtents(volume))
        .extents()
        .stream()
        .map(ExtentView::of)
        .toList();
  }

  /// Makes a volume usable without the given [#unreadable] extents, and returns them. The caller
  /// must ensure that their datanodes, if down, are really stopped.
  ///
  /// @param discard whether they read as zeroes from now on; otherwise reads fail until a replica
  ///   returns
  /// @throws StorageException.Refused if the volume is in use, or one of the extents has a replica
  ///   again
  public List<ExtentView> salvage(String volume, List<ExtentView> extents, boolean discard)
      throws StorageException {
    for (var pids :
        extents.stream()
            .map(ExtentView::pid)
            .gather(Gatherers.windowFixed(ClusterAdminRequest.Salvage.MAX_PIDS))
            .toList()) {
      masters.call("salvage the volume", new ClusterAdminRequest.Salvage(volume, pids, discard));
    }
    return extents;
  }

  /// Creates a single-use join token for this role.
  ///
  /// @throws StorageException.InvalidArgument if `validFor` is not positive
  public String createToken(PeerIdentity.Role role, Duration validFor) throws StorageException {
    if (!validFor.isPositive()) {
      throw new StorageException.InvalidArgument("the token lifetime must be positive, such as 1h");
    }
    return masters.withClient(
        "create a token",
        client -> {
          var token = JoinToken.create(client.credentials());
          client.call(new ClusterAdminRequest.AddToken(token.secretHash(), role, validFor));
          return token.toString();
        });
  }

  /// Starts or ends maintenance or decommissioning, and returns the updated datanode.
  ///
  /// @throws StorageException.NotFound if the node does not exist
  /// @throws StorageException.InvalidArgument if it is not a datanode
  public NodeView setMode(String node, NodeMode mode) throws StorageException {
    requireDatanode(node);
    masters.call("change the mode of " + node, new ClusterAdminRequest.SetMode(node, mode));
    return node(node);
  }

  /// Removes a node, revokes its certificate, and returns its last state.
  ///
  /// @throws StorageException.Refused if data or the quorum would be lost
  public NodeView remove(String node) throws StorageException {
    var action = "remove the node " + node;
    var known = node(node);
    if (known.role() == PeerIdentity.Role.MASTER) {
      masters.call(action, new ClusterAdminRequest.RemoveMaster(node));
    } else {
      masters.call(action, new ClusterAdminRequest.RemoveNode(node));
    }
    masters.call(
        "revoke the certificate of the removed node " + node,
        new ClusterAdminRequest.Revoke(new PeerIdentity(known.role(), node)));
    return known;
  }

  /// Revokes all certificates issued to `peer` so far, effective within seconds. The name can
  /// rejoin with a new token.
  ///
  /// @throws StorageException.NotFound if the node or administrator does not exist
  /// @throws StorageException.Refused for the caller itself, and for a master that is still a
  ///   member
  public void revoke(PeerIdentity peer) throws StorageException {
    var action = "revoke the certificate of " + peer.id();
    var known = new LinkedHashSet<>(List.of(PeerIdentity.FIRST_ADMIN));
    status().nodes().forEach(node -> known.add(new PeerIdentity(node.role(), node.name())));
    masters
        .call(action, new ClusterAdminRequest.ListEnrolledPeers(-1))
        .enrolled()
        .forEach(each -> known.add(each.peer()));
    if (!known.contains(peer)) {
      var names =
          known.stream().filter(it -> it.role() == peer.role()).map(PeerIdentity::id).toList();
      throw new StorageException.NotFound(
          "%s does not exist in that role; known names: [%s]"
              .formatted(peer.id(), String.join(", ", names)));
    }
    masters.call(action, new ClusterAdminRequest.Revoke(peer));
  }

  /// Lists the nodes whose certificates have expired and that await approval.
  public List<PendingRenewal> pendingRenewals() throws StorageException {
    return masters
        .call("list the pending renewals", new ClusterAdminRequest.ListPendingRenewals())
        .renewals();
  }

  /// Approves and returns the given renewals. The nodes fetch their certificates within seconds.
  public List<PendingRenewal> approve(List<PendingRenewal> renewals) throws StorageException {
    masters.call(
        "approve the renewals",
        new ClusterAdminRequest.ApproveRenewals(
            renewals.stream().map(PendingRenewal::id).toList()));
    return renewals;
  }

  /// Returns the leader's time.
  public ClusterTime time() throws StorageException {
    return masters.call("read the leader's clock", new ClusterAdminRequest.GetTime());
  }

  /// Trusts the leader's clock, which must show about `wall`, and returns its time.
  public ClusterTime acceptClock(Instant wall) throws StorageException {
    masters.call("accept the leader's clock", new ClusterAdminRequest.AcceptClock(wall));
    return time();
  }

  /// Adds a running master to the Raft group.
  ///
  /// @param address its request address, `host:port`
  /// @param raftAddress its Raft address
  public NodeView addMaster(String node, String address, String raftAddress)
      throws StorageException {
    masters.call(
        "add the master " + node,
        new ClusterAdminRequest.AddMaster(
            new ReplicatedLog.RaftMember(node, address, raftAddress)));
    return node(node);
  }

  /// Starts or stops moving replicas until the datanodes are evenly full.
  ///
  /// @throws StorageException.Unavailable if there is no leader
  public ClusterView rebalance(boolean running) throws StorageException {
    masters.call("start or stop the rebalance", new ClusterAdminRequest.Rebalance(running));
    return status();
  }

  /// Limits the repair bandwidth per target datanode.
  ///
  /// @param bytesPerSecond 0 for no limit
  /// @throws StorageException.InvalidArgument if it is negative
  public ClusterView limitRepair(long bytesPerSecond) throws StorageException {
    if (bytesPerSecond < 0) {
      throw new StorageException.InvalidArgument(
          "the repair rate limit must not be negative; use 0 for no limit");
    }
    masters.call("limit the repair rate", new ClusterAdminRequest.LimitRepair(bytesPerSecond));
    return status();
  }

  /// Runs a space accounting scan and waits for it.
  ///
  /// @throws StorageException.Unavailable if there is no leader
  public ClusterView scan() throws StorageException {
    masters.call("scan the cluster's space usage", new ClusterAdminRequest.ScanSpace());
    return status();
  }

  /// Starts, stops or queries a datanode's scrub, and returns its progress.
  ///
  /// @throws StorageException.NotFound if the node does not exist
  /// @throws StorageException.InvalidArgument if it is not a datanode
  public ScrubView scrub(String node, ScrubAction action) throws StorageException {
    requireDatanode(node);
    var scrub =
        masters.call(
            "send the scrub request to %s".formatted(node),
            new ClusterAdminRequest.ScrubNode(node, action));
    return new ScrubView(
        node, scrub.running(), scrub.checkedBytes(), scrub.damagedBlocks(), scrub.lastFinished());
  }

  /// Adds the new disks in a running datanode's configuration file. If one fails to open, the
  /// earlier ones stay in use and the error lists them.
  ///
  /// @throws StorageException.InvalidArgument if the file or a directory is invalid; no disk is
  ///   added
  public AddedDisksView addDisks(String node) throws StorageException {
    var address = requireDatanode(node).address();
    var response =
        masters.withClient(
            "add disks to " + node,
            client ->
                new NodeRestClient(
                        client.credentials(),
                        PeerIdentity.Role.DATANODE,
                        address,
                        ADD_DISKS_TIMEOUT)
                    .post("/api/v1/disks"));
    return new AddedDisksView(
        node,
        names(response.get("added")),
        names(response.get("grown")),
        names(response.get("changed")));
  }

  /// Prepares a rolling upgrade to this program's version.
  public RollingUpgrade upgrade(RollingUpgrade.Settings settings) {
    return new RollingUpgrade(masters, settings);
  }

  /// Describes why the cluster has too few machines or zones for this erasure code; empty if it has
  /// enough.
  ///
  /// @throws StorageException.Unavailable if no master responds
  public Optional<String> shortage(RedundancyPolicy.ErasureCoding code) throws StorageException {
    return ClusterTopology.of(masters.status().datanodes()).placementWarning(code);
  }

  /// A task that uses the cluster's files.
  @FunctionalInterface
  public interface FileTask<T> {
    /// Runs the task.
    T run(ClusterFileStore files) throws IOException;
  }

  /// Runs a file task that connects directly to the datanodes.
  ///
  /// @param action the action, for error messages: `upload a.txt`
  /// @throws IOException only for failures outside the cluster
  public <T> T withFiles(String action, FileTask<T> work) throws IOException {
    try (var files = masters.withClient(action, ClusterFileStore::open)) {
      return work.run(files);
    } catch (ClusterException e) {
      throw ClusterErrorMapper.of(action, e);
    }
  }

  /// Lists a page of files without contacting datanodes.
  ///
  /// @param stale whether any master may respond; the page then indicates if it may be outdated
  /// @throws StorageException.Unavailable if no suitable master responds
  public FileListingPage listFiles(FileListingQuery query, boolean stale) throws StorageException {
    return masters.withClient(
        "list the files", client -> client.call(new ClusterFileRequest.ListFiles(query, stale)));
  }

  /// Converts a file operation failure to the storage model.
  public static StorageException failure(String action, IOException cause) {
    return ClusterErrorMapper.of(action, cause);
  }

  /// Creates a backup; see [ClusterBackupLocation#create].
  public ClusterBackupSummary backUp(
      ClusterBackupLocation location, ClusterBackupKind kind, ProgressMonitor progress)
      throws StorageException {
    return masters.withClient("take a backup", client -> location.create(kind, client, progress));
  }

  /// Queries or advances a restore; see [ClusterAdminRequest.Restore].
  ///
  /// @throws StorageException.Unavailable if there is no leader
  public MasterRestoreReport restore(List<String> without) throws StorageException {
    return masters.call("get the restore status", new ClusterAdminRequest.Restore(without));
  }

  /// Adopts orphan extents as a new volume and returns its UUID; see [ClusterAdminRequest.Adopt].
  ///
  /// @throws StorageException if the name is invalid or the masters reject the request
  public String adopt(String orphanId, String name, @Nullable String over) throws StorageException {
    PlanBuilder.checkPortableName(name);
    var uuid = UUID.randomUUID().toString();
    masters.call(
        "adopt the orphan extents", new ClusterAdminRequest.Adopt(orphanId, uuid, name, over));
    return uuid;
  }

  /// Recovers files; see [ClusterFileRecovery#run].
  public ClusterFileRecovery.Result recoverFiles(
      ClusterFileRecovery.Options options, ProgressMonitor progress) throws StorageException {
    return masters.withClient(
        "recover the files", client -> ClusterFileRecovery.run(client, options, progress));
  }

  /// Discards orphan extents and returns the updated report; see [ClusterAdminRequest.Discard].
  public MasterRestoreReport discard(String orphanId) throws StorageException {
    masters.call("discard the orphan extents", new ClusterAdminRequest.Discard(orphanId));
    return restore(List.of());
  }

  /// Ends the pause of expiry after a restore, and returns the updated report.
  public MasterRestoreReport resumeExpiry() throws StorageException {
    masters.call("resume expiry", new ClusterAdminRequest.ResumeExpiry());
    return restore(List.of());
  }

  private static List<String> names(@Nullable Object json) {
    return json instanceof List<?> names ? names.stream().map(String::valueOf).toList() : List.of();
  }

  private NodeView requireDatanode(String node) throws StorageException {
    var known = node(node);
    if (known.role() != PeerIdentity.Role.DATANODE) {
      throw new StorageException.InvalidArgument("%s is not a datanode".formatted(node));
    }
    return known;
  }
}
