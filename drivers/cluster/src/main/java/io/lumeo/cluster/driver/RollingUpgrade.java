package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.RpcHandshake;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity.Role;
import io.lumeo.cluster.protocol.SoftwareVersion;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.problem.RemedyAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Upgrades a running cluster to this program's version by restarting one node at a time:
/// datanodes, followers, the leader, which transfers leadership as it stops, and finally the
/// gateways, which need current masters to record holders.
///
/// A node is restarted only while the whole cluster is healthy. The upgrade is stateless: a rerun
/// continues with the nodes that still run another version. Not thread-safe.
public final class RollingUpgrade {
  private static final List<Role> ORDER = List.of(Role.DATANODE, Role.MASTER, Role.GATEWAY);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);

  /// A node to restart.
  ///
  /// @param address `host:port`
  /// @param currentVersion its version now
  public record UpgradeStep(String node, Role role, String address, String currentVersion) {}

  /// Stops a node cleanly and starts it with the new program. It need not wait until that runs.
  @FunctionalInterface
  public interface NodeRestarter {
    /// Restarts the node.
    void restart(UpgradeStep step) throws StorageException;
  }

  /// The settings of an upgrade.
  ///
  /// @param timeout the timeout for each wait, such as for a node to return
  /// @param progress receives a line for each step and wait reason
  /// @param cancelled cancels the upgrade at its next wait
  public record Settings(
      NodeRestarter restart,
      Duration timeout,
      Consumer<String> progress,
      BooleanSupplier cancelled) {}

  /// Returns the reason to keep waiting, if any.
  @FunctionalInterface
  private interface BlockerCheck {
    Optional<String> find() throws StorageException;
  }

  private final MasterConnection masters;
  private final Settings settings;

  RollingUpgrade(MasterConnection masters, Settings settings) {
    this.masters = masters;
    this.settings = settings;
  }

  /// Returns the nodes that run another version, in restart order. Read-only.
  ///
  /// @param all whether to include nodes that already run this version
  /// @throws StorageException.Refused if a node is down, its version is newer or too old, or a
  ///   restart would make data unavailable
  public List<UpgradeStep> plan(boolean all) throws StorageException {
    var status = masters.status();
    var steps = new ArrayList<UpgradeStep>();
    requireNone(availabilityBlocker(status));
    for (var node : NodeView.all(status)) {
      var software = handshake(node.name(), node.address()).software();
      requireNone(versionBlocker(node.name(), software));
      if (all || !software.equals(SoftwareVersion.CURRENT)) {
        // A running repair may still add a replica; the node's restart waits for it.
        if (repairBlocker(status).isEmpty()) {
          requireNone(soleReplicaBlocker(node));
        }
        steps.add(new UpgradeStep(node.name(), node.role(), node.address(), software.toString()));
      }
    }
    steps.sort(order(status));
    return steps;
  }

  /// Restarts the nodes of a plan. Datanodes always leave maintenance afterwards, so that the
  /// cluster can repair the data of one that does not return.
  ///
  /// @throws StorageException.PartiallyApplied with the cause and the remaining nodes
  public void run(List<UpgradeStep> plan) throws StorageException {
    var remaining = new ArrayList<>(plan);
    try {
      while (!remaining.isEmpty()) {
        awaitHealthy(plan);
        remaining.sort(order(masters.status())); // another master may lead by now
        var step = remaining.getFirst();
        int number = plan.size() - remaining.size() + 1;
        settings
            .progress()
            .accept("%d/%d restarting %s".formatted(number, plan.size(), step.node()));
        switch (step.role()) {
          case DATANODE -> upgradeDatanode(step);
          case GATEWAY -> upgradeGateway(step);
          case MASTER -> upgradeMaster(step);
          case ADMIN, ANONYMOUS -> throw new IllegalArgumentException(step + " is not a node");
        }
        remaining.removeFirst();
      }
      awaitHealthy(plan);
    } catch (StorageException cause) {
      var names = remaining.stream().map(UpgradeStep::node).toList();
      throw new StorageException.PartiallyApplied(
          "the upgrade stopped: %s; run it again to resume; nodes left: %s"
              .formatted(cause.getMessage(), names.isEmpty() ? "0" : String.join(", ", names)),
          cause);
    }
  }

  private void upgradeDatanode(UpgradeStep step) throws StorageException {
    var node = step.node();
    long before = incarnation(node);
    try (var _ = new MaintenanceGuard(node)) {
      setMode(node, NodeMode.MAINTENANCE);
      await(() -> soleReplicaBlocker(ClusterView.of(masters.status()).node(node)));
      restart(step);
      await(() -> unless(incarnation(node) != before, "waiting for a heartbeat from %s", node));
    }
  }

  /// The leader counts the old process as up for a while, so the new one must outlast that.
  private void upgradeGateway(UpgradeStep step) throws StorageException {
    restart(step);
    long end = System.nanoTime() + masters.status().timings().down().toNanos();
    await(() -> unless(System.nanoTime() - end > 0, "checking that %s stays up", step.node()));
  }

  private void upgradeMaster(UpgradeStep step) throws StorageException {
    long committed = masters.status().masters().appliedIndex();
    restart(step);
    await(() -> {
      var own =
          masters
              .withClient(
                  "contact " + step.node(),
                  client ->
                      client.call(
                          step.address(), new ClusterAdminRequest.GetStatus(true), REQUEST_TIMEOUT))
              .masters();
      return unless(
          own.leader() != null && own.appliedIndex() >= committed,
          "%s has not caught up with the masters' log yet",
          step.node());
    });
  }

  private void restart(UpgradeStep step) throws StorageException {
    var node = step.node();
    var before = handshake(node, step.address());
    settings.restart().restart(step);
    await(() -> {
      var now = handshake(node, step.address());
      if (!now.equals(before) && !now.software().equals(SoftwareVersion.CURRENT)) {
        throw new StorageException.Refused(
            "%s restarted with the wrong version, %s; install %s on its machine"
                .formatted(node, now.software(), SoftwareVersion.CURRENT));
      }
      return unless(!now.equals(before), "%s has not restarted yet", node);
    });
  }

  private void awaitHealthy(List<UpgradeStep> plan) throws StorageException {
    await(() -> {
      var status = masters.status();
      return availabilityBlocker(status)
          .or(() -> unlistedNodeBlocker(status, plan))
          .or(() -> repairBlocker(status));
    });
  }

  private void await(BlockerCheck blocker) throws StorageException {
    var window = new RetryWindow(settings.timeout(), POLL_INTERVAL);
    var lastReason = "";
    while (true) {
      if (settings.cancelled().getAsBoolean()) {
        throw new StorageException.Cancelled("it was cancelled");
      }
      var found = poll(blocker);
      if (found.isEmpty()) {
        return;
      }
      if (!found.get().equals(lastReason)) {
        lastReason = found.get();
        settings.progress().accept("    " + lastReason);
      }
      if (!window.awaitNextAttempt()) {
        throw new StorageException.TimedOut(
            "timed out after %s: %s".formatted(UnitFormat.format(settings.timeout()), lastReason));
      }
    }
  }

  private static Optional<String> poll(BlockerCheck blocker) throws StorageException {
    try {
      return blocker.find();
    } catch (StorageException.Unavailable unreachable) {
      return Optional.of(String.valueOf(unreachable.getMessage()));
    }
  }

  private static Optional<String> availabilityBlocker(ClusterStatus status) {
    if (status.stale()) {
      return Optional.of("the cluster has no leader");
    }
    for (var node : NodeView.all(status)) {
      var mode = node.mode();
      if (node.state() != NodeView.State.UP) {
        return Optional.of("%s is down".formatted(node.name()));
      }
      if (mode != null && mode != NodeMode.IN_SERVICE) {
        return Optional.of(
            "%s is not in service: %s".formatted(node.name(), JsonRecordMapper.enumName(mode)));
      }
    }
    return Optional.empty();
  }

  /// A new leader lists a gateway only after its first heartbeat.
  private static Optional<String> unlistedNodeBlocker(
      ClusterStatus status, List<UpgradeStep> plan) {
    var listed = NodeView.all(status).stream().map(NodeView::name).toList();
    return plan.stream()
        .map(UpgradeStep::node)
        .filter(node -> !listed.contains(node))
        .findFirst()
        .map("waiting for a heartbeat from %s"::formatted);
  }

  private static Optional<String> repairBlocker(ClusterStatus status) {
    int unhealthy = status.healing().degraded() + status.healing().damaged();
    return unless(unhealthy == 0, "%d extents have a missing or damaged replica", unhealthy);
  }

  static Optional<String> versionBlocker(String node, SoftwareVersion software) {
    var target = SoftwareVersion.CURRENT.protocol();
    return target.isBefore(software.protocol())
        ? Optional.of("%s runs %s, and downgrades are not supported".formatted(node, software))
        : software
            .protocol()
            .conflictWith(target)
            .map(reason -> "%s runs %s: %s".formatted(node, software, reason));
  }

  private static Optional<String> soleReplicaBlocker(NodeView node) {
    return unless(
        !Boolean.FALSE.equals(node.safeToStop()),
        "some extents have too few current replicas without %s",
        node.name());
  }

  private static Optional<String> unless(boolean holds, String blocker, Object subject) {
    return holds ? Optional.empty() : Optional.of(blocker.formatted(subject));
  }

  private static void requireNone(Optional<String> blocker) throws StorageException {
    if (blocker.isPresent()) {
      throw new StorageException.Refused(
          "cannot start the upgrade: %s".formatted(blocker.get()),
          RemedyAction.SHOW_CLUSTER.of().withInstruction("see '{command}'"));
    }
  }

  private static Comparator<UpgradeStep> order(ClusterStatus status) {
    return Comparator.<UpgradeStep>comparingInt(step -> ORDER.indexOf(step.role()))
        .thenComparing(step -> step.node().equals(status.masters().leader()));
  }

  private RpcHandshake handshake(String node, String address) throws StorageException {
    return masters.withClient(
        "contact " + node, client -> client.handshake(address, REQUEST_TIMEOUT));
  }

  private long incarnation(String node) throws StorageException {
    return masters.status().datanodes().stream()
        .map(ClusterStatus.DatanodeInfo::status)
        .filter(datanode -> datanode.node().equals(node))
        .findFirst()
        .orElseThrow(() -> new StorageException.NotFound("unknown datanode " + node))
        .incarnation();
  }

  private void setMode(String node, NodeMode mode) throws StorageException {
    masters.call("change the mode of " + node, new ClusterAdminRequest.SetMode(node, mode));
  }

  /// Ends the maintenance of a datanode when it is closed.
  private final class MaintenanceGuard implements AutoCloseable {
    private final String node;

    MaintenanceGuard(String node) {
      this.node = node;
    }

    @Override
    public void close() throws StorageException {
      setMode(node, NodeMode.IN_SERVICE);
    }
  }
}
