package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.term.TermContext;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.PlacementResult;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.NodeMode;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Schedules replica copies and removals, starting with the extents most at risk. It needs no
/// durable state, because the metadata identifies the extents that need repair.
public final class RepairScheduler {
  private static final Logger LOG = System.getLogger(RepairScheduler.class.getName());
  private static final int MAX_COPIES_PER_TARGET = 4;
  private static final int MAX_EXTENTS = 256;
  private static final int PAGE_SIZE = 256;
  private static final Wait QUEUED =
      new Wait("waiting for other replicas to be copied first", true);

  /// @param queued whether the wait ends by itself
  private record Wait(String reason, boolean queued) {
    static Wait blocked(String reason) {
      return new Wait(reason, false);
    }
  }

  private final TermContext term;
  private final ClusterState state;
  private final FailureDetector detector;
  private final ReplicaMover mover;
  private final Supplier<List<ExtentMetadata>> urgent;
  private final FlappingReplicaDetector flappingDetector;
  private final Map<Long, RepairBackoff> backoffs = new HashMap<>();
  private final List<Wait> waits = new ArrayList<>();

  /// The scan position in each repair queue, which advances when an entire page is blocked.
  private final long[] cursors = new long[4];

  private boolean planning;
  private boolean degraded;

  /// Creates a scheduler.
  ///
  /// @param urgent the extents for which writers wait, which are repaired first
  public RepairScheduler(
      TermContext term,
      FailureDetector detector,
      ReplicaMover mover,
      Supplier<List<ExtentMetadata>> urgent) {
    this.urgent = urgent;
    this.term = term;
    this.state = term.state();
    this.detector = detector;
    this.mover = mover;
    this.flappingDetector = new FlappingReplicaDetector(term);
    term.schedulePeriodic(term.timings().heartbeat(), this::plan);
  }

  /// A reason for each extent that was last seen waiting, or whose reservation cannot be moved.
  public Stream<String> waitReasons() {
    return allWaits().map(Wait::reason);
  }

  /// Returns the wait reasons that will not resolve automatically.
  public Stream<String> blockReasons() {
    return allWaits().filter(wait -> !wait.queued()).map(Wait::reason);
  }

  boolean isIdle() {
    return mover.claimedExtents() == 0 && waits.stream().noneMatch(Wait::queued);
  }

  private Stream<Wait> allWaits() {
    return Stream.concat(
        waits.stream(), state.blockedReservations(PAGE_SIZE).stream().map(Wait::blocked));
  }

  private void plan() {
    planning = false;
    logChange();
    waits.clear();
    backoffs
        .values()
        .removeIf(it -> term.hasElapsed(term.timings().down().multipliedBy(12), it.nanos()));
    urgent.get().stream().filter(this::isUnderReplicated).forEach(this::scheduleRepair);
    for (int upReplicas : new int[] {1, 2, 3, 0}) {
      var page = state.extentsToRepair(upReplicas, cursors[upReplicas], PAGE_SIZE);
      boolean advancing = false;
      for (var extent : page) {
        var wait = scheduleRepair(extent);
        wait.ifPresent(waits::add);
        advancing |= mover.isClaimed(extent.pid()) || wait.filter(Wait::queued).isPresent();
      }
      if (!advancing) {
        cursors[upReplicas] = page.size() < PAGE_SIZE ? 0 : page.getLast().pid();
      }
    }
  }

  private void logChange() {
    int count = state.degradedExtents();
    if (degraded != (count > 0)) {
      degraded = count > 0;
      LOG.log(
          Level.INFO,
          degraded
              ? "repair started; under-replicated extents: " + count
              : "repair finished: all extents are fully replicated");
    }
  }

  /// Starts the repair of an extent, or returns the reason why it must wait.
  private Optional<Wait> scheduleRepair(ExtentMetadata extent) {
    long pid = extent.pid();
    if (mover.isClaimed(pid)) {
      return Optional.empty();
    }
    if (!isUnderReplicated(extent)) {
      var paused = backoffReason(extent);
      if (paused.isEmpty()) {
        state.surplusReplica(pid).ifPresent(node -> run(pid, node, () -> mover.drop(pid, node)));
      }
      return paused;
    }
    // Copy ancestors first: a child can share blocks only with a parent that is already present.
    var ancestors = new ArrayDeque<ExtentMetadata>();
    for (var parent = state.parent(pid);
        parent.isPresent() && isUnderReplicated(parent.get());
        parent = state.parent(parent.get().pid())) {
      ancestors.addFirst(parent.get());
    }
    for (var ancestor : ancestors) {
      if (mover.isClaimed(ancestor.pid()) || startCopy(ancestor).orElse(QUEUED).queued()) {
        return Optional.of(QUEUED);
      }
    }
    return startCopy(extent);
  }

