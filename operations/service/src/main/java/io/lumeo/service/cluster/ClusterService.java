package io.lumeo.service.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.AddedDisksView;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.cluster.driver.ClusterView;
import io.lumeo.cluster.driver.ExtentView;
import io.lumeo.cluster.driver.GatewayComponentCheck;
import io.lumeo.cluster.driver.NodeView;
import io.lumeo.cluster.driver.RollingUpgrade;
import io.lumeo.cluster.driver.ScrubView;
import io.lumeo.cluster.driver.TierReport;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.SoftwareVersion;
import io.lumeo.cluster.protocol.status.ClusterTime;
import io.lumeo.cluster.protocol.status.PendingRenewal;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.InventoryScope;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Inspects a cluster and changes its nodes. A change returns when the masters have accepted it;
/// [#status] shows the work that follows.
public record ClusterService(SelectedCluster cluster) {
  /// The plan of a rolling upgrade.
  ///
  /// @param commands the restart command for each step
  public record UpgradePlan(
      String version, List<RollingUpgrade.UpgradeStep> steps, List<String> commands) {}

  /// Checks that the default system is a cluster with a gateway of this name, running or not.
  ///
  /// @throws StorageException.NotFound if it has none
  public static void requireGateway(ServiceContext context, String name) throws IOException {
    var nodes =
        context.read(
            "", InventoryScope.POOLS, (system, _) -> ClusterAdmin.of(system).status().nodes());
    if (nodes.stream()
        .noneMatch(node -> node.role() == PeerIdentity.Role.GATEWAY && node.name().equals(name))) {
      throw new StorageException.NotFound(
          "the cluster has no gateway '%s'; run one with this name on that node"
              .formatted(HumanFormat.sanitize(name)));
    }
  }

  /// Returns the cluster's status.
  public ClusterView status() throws StorageException {
    // The volume commands do not accept --credentials, which selects a cluster without a target.
    return cluster
        .administration()
        .status(cluster.target().isPresent() ? cluster.commandOptions() : List.of());
  }

  /// Asks the running gateways for their failed components, and returns one line for each that has
  /// any.
  public static List<String> gatewayFaults(ClusterView status) {
    return GatewayComponentCheck.problems(status.uuid(), status.nodes()).stream()
        .map(fault -> "%s is retrying its %s".formatted(fault.subject(), fault.detail()))
        .toList();
  }

  /// Recomputes space usage.
  public ClusterView scan() throws StorageException {
    return cluster.administration().scan();
  }

  /// Lists the extents of a volume or snapshot.
  public List<ExtentView> extents(String volume) throws StorageException {
    return cluster.administration().extents(cluster.names().volumeOrSnapshot(volume).uuid());
  }

  /// Begins or ends the maintenance or decommission of a datanode.
  public NodeView setMode(String node, NodeMode mode) throws IOException {
    var verb =
        switch (mode) {
          case MAINTENANCE -> "node.maintenance";
          case DECOMMISSIONING -> "node.decommission";
          case IN_SERVICE -> "node.resume";
        };
    return cluster.change(
        verb,
        "nodes/" + node,
        "set %s to %s".formatted(node, JsonRecordMapper.enumName(mode)),
        () -> cluster.administration().setMode(node, mode));
  }

  /// Starts or stops a rebalance.
  public void rebalance(boolean running) throws IOException {
    cluster.change(
        "cluster.change",
        "cluster",
        running ? "start a rebalance" : "stop the rebalance",
        () -> cluster.administration().rebalance(running));
  }

  /// Limits the rate of repair.
  ///
  /// @param bytesPerSecond for each datanode; 0 for no limit
  public ClusterView limitRepair(long bytesPerSecond) throws IOException {
    return cluster.change(
        "cluster.change",
        "cluster",
        describeLimit(bytesPerSecond),
        () -> cluster.administration().limitRepair(bytesPerSecond));
  }

  public static String describeLimit(long bytesPerSecond) {
    return bytesPerSecond == 0
        ? "the repair rate is unlimited"
        : "the repair rate is limited to %s/s per datanode"
            .formatted(HumanFormat.bytes(bytesPerSecond));
  }

  /// Returns each disk's tier, and the content of the performance tiers.
  public TierReport tiers() throws StorageException {
    return cluster.administration().tiers();
  }

  /// Returns a datanode's scrub progress.
  public ScrubView scrubStatus(String node) throws StorageException {
    return cluster.administration().scrub(node, ScrubAction.NONE);
  }

  /// Starts or stops the scrub of a datanode.
  public ScrubView scrub(String node, ScrubAction action) throws IOException {
    return action == ScrubAction.NONE
        ? scrubStatus(node)
        : cluster.change(
            "node.scrub",
            "nodes/" + node,
            "%s the scrub of %s".formatted(JsonRecordMapper.enumName(action), node),
            () -> cluster.administration().scrub(node, action));
  }

  /// Creates a single-use join token.
  public String createJoinToken(PeerIdentity.Role role, Duration validFor) throws IOException {
    return cluster.change(
        "cluster.token",
        "cluster",
        "create a join token for one " + JsonRecordMapper.enumName(role),
        () -> cluster.administration().createToken(role, validFor));
  }

