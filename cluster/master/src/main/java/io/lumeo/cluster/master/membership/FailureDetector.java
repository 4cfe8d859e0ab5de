package io.lumeo.cluster.master.membership;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.master.term.MovingAverage;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.status.DatanodeStats;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Detects datanode failures. Missed heartbeats alone are not enough: a suspected datanode is
/// probed directly and through a peer, and is declared down only if both probes fail. A leader that
/// was paused or partitioned from one node therefore starts no repair.
public final class FailureDetector {
  private static final Logger LOG = System.getLogger(FailureDetector.class.getName());

  /// This leader's view of a datanode's liveness.
  private static final class LivenessState {
    /// The time of its last heartbeat or reply to this master.
    long lastContactNanos;

    /// The time of its last response to any node.
    long aliveNanos;

    long heartbeatNanos;
    @Nullable Long incarnation;
    @Nullable DatanodeStats stats;
    boolean probing;
    boolean probeFailed;
    boolean proposing;
  }

  private final LeaderTermContext term;
  private final ClusterTimeouts timings;
  private final Map<String, LivenessState> livenessByNode = new HashMap<>();
  private final Set<String> asyncWalNodes = new TreeSet<>();
  private final MovingAverage failureRatio = new MovingAverage();

  public FailureDetector(LeaderTermContext term) {
    this.term = term;
    this.timings = term.timings();
    term.schedulePeriodic(timings.heartbeat().dividedBy(2), this::check);
  }

  public void onHeartbeat(DatanodeStatus status, @Nullable DatanodeStats stats) {
    var node = status.node();
    var liveness = liveness(node);
    boolean down = term.state().node(node).filter(known -> !known.up()).isPresent();
    if (down || !Objects.equals(liveness.incarnation, status.incarnation())) {
      LOG.log(Level.INFO, () -> "heartbeat from datanode " + node + " at " + status.address());
    }
    liveness.incarnation = status.incarnation();
    liveness.stats = stats != null && stats.node().equals(node) ? stats : null;
    if (liveness.stats != null && liveness.stats.asyncWal()) {
      asyncWalNodes.add(node);
    } else {
      asyncWalNodes.remove(node);
    }
    liveness.heartbeatNanos = term.nanos();
    recordContact(liveness);
    if (down) {
      declare(node, liveness, true);
    }
  }

  /// Whether the datanode is not declared down.
  public boolean isUp(String node) {
    return term.state().node(node).filter(DatanodeMetadata::up).isPresent();
  }

  /// Whether the datanode is up and has recently been in contact with this master.
  public boolean isResponsive(String node) {
    return isUp(node) && !term.hasElapsed(timings.suspect(), liveness(node).lastContactNanos);
  }

  /// Whether at most one heartbeat of the datanode is missing.
  public boolean hasRecentHeartbeat(String node) {
    return !term.hasElapsed(timings.heartbeat().multipliedBy(3), liveness(node).heartbeatNanos);
  }

  /// Whether the datanode is up but its heartbeats are missing.
  public boolean isSuspected(String node) {
    return isUp(node) && term.hasElapsed(timings.suspect(), liveness(node).heartbeatNanos);
  }

  /// Returns the statistics of the datanodes that are sending heartbeats, sorted by name.
  public List<DatanodeStats> datanodeStats() {
    return livenessByNode.values().stream()
        .flatMap(liveness -> Stream.ofNullable(liveness.stats))
        .filter(stats -> isSendingHeartbeats(stats.node()))
        .sorted(Comparator.comparing(DatanodeStats::node))
        .toList();
  }

  /// Returns the datanodes in [#datanodeStats] that use `wal_sync_mode: async`, without visiting
  /// the others.
  public List<String> asyncWalNodes() {
    return asyncWalNodes.stream().filter(this::isSendingHeartbeats).toList();
  }

  public double failureRatio() {
    return failureRatio.value();
  }

  private boolean isSendingHeartbeats(String node) {
    return isUp(node) && !isSuspected(node);
  }

  private void check() {
    for (var node : term.state().nodes()) {
      if (!node.up()) {
        continue;
      }
      var liveness = liveness(node.id());
      boolean late = term.hasElapsed(timings.heartbeat().multipliedBy(2), liveness.heartbeatNanos);
      failureRatio.add(late ? 1 : 0);
      // Act one tick early to meet the deadline.
      var timeout = timings.down().minus(timings.heartbeat().dividedBy(2));
      if (liveness.probeFailed && term.hasElapsed(timeout, liveness.aliveNanos)) {
        declare(node.id(), liveness, false);
      } else if (!liveness.probing
          && term.hasElapsed(timings.suspect(), liveness.lastContactNanos)) {
        probe(node, liveness);
      }
    }
  }

  private void probe(DatanodeMetadata node, LivenessState liveness) {
    if (!liveness.probeFailed && liveness.aliveNanos == liveness.lastContactNanos) {
      LOG.log(Level.WARNING, () -> "no heartbeat from datanode " + node.id() + "; probing it");
    }
    long alive = liveness.aliveNanos;
    var probeTimeout = timings.down().minus(timings.suspect()).dividedBy(2);
    var others =
        term.state().nodes().stream().map(DatanodeMetadata::id).filter(this::isResponsive).toList();
    var targets = new ArrayList<>(List.of(node.id()));
    if (!others.isEmpty()) {
      targets.add(others.get(term.loop().random().nextInt(others.size())));
    }
    liveness.probing = true;
    var probes =
        ClusterFutures.collectFailures(
            targets,
            via ->
                via.equals(node.id())
                    ? term.callDatanode(via, new DatanodeRequest.Ping(null), probeTimeout)
                        .thenRun(() -> recordContact(liveness))
                    : term.callDatanode(via, new DatanodeRequest.Ping(node.address()), probeTimeout)
                        .thenRun(() -> liveness.aliveNanos = term.nanos()));
    term.runInBackground(
        probes.thenRun(() -> {
          liveness.probing = false;
          liveness.probeFailed = liveness.aliveNanos == alive;
        }));
  }

  private void recordContact(LivenessState liveness) {
    liveness.lastContactNanos = term.nanos();
    liveness.aliveNanos = liveness.lastContactNanos;
    liveness.probeFailed = false;
  }

  private void declare(String node, LivenessState liveness, boolean up) {
    if (liveness.proposing) {
      return;
    }
    liveness.proposing = true;
    LOG.log(
        up ? Level.INFO : Level.WARNING,
        () ->
            "datanode "
                + node
                + (up ? " is up again" : " is down: no heartbeat and no response to probes"));
    term.runInBackground(
        ClusterFutures.andFinally(
            term.propose(new ClusterMetadataCommand.SetLiveness(node, up)),
            () -> liveness.proposing = false));
  }

  private LivenessState liveness(String node) {
    return livenessByNode.computeIfAbsent(
        node,
        _ -> {
          var liveness = new LivenessState();
          recordContact(liveness);
          liveness.heartbeatNanos = liveness.lastContactNanos;
          return liveness;
        });
  }
}
