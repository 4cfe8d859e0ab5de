package io.lumeo.cluster.master;


import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Node;
import io.lumeo.cluster.metadata.Target;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterStatus;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.NodeMode;
import java.lang.System.Logger.Level;
import java.lang.System.Logger;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Decides which replicas to copy and which to drop, the most endangered extents first. Repair,
/// catching up, decommission and rebalance are all the same two steps: copy one, then drop one. It
/// keeps nothing that matters, since the state says which extents are not as wanted.
final class RepairScheduler {
  private static final Logger LOG = System.getLogger(RepairScheduler.class.getName());
  private static final int COPIES_PER_TARGET = 4;
  private static final int MAX_DROPS = 32;
  private static final int MAX_MOVES = 2;
  private static final int PAGE = 256;
  private static final String QUEUED = "other copies go first";

  /// The last failure of an extent's repair.
  ///
  /// @param avoid the targets that have failed, and are tried again only when no other is left
  private record Setback(long nanos, String reason, Set<String> avoid) {}

  private final Term term;
  private final ClusterState state;
  private final FailureDetector detector;
  private final Drains drains;
  private final Syncs syncs;
  private final Mending mending;
  private final Set<Long> running = new HashSet<>();
  private final Map<Long, ReplicaCopy> copies = new TreeMap<>();
  private final Map<Long, ReplicaCopy> moves = new HashMap<>();
  private final Map<Long, Setback> setbacks = new HashMap<>();
  private final List<String> waits = new ArrayList<>();

  /// By the number of replicas that are up, where to go on when a whole page can only wait.
  private final long[] cursors = new long[4];

  private CompletableFuture<Done> setting = Futures.done();
  private boolean planning;

  RepairScheduler(Term term, FailureDetector detector, Drains drains, Syncs syncs, Mending mending) {
    this.term = term;
    this.state = term.state();
    this.detector = detector;
    this.drains = drains;
    this.syncs = syncs;
    this.mending = mending;
    term.every(term.timings().heartbeat(), this::plan);
  }

  CompletableFuture<Done> rebalance(boolean running) {
    return set(() -> new Command.SetRepair(running, state.repairBytesPerSecond()));
  }

  CompletableFuture<Done> limit(long bytesPerSecond) {
    return set(() -> new Command.SetRepair(state.rebalancing(), bytesPerSecond));
  }

  List<ClusterStatus.Copy> copies() {
    return copies.values().stream().map(ReplicaCopy::progress).toList();
  }

  /// A reason for each extent that was last seen waiting.
  Stream<String> waits() {
    return waits.stream();
  }

  /// Of those, the ones that will not pass by themselves.
  Stream<String> obstacles() {
    return waits().filter(reason -> !reason.equals(QUEUED));
  }

  private CompletableFuture<Done> set(Supplier<Command> command) {
    setting = Futures.recover(setting, _ -> Futures.done()).thenCompose(_ -> term.commit(command.get()));
    return setting;
  }

  private void plan() {
    planning = false;
    waits.clear();
    setbacks.values().removeIf(it -> term.hasPassed(term.timings().down().multipliedBy(12), it.nanos()));
    for (int upReplicas : new int[] {1, 2, 3, 0}) {
      var page = state.extentsToRepair(upReplicas, cursors[upReplicas], PAGE);
      boolean advancing = false;
      for (var extent : page) {
        var wait = consider(extent);
        wait.ifPresent(waits::add);
        advancing |= wait.isEmpty() || wait.get().equals(QUEUED);
      }
      if (!advancing) {
        cursors[upReplicas] = page.size() < PAGE ? 0 : page.getLast().pid();
      }
    }
    if (state.rebalancing()) {
      planMove();
    }
  }

