package io.lumeo.cluster.driver;

import io.lumeo.cluster.backup.BackupKind;
import io.lumeo.cluster.backup.BackupPlace;
import io.lumeo.cluster.backup.BackupSummary;
import io.lumeo.cluster.files.ClusterFiles;
import io.lumeo.cluster.files.FileRecovery;
import io.lumeo.cluster.network.ApiCall;
import io.lumeo.cluster.network.JoinToken;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.Machines;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.files.FilePage;
import io.lumeo.cluster.protocol.files.FileQuery;
import io.lumeo.cluster.protocol.files.Redundancy;
import io.lumeo.cluster.protocol.status.RestoreReport;
import io.lumeo.common.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.PlanBuilder;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/// What operators do to the nodes of a cluster: the [extension][StorageSystem#extension] of its
/// system. A change returns when the masters have decided it; [#status] shows the work that
/// follows.
///
/// All methods throw [StorageFailure.Unreachable] if no master leads, except [#status] and [#node],
/// which need any one master. Safe for use by several threads.
public final class ClusterAdministration {
  private static final Duration DISK_PATIENCE = Duration.ofMinutes(2);

  private final Masters masters;

  ClusterAdministration(Masters masters) {
    this.masters = masters;
  }

  /// That of a system.
  ///
  /// @throws StorageFailure.Unsupported if it has no nodes
  public static ClusterAdministration of(StorageSystem system) throws StorageFailure {
    return system
        .extension(ClusterAdministration.class)
        .orElseThrow(() ->
            new StorageFailure.Unsupported(
                "%s is no cluster, and has no nodes".formatted(system.name())));
  }

  public ClusterView status() throws StorageFailure {
    return ClusterView.of(masters.status());
  }

  /// One node.
  ///
  /// @throws StorageFailure.NotFound if there is none of that name
  public NodeView node(String name) throws StorageFailure {
    return status().node(name);
  }

  /// The table of the volume or snapshot of that uuid.
  public List<ExtentView> extents(String volume) throws StorageFailure {
    return masters.extents(volume).stream().map(ExtentView::of).toList();
  }

  /// The first 10,000 of its extents that cannot be read, because no replica is to be had.
  public List<ExtentView> unreadable(String volume) throws StorageFailure {
    return masters
        .call("list the extents that cannot be read", new AdminRequest.ListUnreadable(volume))
        .extents()
        .stream()
        .map(ExtentView::of)
        .toList();
  }

  /// Lets a volume go on without extents that [#unreadable] has given, and returns those. The
  /// caller vouches that their datanodes, if they are down, are stopped.
  ///
  /// @param discard whether they read as zeroes from now on; if not, they fail until a replica is
  ///   back
  /// @throws StorageFailure.Refused if the volume is in use, or one of them has a replica again
  public List<ExtentView> salvage(String volume, List<ExtentView> extents, boolean discard)
      throws StorageFailure {
    for (var pids :
        extents.stream()
            .map(ExtentView::pid)
            .gather(Gatherers.windowFixed(AdminRequest.Salvage.MOST_PIDS))
            .toList()) {
      masters.call("salvage the volume", new AdminRequest.Salvage(volume, pids, discard));
    }
    return extents;
  }

  /// Makes a secret with which one node of this role can join, once.
  public String newToken(Peer.Role role, Duration validFor) throws StorageFailure {
    if (!validFor.isPositive()) {
      throw new StorageFailure.InvalidArgument(
          "a token must be valid for some time; give one such as 1h");
    }
    return masters.with(
        "make a token",
        client -> {
          var token = JoinToken.create(client.credentials());
          client.call(new AdminRequest.AddToken(token.secretHash(), role, validFor));
          return token.toString();
        });
  }

  /// Begins or ends the maintenance or decommission of a datanode, and returns it as it is then.
  public NodeView setMode(String node, NodeMode mode) throws StorageFailure {
    requireDatanode(node);
    masters.call("change the mode of " + node, new AdminRequest.SetMode(node, mode));
    return node(node);
  }

  /// Removes a node of any role, revokes its certificate, and returns it as it was.
  ///
  /// @throws StorageFailure.Refused if data would be lost, or the masters their majority
  public NodeView remove(String node) throws StorageFailure {
    var what = "remove the node " + node;
    var known = node(node);
    if (known.role() == Peer.Role.MASTER) {
      masters.call(what, new AdminRequest.RemoveMaster(node));
    } else {
      masters.call(what, new AdminRequest.RemoveNode(node));
    }
    masters.call(
        "revoke the certificate of the removed node " + node,
        new AdminRequest.Revoke(new Peer(known.role(), node)));
    return known;
  }

  /// Has all nodes refuse the certificates that `peer` has got so far, within seconds. The name can
  /// join again with a new token.
  ///
  /// @throws StorageFailure.NotFound if the cluster knows no such node or administrator
  /// @throws StorageFailure.Refused for the caller itself, and for a master that is a member
  public void revoke(Peer peer) throws StorageFailure {
    var what = "revoke the certificate of " + peer.id();
    var known = new LinkedHashSet<>(List.of(Peer.FIRST_ADMIN));
    status().nodes().forEach(node -> known.add(new Peer(node.role(), node.name())));
    masters
        .call(what, new AdminRequest.ListEnrolled(-1))
        .enrolled()
        .forEach(each -> known.add(each.peer()));
    if (!known.contains(peer)) {
      var names = known.stream().filter(it -> it.role() == peer.role()).map(Peer::id).toList();
      throw new StorageFailure.NotFound(
          "nobody of that role is called %s; the cluster knows [%s]"
              .formatted(peer.id(), String.join(", ", names)));
    }
    masters.call(what, new AdminRequest.Revoke(peer));
  }

