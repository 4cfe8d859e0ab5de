package io.lumeo.cli.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cluster.driver.ClusterView;
import io.lumeo.cluster.driver.NodeView;
import io.lumeo.cluster.driver.ScrubView;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.cluster.ClusterService;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Starts maintenance, decommission, rebalance and scrub operations, and waits for them.
record NodeMaintenanceRunner(ClusterService cluster, WaitOptions options, ResultPrinter printer) {
  void maintenance(String node) throws IOException {
    cluster.setMode(node, NodeMode.MAINTENANCE);
    await(
        node,
        (_, seen) ->
            Boolean.TRUE.equals(seen.safeToStop())
                ? Optional.empty()
                : Optional.of(
                    "do not stop %s yet: some extents have too few current replicas elsewhere"
                        .formatted(node)),
        "%s is in maintenance and can be stopped; every extent has a current replica elsewhere"
            .formatted(node));
  }

  void decommission(String node) throws IOException {
    cluster.setMode(node, NodeMode.DECOMMISSIONING);
    await(
        node,
        (status, seen) ->
            !status.stale() && Objects.equals(seen.remainingExtents(), 0)
                ? Optional.empty()
                : Optional.of(
                    "%s has %s left"
                        .formatted(
                            node,
                            Optional.ofNullable(seen.remainingExtents())
                                .map(left -> HumanFormat.count(left, "extent"))
                                .orElse("extents"))),
        "%s is empty; stop it, then run: %s"
            .formatted(node, options.command(RemedyAction.REMOVE_NODE.of(node))));
  }

  void resume(String node) throws IOException {
    printer.done(node + " is in service", cluster.setMode(node, NodeMode.IN_SERVICE));
  }

  private record NodePoll(ClusterView status, NodeView node) {}

  private void await(
      String node, BiFunction<ClusterView, NodeView, Optional<String>> remaining, String done)
      throws StorageException {
    Function<NodePoll, Optional<String>> line =
        poll ->
            remaining
                .apply(poll.status(), poll.node())
                .map(text -> text + ClusterProgressPoller.activity(poll.status()));
    var last =
        new ClusterProgressPoller(options, printer)
            .until(
                () -> {
                  var status = cluster.status();
                  return new NodePoll(status, status.node(node));
                },
                line);
    printer.done(line.apply(last).orElse(done), last.node());
  }

  void rebalance(boolean running) throws IOException {

    cluster.rebalance(running);
    Function<ClusterView, Optional<String>> remaining =
        status ->
            status.rebalancing()
                ? Optional.of("rebalancing" + ClusterProgressPoller.activity(status))
                : Optional.empty();
    var last = new ClusterProgressPoller(options, printer).until(cluster::status, remaining);
    printer.done(
        remaining
            .apply(last)
            .orElse(running ? "the datanodes are balanced" : "the rebalance is stopped"),
        last);
  }

  /// Waits until every extent has its replicas.
  void repair() throws StorageException {
    Function<ClusterView, Optional<String>> remaining =
        status -> {
          var healing = status.healing();
          return status.stale()
                  || healing.degraded() + healing.unavailable() + healing.damaged() > 0
              ? Optional.of("extents: " + ClusterStatusFormatter.repairSummary(status))
              : Optional.empty();
        };
    var last = new ClusterProgressPoller(options, printer).until(cluster::status, remaining);
    printer.done(remaining.apply(last).orElse("every extent has all its replicas"), last);
  }

  /// Starts or stops scrubs, and waits until they have ended.
  ///
  /// @param named empty for all datanodes that are up
  /// @return the exit code
  int scrub(List<String> named, ScrubAction action) throws IOException {

    var nodes = named.isEmpty() ? liveDatanodes() : named;
    var before = scrubs(nodes);
    for (var node : nodes) {
      cluster.scrub(node, action);
    }
    var scrubs =
        new ClusterProgressPoller(options, printer)
            .until(() -> scrubs(nodes), NodeMaintenanceRunner::running);
    printer.list(scrubs, ClusterStatusFormatter.SCRUBS);
    if (scrubs.stream().anyMatch(scrub -> scrub.damagedBlocks() > 0)) {
      return ExitCode.DAMAGED.code();
    }
    for (int i = 0; action == ScrubAction.START && i < scrubs.size(); i++) {
      var scrub = scrubs.get(i);
      var finished = scrub.lastFinished();
      if (!scrub.running() && (finished == null || finished.equals(before.get(i).lastFinished()))) {
        throw new StorageException.Cancelled(
            "the scrub of %s was stopped, or the datanode restarted; run it again"
                .formatted(scrub.node()));
      }
    }
    return ExitCode.OK.code();
  }

  private List<String> liveDatanodes() throws StorageException {
    return cluster.status().nodes().stream()
        .filter(node ->
            node.role() == PeerIdentity.Role.DATANODE && node.state() != NodeView.State.DOWN)
        .map(NodeView::name)
        .toList();
  }

  private List<ScrubView> scrubs(List<String> nodes) throws StorageException {
    var scrubs = new ArrayList<ScrubView>();
    for (var node : nodes) {
      scrubs.add(cluster.scrubStatus(node));
    }
    return scrubs;
  }

  private static Optional<String> running(List<ScrubView> scrubs) {
    long running = scrubs.stream().filter(ScrubView::running).count();
    long checked = scrubs.stream().mapToLong(ScrubView::checkedBytes).sum();
    return running == 0
        ? Optional.empty()
        : Optional.of(
            "%d of %d datanodes are scrubbing; %s checked"
                .formatted(running, scrubs.size(), HumanFormat.bytes(checked)));
  }
}