  /// Starts what an extent needs, or gives the reason why it waits.
  private Optional<String> consider(Extent extent) {
    if (running.contains(extent.pid())) {
      return Optional.empty();
    }
    if (!lacksReplica(extent)) {
      return pause(extent).or(() -> state.surplusReplica(extent.pid()).flatMap(node -> startDrop(extent, node)));
    }
    // A child shares blocks only with a parent that is there before it.
    var ancestors = new ArrayDeque<Extent>();
    for (var parent = state.parent(extent.pid());
        parent.isPresent() && lacksReplica(parent.get());
        parent = state.parent(parent.get().pid())) {
      ancestors.addFirst(parent.get());
    }
    for (var ancestor : ancestors) {
      if (running.contains(ancestor.pid()) || startRepair(ancestor).orElse(QUEUED).equals(QUEUED)) {
        return Optional.of(QUEUED);
      }
    }
    return startRepair(extent);
  }

  private Optional<String> startRepair(Extent extent) {
    var paused = pause(extent);
    if (paused.isPresent()) {
      return paused;
    }
    if (extent.current().stream().noneMatch(detector::answers)) {
      return Optional.of(
          "no current replica is up; start datanode " + String.join(" or ", extent.current()));
    }
    var setback = setbacks.get(extent.pid());
    var target = target(extent, setback == null ? Set.of() : setback.avoid());
    if (target instanceof Target.None && setback != null) {
      setbacks.put(extent.pid(), new Setback(setback.nanos(), setback.reason(), Set.of()));
      target = target(extent, Set.of());
    }
    return switch (target) {
      case Target.None(var reason) -> Optional.of(reason);
      case Target.Found(var node) when isBusy(node) -> Optional.of(QUEUED);
      case Target.Found(var node) -> {
        long pid = extent.pid();
        var copy =
            copy(pid, node, purpose(extent, node), () -> state.extent(pid).filter(this::lacksReplica).isPresent());
        run(pid, node, copy.run());
        yield Optional.empty();
      }
    };
  }

  /// A datanode that has an old replica needs only what has changed, so it comes first.
  private Target target(Extent extent, Set<String> avoid) {
    var behind = extent.located().stream().filter(node -> !extent.current().contains(node)).toList();
    for (var node : behind) {
      if (detector.answers(node) && mode(node) != NodeMode.DECOMMISSIONING && !avoid.contains(node)) {
        return new Target.Found(node);
      }
    }
    var away =
        behind.stream().filter(node -> mode(node) == NodeMode.MAINTENANCE && !detector.answers(node)).toList();
    if (keptReplicas(extent) + away.size() >= extent.replicas()) {
      return new Target.None(
          "datanode %s is away for maintenance; start it, or end its maintenance to have it replaced"
              .formatted(String.join(", ", away)));
    }
    var unfit = new TreeSet<>(avoid);
    state.nodes().stream().map(Node::id).filter(node -> !detector.answers(node)).forEach(unfit::add);
    return state.placeReplica(extent.pid(), unfit);
  }

  private String purpose(Extent extent, String target) {
    if (extent.current().stream().anyMatch(node -> mode(node) == NodeMode.DECOMMISSIONING)) {
      return "decommission";
    }
    return extent.located().contains(target) ? "catch-up" : "repair";
  }

  private Optional<String> startDrop(Extent extent, String node) {
    if (running.size() - copies.size() >= MAX_DROPS) {
      return Optional.of(QUEUED);
    }
    run(extent.pid(), node, drop(extent, node));
    return Optional.empty();
  }

  /// A current replica goes only when the others have just said that they are sound.
  private CompletableFuture<Done> drop(Extent extent, String node) {
    if (!extent.current().contains(node)) {
      return term.commit(new Command.DropReplica(extent.pid(), extent.version(), node, false));
    }
    return drains.withExtentClosed(
        extent.pid(),
        closed -> {
          var others = closed.current().stream().filter(other -> !other.equals(node)).toList();
          return Inspection.of(term, closed, others.stream().filter(detector::answers).toList())
              .thenCompose(found -> {
                var sound = found.nodes(Inspection.Verdict.SOUND);
                var unsure = others.stream().filter(other -> !sound.contains(other)).toList();
                unsure.stream()
                    .filter(found.verdicts()::containsKey)
                    .forEach(other -> mending.suspect(closed.pid(), other));
                if (sound.size() >= closed.replicas()) {
                  return term.commit(new Command.DropReplica(closed.pid(), closed.version(), node, false));
                }
                return ClusterException.failure(
                    unsure.isEmpty() ? Code.STALE : Code.BUSY,
                    "the replica on %s is kept until the one on %s is up and sound"
                        .formatted(node, String.join(", ", unsure)));
              });
        });
  }