  /// Makes a master that runs a member of the group.
  ///
  /// @param address where it takes requests: `host:port`
  /// @param raftAddress where it talks to other masters
  public NodeView addMaster(String node, String address, String raftAddress) throws StorageFailure {
    masters.call(
        "add the master " + node,
        new AdminRequest.AddMaster(new ReplicatedLog.Member(node, address, raftAddress)));
    return node(node);
  }

  /// Starts or stops moving replicas until the datanodes are evenly full.
  public ClusterView rebalance(boolean running) throws StorageFailure {
    masters.call("start or stop the rebalance", new AdminRequest.Rebalance(running));
    return status();
  }

  /// Limits what repair copies to one datanode.
  ///
  /// @param bytesPerSecond 0 for no limit
  public ClusterView limitRepair(long bytesPerSecond) throws StorageFailure {
    if (bytesPerSecond < 0) {
      throw new StorageFailure.InvalidArgument("a limit cannot be negative; give 0 for none");
    }
    masters.call("limit repair", new AdminRequest.LimitRepair(bytesPerSecond));
    return status();
  }

  /// Counts space now, and returns when that is done.
  public ClusterView scan() throws StorageFailure {
    masters.call("count the space of the cluster", new AdminRequest.Scan());
    return status();
  }

  /// Starts or stops a datanode's scrub, or neither, and tells how far it is.
  public ScrubView scrub(String node, ScrubAction action) throws StorageFailure {
    requireDatanode(node);
    var scrub =
        masters.call(
            "ask %s about its scrub".formatted(node), new AdminRequest.ScrubNode(node, action));
    return new ScrubView(
        node, scrub.running(), scrub.checkedBytes(), scrub.damagedBlocks(), scrub.lastFinished());
  }

  /// Has a datanode that runs use the disks that are new in its configuration file. If one fails to
  /// open, those before it stay in use, and the failure names them.
  ///
  /// @throws StorageFailure.InvalidArgument if the file or a directory is wrong; none is added then
  public AddedDisksView addDisks(String node) throws StorageFailure {
    var address = requireDatanode(node).address();
    var answer =
        masters.with(
            "add disks to " + node,
            client ->
                new ApiCall(client.credentials(), Peer.Role.DATANODE, address, DISK_PATIENCE)
                    .post("/api/v1/disks"));
    return new AddedDisksView(
        node, names(answer.get("added")), names(answer.get("grown")), names(answer.get("changed")));
  }

  /// An upgrade to the version of this program, which has not begun.
  public RollingUpgrade upgrade(RollingUpgrade.Settings settings) {
    return new RollingUpgrade(masters, settings);
  }

  /// What the machines and zones of the cluster lack for this code; empty if nothing.
  public Optional<String> shortage(Redundancy.Coding code) throws StorageFailure {
    return Machines.of(masters.status().datanodes()).shortage(code);
  }

  /// Work with the files of a cluster.
  @FunctionalInterface
  public interface FileWork<T> {
    T with(ClusterFiles files) throws IOException, StorageFailure;
  }

  /// Does work with the files, talking to the datanodes directly.
  ///
  /// @param what is done, for the message of a failure: `upload a.txt`
  /// @throws IOException only what the work met outside the cluster
  public <T> T withFiles(String what, FileWork<T> work) throws StorageFailure, IOException {
    try (var files = masters.with(what, ClusterFiles::open)) {
      return work.with(files);
    } catch (ClusterException e) {
      throw ClusterFailures.of(what, e);
    }
  }

  /// A page of files. It needs no datanode.
  ///
  /// @param stale whether any master may answer; the page then says if it may be old
  public FilePage listFiles(FileQuery query, boolean stale) throws StorageFailure {
    return masters.with(
        "list the files", client -> client.call(new FileRequest.ListFiles(query, stale)));
  }

  /// A failure of the files in the terms of the storage model.
  public static StorageFailure failure(String what, IOException cause) {
    return ClusterFailures.of(what, cause);
  }

  /// See [BackupPlace#take].
  public BackupSummary backUp(BackupPlace place, BackupKind kind, Progress progress)
      throws StorageFailure {
    return masters.with("take a backup", client -> place.take(kind, client, progress));
  }

  /// See [AdminRequest.Restore].
  public RestoreReport restore(List<String> without) throws StorageFailure {
    return masters.call("ask about the restore", new AdminRequest.Restore(without));
  }

  /// See [AdminRequest.Adopt]; returns the uuid of the new volume.
  public String adopt(String found, String name, @Nullable String over) throws StorageFailure {
    PlanBuilder.checkPortableName(name);
    var uuid = UUID.randomUUID().toString();
    masters.call("adopt what was found", new AdminRequest.Adopt(found, uuid, name, over));
    return uuid;
  }

  /// See [FileRecovery#run].
  public FileRecovery.Result recoverFiles(FileRecovery.Order order, Progress progress)
      throws StorageFailure {
    return masters.with("recover the files", client -> FileRecovery.run(client, order, progress));
  }

  /// See [AdminRequest.Discard]; returns what is left.
  public RestoreReport discard(String found) throws StorageFailure {
    masters.call("discard what was found", new AdminRequest.Discard(found));
    return restore(List.of());
  }

  private static List<String> names(@Nullable Object json) {
    return json instanceof List<?> names ? names.stream().map(String::valueOf).toList() : List.of();
  }

  private NodeView requireDatanode(String node) throws StorageFailure {
    var known = node(node);
    if (known.role() != Peer.Role.DATANODE) {
      throw new StorageFailure.InvalidArgument(
          "%s is no datanode; name one that is".formatted(node));
    }
    return known;
  }
}