  private Optional<Wait> startCopy(ExtentMetadata extent) {
    long pid = extent.pid();
    var paused = backoffReason(extent);
    if (paused.isPresent()) {
      return paused;
    }
    var noSource = missingSourceReason(extent);
    if (noSource.isPresent()) {
      return noSource.map(Wait::blocked);
    }
    var backoff = backoffs.get(pid);
    var flapping = flappingDetector.flappingNode(pid);
    var avoid = new TreeSet<>(backoff == null ? Set.of() : backoff.avoid());
    flapping.ifPresent(avoid::add);
    var target = chooseTarget(extent, avoid);
    if (target instanceof PlacementResult.None && flapping.isPresent()) {
      return Optional.of(
          Wait.blocked(
              ("datanode %s keeps falling behind on writes; check its disks and its connection"
                      + " to the gateways")
                  .formatted(flapping.get())));
    }
    if (target instanceof PlacementResult.None && backoff != null) {
      backoffs.put(pid, backoff.withoutExclusions());
      target = chooseTarget(extent, Set.of());
    }
    return switch (target) {
      case PlacementResult.None(var reason) -> Optional.of(Wait.blocked(reason));
      case PlacementResult.Found(var node) when mover.copiesTo(node) >= MAX_COPIES_PER_TARGET ->
          Optional.of(QUEUED);
      case PlacementResult.Found(var node) -> {
        BooleanSupplier stillNeeded =
            () -> state.extent(pid).filter(this::isUnderReplicated).isPresent();
        run(
            pid,
            node,
            () ->
                mover
                    .copy(pid, node, purpose(extent, node), stillNeeded)
                    .thenApply(done -> {
                      flappingDetector.onResynced(pid, node);
                      return done;
                    }));
        yield Optional.empty();
      }
    };
  }

  /// Returns the reason why a replica can be neither copied nor reconstructed, if any.
  private Optional<String> missingSourceReason(ExtentMetadata extent) {
    if (extent.current().stream().anyMatch(detector::isResponsive)) {
      return Optional.empty();
    }
    var stripe = state.stripes().ofFragment(extent.pid()).orElse(null);
    if (stripe == null) {
      return Optional.of(
          "no up-to-date replica is available; start datanode "
              + String.join(" or ", extent.current()));
    }
    long responsive =
        stripe.fragments().stream()
            .filter(
                other -> other.current().stream().anyMatch(it -> detector.isResponsive(it.node())))
            .count();
    return stripe.original() != null || responsive >= stripe.data()
        ? Optional.empty()
        : Optional.of(
            "fewer than %d of the %s fragments are up; start the datanodes that are down"
                .formatted(stripe.data(), stripe.code()));
  }

  /// Prefers a datanode with a stale replica, which needs only the changed blocks.
  private PlacementResult chooseTarget(ExtentMetadata extent, Set<String> avoid) {
    var behind =
        extent.located().stream().filter(node -> !extent.current().contains(node)).toList();
    for (var node : behind) {
      if (detector.isResponsive(node)
          && mode(node) != NodeMode.DECOMMISSIONING
          && !avoid.contains(node)) {
        return new PlacementResult.Found(node);
      }
    }
    var inMaintenance = behind.stream().filter(node -> mode(node) == NodeMode.MAINTENANCE).toList();
    if (keptReplicas(extent) + inMaintenance.size() >= extent.replicas()) {
      return new PlacementResult.None(
          ("datanode %s is down for maintenance; start it, or end its maintenance so that"
                  + " its replicas are replaced")
              .formatted(String.join(", ", inMaintenance)));
    }
    var excluded = new TreeSet<>(avoid);
    state.nodes().stream()
        .map(DatanodeMetadata::id)
        .filter(node -> !detector.isResponsive(node))
        .forEach(excluded::add);
    return state.placeReplica(extent.pid(), excluded);
  }

  private String purpose(ExtentMetadata extent, String target) {
    if (extent.current().stream().anyMatch(node -> mode(node) == NodeMode.DECOMMISSIONING)) {
      return "decommission";
    }
    var stripe = state.stripes().ofFragment(extent.pid());
    if (stripe.isPresent()) {
      return stripe.get().original() == null ? "rebuild" : "erasure-coding";
    }
    return extent.located().contains(target) ? "catch-up" : "repair";
  }

  private void run(long pid, String node, Supplier<CompletableFuture<Ack>> work) {
    if (mover.claimedExtents() >= MAX_EXTENTS) {
      return;
    }
    term.onComplete(
        mover.claim(List.of(pid), work),
        _ -> {
          backoffs.remove(pid);
          planSoon();
        },
        failure -> {
          backoffs.put(pid, RepairBackoff.of(term.nanos(), node, failure, backoffs.get(pid)));
          planSoon();
        });
  }

  private void planSoon() {
    if (!planning) {
      planning = true;
      term.schedule(Duration.ofMillis(10), this::plan);
    }
  }

  private Optional<Wait> backoffReason(ExtentMetadata extent) {
    return Optional.ofNullable(backoffs.get(extent.pid()))
        .filter(backoff -> backoff.isActive(term))
        .map(backoff -> Optional.ofNullable(backoff.reason()).map(Wait::blocked).orElse(QUEUED));
  }

  private boolean isUnderReplicated(ExtentMetadata extent) {
    return extent.generation() != 0 && keptReplicas(extent) < extent.replicas();
  }

  private long keptReplicas(ExtentMetadata extent) {
    return extent.current().stream()
        .filter(node ->
            switch (mode(node)) {
              case IN_SERVICE -> detector.isUp(node);
              case MAINTENANCE -> true;
              case DECOMMISSIONING -> false;
            })
        .count();
  }

  private NodeMode mode(String node) {
    return state.node(node).map(DatanodeMetadata::mode).orElseThrow();
  }
}