  /// Adds the new disks in a running datanode's configuration file.
  public AddedDisksView addDisks(String node) throws IOException {
    return cluster.change(
        "node.add-disks",
        "nodes/" + node,
        "add disks to " + node,
        () -> cluster.administration().addDisks(node));
  }

  /// Adds a master.
  public NodeView addMaster(String node, String address, String raftAddress) throws IOException {
    return cluster.change(
        "node.create",
        "nodes/" + node,
        "add the master " + node,
        () -> cluster.administration().addMaster(node, address, raftAddress));
  }

  /// Removes a node and revokes its certificate, after confirmation.
  public void remove(String node) throws IOException {
    int extents = Objects.requireNonNullElse(cluster.administration().node(node).extents(), 0);
    cluster
        .context()
        .confirm(
            node
                + " will be removed from the cluster"
                + (extents == 0
                    ? ""
                    : ", and its %s will be lost"
                        .formatted(HumanFormat.count(extents, "replica"))));
    cluster.change(
        "node.delete",
        "nodes/" + node,
        "remove " + node,
        () -> cluster.administration().remove(node));
    cluster.context().refresh(cluster.system().name());
  }

  /// Revokes the certificate of a node or an administrator, after confirmation.
  public void revoke(PeerIdentity peer) throws IOException {
    var certificate =
        "the certificate of %s %s".formatted(JsonRecordMapper.enumName(peer.role()), peer.id());
    cluster.context().confirm(certificate + " will be revoked");
    cluster.change(
        "cluster.revoke",
        "cluster",
        "revoke " + certificate,
        () -> {
          cluster.administration().revoke(peer);
          return peer;
        });
  }

  /// Lists the nodes whose certificates have expired and that await approval.
  public List<PendingRenewal> pendingRenewals() throws StorageException {
    return cluster.administration().pendingRenewals();
  }

  /// Approves new certificates after confirmation, and returns the approved requests.
  ///
  /// @param ids the requests to approve; empty for all that are not contested
  public List<PendingRenewal> approveRenewals(List<String> ids) throws IOException {
    var pending = pendingRenewals();
    for (var id : ids) {
      if (pending.stream().noneMatch(it -> it.id().equals(id))) {
        throw new StorageException.NotFound(
            "request '%s' is not pending; copy its ID from the node's log"
                .formatted(HumanFormat.sanitize(id)));
      }
    }
    var contested = pending.stream().filter(PendingRenewal::contested).toList();
    if (ids.isEmpty() && !contested.isEmpty()) {
      cluster
          .context()
          .warn(
              "skipping %s: several processes claim to be the same node; approve the request ID in the real node's log"
                  .formatted(describe(contested)));
    }
    var chosen =
        pending.stream()
            .filter(it -> ids.isEmpty() ? !it.contested() : ids.contains(it.id()))
            .toList();
    if (chosen.isEmpty()) {
      return chosen;
    }
    cluster.context().confirm("new certificates will be issued to " + describe(chosen));
    return cluster.change(
        "cluster.change",
        "cluster",
        "approve new certificates for " + describe(chosen),
        () -> cluster.administration().approve(chosen));
  }

  /// Names the node and the origin of each request.
  public static String describe(List<PendingRenewal> renewals) {
    return renewals.stream()
        .map(it ->
            "%s %s at %s".formatted(JsonRecordMapper.enumName(it.role()), it.node(), it.address()))
        .collect(Collectors.joining(", "));
  }

  /// Trusts the leader's clock after a jump, after confirmation.
  public ClusterTime acceptClock() throws IOException {
    var time = cluster.administration().time();
    if (time.isTrusted()) {
      return time;
    }
    var wall = time.wall().truncatedTo(ChronoUnit.SECONDS);
    cluster
        .context()
        .confirm(
            "the leader's time %s will be trusted, and all files and versions that have expired by then will be deleted"
                .formatted(wall));
    return cluster.change(
        "cluster.change",
        "cluster",
        "accept the time " + wall,
        () -> cluster.administration().acceptClock(wall));
  }

  /// Restarts the nodes one at a time, while the cluster stays healthy.
  ///
  /// @param all whether to include nodes that already run this version
  /// @throws StorageException if the cluster is unhealthy or a restart fails
  public UpgradePlan upgrade(NodeRestartCommand restart, boolean all, Consumer<String> progress)
      throws IOException {
    var stop = cluster.context().requester().stop();
    var upgrade =
        cluster
            .administration()
            .upgrade(
                new RollingUpgrade.Settings(
                    restart, restart.deadline(), progress, stop::isRequested));
    var plan = upgrade.plan(all);
    var lines = new ArrayList<String>();
    for (var step : plan) {
      lines.add(
          "%s # runs %s"
              .formatted(HostCommand.of(restart.argumentsFor(step)), step.currentVersion()));
    }
    var result = new UpgradePlan(SoftwareVersion.CURRENT.toString(), plan, lines);
    if (!plan.isEmpty() && !cluster.context().dryRun()) {
      stop.arm();
      cluster.change(
          "cluster.change",
          "cluster",
          "upgrade to " + result.version(),
          () -> {
            upgrade.run(plan);
            return result;
          });
    }
    return result;
  }
}