  /// Rebalance takes only what repair leaves.
  private void planMove() {
    if (moves.size() >= MAX_MOVES
        || running.size() > moves.size()
        || waits.contains(QUEUED)
        || !moves.values().stream().allMatch(ReplicaCopy::isPlaced)) {
      return;
    }
    var move = state.nextMove().orElse(null);
    if (move == null) {
      if (moves.isEmpty() && setting.isDone()) {
        LOG.log(Level.INFO, "the rebalance is finished");
        term.background(rebalance(false));
      }
      return;
    }
    long pid = move.pid();
    var paused = state.extent(pid).flatMap(this::pause);
    paused.ifPresent(waits::add);
    if (paused.isPresent()
        || running.contains(pid)
        || state.parent(pid).filter(parent -> running.contains(parent.pid())).isPresent()) {
      return;
    }
    var copy = copy(pid, move.to(), "rebalance", state::rebalancing);
    moves.put(pid, copy);
    run(
        pid,
        move.to(),
        copy.run()
            .thenCompose(_ -> state.extent(pid).map(it -> drop(it, move.from())).orElseGet(Futures::done)));
  }

  private ReplicaCopy copy(long pid, String target, String purpose, BooleanSupplier wanted) {
    LOG.log(Level.DEBUG, () -> "%s: copying extent %d to datanode %s".formatted(purpose, pid, target));
    var what = new ClusterStatus.Copy(pid, target, purpose, 0, state.geometry().extentBytes());
    var copy = new ReplicaCopy(term, detector, drains, syncs, what, wanted);
    copies.put(pid, copy);
    return copy;
  }

  private void run(long pid, String node, CompletableFuture<Done> work) {
    running.add(pid);
    term.when(
        work,
        _ -> {
          setbacks.remove(pid);
          finish(pid);
        },
        failure -> {
          noteFailure(pid, node, failure);
          finish(pid);
        });
  }

  /// A target is avoided from its second failure on: the first is often that of a source.
  private void noteFailure(long pid, String node, ClusterException failure) {
    var before = setbacks.get(pid);
    var avoid = new TreeSet<>(before == null ? Set.of() : before.avoid());
    var reason = String.valueOf(failure.getMessage());
    if (failure.code() == Code.STALE || failure.code() == Code.NOT_LEADER) {
      reason = QUEUED;
    } else if (failure.code() != Code.BUSY) {
      LOG.log(Level.WARNING, () -> "error in repairing extent %d on datanode %s: %s".formatted(pid, node, failure.getMessage()));
      reason =
          switch (failure.code()) {
            case NO_SPACE -> "datanode %s is full; delete snapshots, or add a disk or a datanode".formatted(node);
            case DAMAGED -> "no replica has some of the blocks undamaged; overwrite or restore the volume";
            default -> "copying to datanode %s fails; check its log and its network".formatted(node);
          };
      if (before != null || failure.code() == Code.NO_SPACE) {
        avoid.add(node);
      }
    }
    setbacks.put(pid, new Setback(term.nanos(), reason, avoid));
  }

  private void finish(long pid) {
    running.remove(pid);
    copies.remove(pid);
    moves.remove(pid);
    if (!planning) {
      planning = true;
      term.after(Duration.ofMillis(10), this::plan);
    }
  }

  /// Why an extent is left alone for a moment after a failure.
  private Optional<String> pause(Extent extent) {
    return Optional.ofNullable(setbacks.get(extent.pid()))
        .filter(it ->
            !term.hasPassed(
                it.reason().equals(QUEUED) ? term.timings().heartbeat() : term.timings().replica(), it.nanos()))
        .map(Setback::reason);
  }

  private boolean isBusy(String target) {
    return copies.values().stream().filter(copy -> copy.progress().target().equals(target)).count()
        >= COPIES_PER_TARGET;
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
    return state.node(node).map(Node::mode).orElse(NodeMode.DECOMMISSIONING);
  }
}
