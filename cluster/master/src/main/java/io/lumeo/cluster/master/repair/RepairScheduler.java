package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Node;
import io.lumeo.cluster.metadata.Target;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.NodeMode;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
  private static final int COPIES_PER_TARGET = 4;
  private static final int MAX_EXTENTS = 256;
  private static final int PAGE = 256;
  private static final String QUEUED = "queued behind other copies";

  private final Term term;
  private final ClusterState state;
  private final FailureDetector detector;
  private final Relocations relocations;
  private final Relapses relapses;
  private final Map<Long, Setback> setbacks = new HashMap<>();
  private final List<String> waits = new ArrayList<>();

  /// The scan position in each repair queue, which advances when an entire page is blocked.
  private final long[] cursors = new long[4];

  private boolean planning;
  private boolean degraded;

  public RepairScheduler(Term term, FailureDetector detector, Relocations relocations) {
    this.term = term;
    this.state = term.state();
    this.detector = detector;
    this.relocations = relocations;
    this.relapses = new Relapses(term);
    term.every(term.timings().heartbeat(), this::plan);
  }

  /// A reason for each extent that was last seen waiting, or whose reservation cannot be moved.
  public Stream<String> waits() {
    return Stream.concat(waits.stream(), state.blockedReservations(PAGE).stream());
  }

  /// Returns the wait reasons that will not resolve automatically.
  public Stream<String> obstacles() {
    return waits().filter(reason -> !reason.equals(QUEUED));
  }

  boolean isIdle() {
    return relocations.claimedExtents() == 0 && !waits.contains(QUEUED);
  }

  private void plan() {
    planning = false;
    logChange();
    waits.clear();
    setbacks
        .values()
        .removeIf(it -> term.hasPassed(term.timings().down().multipliedBy(12), it.nanos()));
    for (int upReplicas : new int[] {1, 2, 3, 0}) {
      var page = state.extentsToRepair(upReplicas, cursors[upReplicas], PAGE);
      boolean advancing = false;
      for (var extent : page) {
        var wait = consider(extent);
        wait.ifPresent(waits::add);
        advancing |= relocations.isClaimed(extent.pid()) || wait.filter(QUEUED::equals).isPresent();
      }
      if (!advancing) {
        cursors[upReplicas] = page.size() < PAGE ? 0 : page.getLast().pid();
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
  private Optional<String> consider(Extent extent) {
    long pid = extent.pid();
    if (relocations.isClaimed(pid)) {
      return Optional.empty();
    }
    if (!lacksReplica(extent)) {
      var paused = pause(extent);
      if (paused.isEmpty()) {
        state
            .surplusReplica(pid)
            .ifPresent(node -> run(pid, node, () -> relocations.drop(pid, node)));
      }
      return paused;
    }
    // Copy ancestors first: a child can share blocks only with a parent that is already present.
    var ancestors = new ArrayDeque<Extent>();
    for (var parent = state.parent(pid);
        parent.isPresent() && lacksReplica(parent.get());
        parent = state.parent(parent.get().pid())) {
      ancestors.addFirst(parent.get());
    }
    for (var ancestor : ancestors) {
      if (relocations.isClaimed(ancestor.pid())
          || startCopy(ancestor).orElse(QUEUED).equals(QUEUED)) {
        return Optional.of(QUEUED);
      }
    }
    return startCopy(extent);
  }

  private Optional<String> startCopy(Extent extent) {
    long pid = extent.pid();
    var paused = pause(extent);
    if (paused.isPresent()) {
      return paused;
    }
    var noSource = lackOfSource(extent);
    if (noSource.isPresent()) {
      return noSource;
    }
    var setback = setbacks.get(pid);
    var flapping = relapses.flapping(pid);
    var avoid = new TreeSet<>(setback == null ? Set.of() : setback.avoid());
    flapping.ifPresent(avoid::add);
    var target = target(extent, avoid);
    if (target instanceof Target.None && flapping.isPresent()) {
      return Optional.of(
          "datanode %s keeps falling behind; check its disks and its connection to the gateways"
              .formatted(flapping.get()));
    }
    if (target instanceof Target.None && setback != null) {
      setbacks.put(pid, setback.forgiven());
      target = target(extent, Set.of());
    }
    return switch (target) {
      case Target.None(var reason) -> Optional.of(reason);
      case Target.Found(var node) when relocations.copiesTo(node) >= COPIES_PER_TARGET ->
          Optional.of(QUEUED);
      case Target.Found(var node) -> {
        BooleanSupplier wanted = () -> state.extent(pid).filter(this::lacksReplica).isPresent();
        run(
            pid,
            node,
            () ->
                relocations
                    .copy(pid, node, purpose(extent, node), wanted)
                    .thenApply(done -> {
                      relapses.caughtUp(pid, node);
                      return done;
                    }));
        yield Optional.empty();
      }
    };
  }

  /// Returns the reason why a replica can be neither copied nor reconstructed, if any.
  private Optional<String> lackOfSource(Extent extent) {
    if (extent.current().stream().anyMatch(detector::answers)) {
      return Optional.empty();
    }
    var stripe = state.stripes().ofFragment(extent.pid()).orElse(null);
    if (stripe == null) {
      return Optional.of(
          "no current replica is up; start datanode " + String.join(" or ", extent.current()));
    }
    long answering =
        stripe.fragments().stream()
            .filter(other -> other.current().stream().anyMatch(it -> detector.answers(it.node())))
            .count();
    return stripe.original() != null || answering >= stripe.data()
        ? Optional.empty()
        : Optional.of(
            "fewer than %d of the %s fragments are up; start the datanodes that are down"
                .formatted(stripe.data(), stripe.code()));
  }

  /// Prefers a datanode with a stale replica, which needs only the changed blocks.
  private Target target(Extent extent, Set<String> avoid) {
    var behind =
        extent.located().stream().filter(node -> !extent.current().contains(node)).toList();
    for (var node : behind) {
      if (detector.answers(node)
          && mode(node) != NodeMode.DECOMMISSIONING
          && !avoid.contains(node)) {
        return new Target.Found(node);
      }
    }
    var away = behind.stream().filter(node -> mode(node) == NodeMode.MAINTENANCE).toList();
    if (keptReplicas(extent) + away.size() >= extent.replicas()) {
      return new Target.None(
          ("datanode %s is down for maintenance; start it, or end its maintenance so that"
              + " its replicas are replaced")
              .formatted(String.join(", ", away)));
    }
    var unfit = new TreeSet<>(avoid);
    state.nodes().stream()
        .map(Node::id)
        .filter(node -> !detector.answers(node))
        .forEach(unfit::add);
    return state.placeReplica(extent.pid(), unfit);
  }

  private String purpose(Extent extent, String target) {
    if (extent.current().stream().anyMatch(node -> mode(node) == NodeMode.DECOMMISSIONING)) {
      return "decommission";
    }
    var stripe = state.stripes().ofFragment(extent.pid());
    if (stripe.isPresent()) {
      return stripe.get().original() == null ? "rebuild" : "erasure-coding";
    }
    return extent.located().contains(target) ? "catch-up" : "repair";
  }

  private void run(long pid, String node, Supplier<CompletableFuture<Done>> work) {
    if (relocations.claimedExtents() >= MAX_EXTENTS) {
      return;
    }
    term.when(
        relocations.claim(List.of(pid), work),
        _ -> {
          setbacks.remove(pid);
          planSoon();
        },
        failure -> {
          setbacks.put(pid, Setback.of(term.nanos(), node, failure, setbacks.get(pid)));
          planSoon();
        });
  }

  private void planSoon() {
    if (!planning) {
      planning = true;
      term.after(Duration.ofMillis(10), this::plan);
    }
  }

  private Optional<String> pause(Extent extent) {
    return Optional.ofNullable(setbacks.get(extent.pid()))
        .filter(setback -> setback.pauses(term))
        .map(setback -> Objects.requireNonNullElse(setback.reason(), QUEUED));
  }

  private boolean lacksReplica(Extent extent) {
    return extent.generation() != 0 && keptReplicas(extent) < extent.replicas();
  }

  private long keptReplicas(Extent extent) {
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
    return state.node(node).map(Node::mode).orElseThrow();
  }
}
