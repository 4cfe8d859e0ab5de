package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Scans;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.membership.Inventories;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Move;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Moves replicas from fuller to emptier datanodes until [ClusterState#nextMove] finds no more
/// moves. It moves one group of related extents at a time, and only while repair is idle. It also
/// fixes placement violations automatically, and updates the repair settings.
public final class Rebalancer {
  private static final Logger LOG = System.getLogger(Rebalancer.class.getName());

  private final Term term;
  private final ClusterState state;
  private final Relocations relocations;
  private final RepairScheduler repair;
  private final Inventories inventories;
  private final Scans scans;
  private final Crowding crowding;
  private CompletableFuture<Done> setting = Futures.done();
  private boolean moving;
  private @Nullable Setback setback;

  public Rebalancer(
      Term term,
      Relocations relocations,
      RepairScheduler repair,
      Inventories inventories,
      Scans scans) {
    this.term = term;
    this.state = term.state();
    this.relocations = relocations;
    this.repair = repair;
    this.inventories = inventories;
    this.scans = scans;
    this.crowding = new Crowding(term);
    term.every(term.timings().heartbeat(), this::moveNext);
  }

  public CompletableFuture<Done> setRunning(boolean running) {
    return set(() -> new Command.SetRepair(running, state.repairBytesPerSecond()));
  }

  public CompletableFuture<Done> setLimit(long bytesPerSecond) {
    return set(() -> new Command.SetRepair(state.rebalancing(), bytesPerSecond));
  }

  /// Returns the number of misplaced extents; see [Crowding].
  public int crowdedExtents() {
    return crowding.extents();
  }

  /// Returns the reason why the rebalance is waiting, if any.
  public Stream<String> waits() {
    if (!state.rebalancing() || moving) {
      return Stream.of();
    }
    return repair.isIdle()
        ? Optional.ofNullable(setback).map(Setback::reason).stream()
        : Stream.of("the rebalance is waiting for repair to finish");
  }

  /// Serializes updates, because each command contains both settings.
  private CompletableFuture<Done> set(Supplier<Command> command) {
    setting =
        Futures.recover(setting, _ -> Futures.done()).thenCompose(_ -> term.commit(command.get()));
    return setting;
  }

  private void moveNext() {
    if (moving
        || !setting.isDone()
        || !repair.isIdle()
        || (setback != null && setback.pauses(term))) {
      return;
    }
    if (state.rebalancing()) {
      state
          .nextMove()
          .ifPresentOrElse(
              move -> begin(move, "rebalance", state::rebalancing), this::finishIfBalanced);
    } else {
      crowding.nextMove().ifPresent(move -> begin(move, "spread", () -> true));
    }
  }

  /// The last usage reports may predate recent writes, so only new ones can end the rebalance.
  private void finishIfBalanced() {
    moving = true;
    term.background(
        inventories
            .refresh()
            .whenComplete((_, _) -> moving = false)
            .thenRun(() -> {
              if (setting.isDone() && state.rebalancing() && state.nextMove().isEmpty()) {
                finish();
              }
            }));
  }

  private void finish() {
    LOG.log(Level.INFO, "the rebalance is finished");
    setback = null;
    term.background(setRunning(false));
  }

  private void begin(Move move, String purpose, BooleanSupplier wanted) {
    moving = true;
    term.when(
        relocations.claim(move.pids(), () -> make(move, purpose, wanted)),
        _ -> {
          moving = false;
          setback = null;
          crowding.made(move);
          term.after(Duration.ZERO, this::moveNext);
        },
        failure -> {
          moving = false;
          setback = Setback.of(term.nanos(), move.to(), failure, null);
        });
  }

  /// Ends by refreshing the reports, so that the next move is based on the result of this one.
  private CompletableFuture<Done> make(Move move, String purpose, BooleanSupplier wanted) {
    var first = state.extent(move.pids().getFirst()).orElseThrow();
    if (first.generation() == 0) {
      return moveReservation(first, move.from());
    }
    var steps = Futures.done();
    for (long pid : move.pids()) {
      steps = steps.thenCompose(_ -> relocations.copy(pid, move.to(), purpose, wanted));
    }
    for (long pid : move.pids()) {
      steps = steps.thenCompose(_ -> relocations.drop(pid, move.from()));
    }
    return steps
        .thenCompose(_ -> {
          var garbage =
              move.pids().stream().filter(pid -> !state.isWanted(pid, move.from())).toList();
          var request = new DatanodeRequest.Delete(state.lastDecision(), garbage);
          return term.ask(move.from(), request, term.timings().down());
        })
        .thenCompose(_ -> inventories.refresh());
  }

  /// Drops the assignment and lets the scan choose the best other datanode. Both are proposed
  /// together, so that normally no other command can take the space in between.
  private CompletableFuture<Done> moveReservation(Extent extent, String from) {
    var dropped = term.commit(new Command.DropReplica(extent.pid(), extent.version(), from, false));
    return Futures.all(List.of(dropped, scans.scan()))
        .thenCompose(_ ->
            state
                    .extent(extent.pid())
                    .filter(it -> !it.thin() && it.located().size() < it.replicas())
                    .isEmpty()
                ? Futures.done()
                : ClusterException.failure(
                    Code.BUSY,
                    "no other datanode has enough free space; add a disk or a datanode, or"
                        + " delete volumes"));
  }
}
