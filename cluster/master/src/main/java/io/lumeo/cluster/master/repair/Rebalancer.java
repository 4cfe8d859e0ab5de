package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.ReplicaMove;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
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

  private final LeaderTermContext term;
  private final ClusterState state;
  private final ReplicaMover mover;
  private final RepairScheduler repair;
  private final ReplicaReportManager reportManager;
  private final SpaceScanScheduler scanScheduler;
  private final PlacementViolationScanner violationScanner;
  private CompletableFuture<Ack> settingsUpdate = ClusterFutures.done();
  private boolean moving;
  private @Nullable RepairBackoff backoff;

  public Rebalancer(
      LeaderTermContext term,
      ReplicaMover mover,
      RepairScheduler repair,
      ReplicaReportManager reportManager,
      SpaceScanScheduler scanScheduler) {
    this.term = term;
    this.state = term.state();
    this.mover = mover;
    this.repair = repair;
    this.reportManager = reportManager;
    this.scanScheduler = scanScheduler;
    this.violationScanner = new PlacementViolationScanner(term);
    term.schedulePeriodic(term.timings().heartbeat(), this::moveNext);
  }

  public CompletableFuture<Ack> setRunning(boolean running) {
    return updateSettings(
        () -> new ClusterMetadataCommand.SetRepair(running, state.repairBytesPerSecond()));
  }

  public CompletableFuture<Ack> setLimit(long bytesPerSecond) {
    return updateSettings(
        () -> new ClusterMetadataCommand.SetRepair(state.isRebalancing(), bytesPerSecond));
  }

  /// Returns the number of misplaced extents; see [PlacementViolationScanner].
  public int placementViolationCount() {
    return violationScanner.violationCount();
  }

  /// Returns the reason why the rebalance is waiting, if any.
  public Stream<String> waitReasons() {
    if (!state.isRebalancing() || moving) {
      return Stream.of();
    }
    return repair.isIdle()
        ? Optional.ofNullable(backoff).map(RepairBackoff::reason).stream()
        : Stream.of("the rebalance is waiting for repair to finish");
  }

  /// Serializes updates, because each command contains both settings.
  private CompletableFuture<Ack> updateSettings(Supplier<ClusterMetadataCommand> command) {
    settingsUpdate =
        ClusterFutures.recover(settingsUpdate, _ -> ClusterFutures.done())
            .thenCompose(_ -> term.commit(command.get()));
    return settingsUpdate;
  }

  private void moveNext() {
    if (moving
        || !settingsUpdate.isDone()
        || !repair.isIdle()
        || (backoff != null && backoff.isActive(term))) {
      return;
    }
    if (state.isRebalancing()) {
      state
          .nextMove()
          .ifPresentOrElse(
              move -> begin(move, "rebalance", state::isRebalancing), this::finishIfBalanced);
    } else {
      violationScanner.nextMove().ifPresent(move -> begin(move, "spread", () -> true));
    }
  }

  /// The last usage reports may predate recent writes, so only new ones can end the rebalance.
  private void finishIfBalanced() {
    moving = true;
    term.runInBackground(
        reportManager
            .refresh()
            .whenComplete((_, _) -> moving = false)
            .thenRun(() -> {
              if (settingsUpdate.isDone() && state.isRebalancing() && state.nextMove().isEmpty()) {
                finish();
              }
            }));
  }

  private void finish() {
    LOG.log(Level.INFO, "the rebalance is finished");
    backoff = null;
    term.runInBackground(setRunning(false));
  }

  private void begin(ReplicaMove move, String purpose, BooleanSupplier stillNeeded) {
    moving = true;
    term.onComplete(
        mover.claim(move.pids(), () -> execute(move, purpose, stillNeeded)),
        _ -> {
          moving = false;
          backoff = null;
          violationScanner.onMoved(move);
          term.schedule(Duration.ZERO, this::moveNext);
        },
        failure -> {
          moving = false;
          backoff = RepairBackoff.of(term.nanos(), move.to(), failure, null);
        });
  }

  /// Ends by refreshing the reports, so that the next move is based on the result of this one.
  private CompletableFuture<Ack> execute(
      ReplicaMove move, String purpose, BooleanSupplier stillNeeded) {
    var first = state.extent(move.pids().getFirst()).orElseThrow();
    if (first.generation() == 0) {
      return moveReservation(first, move.from());
    }
    var steps = ClusterFutures.done();
    for (long pid : move.pids()) {
      steps = steps.thenCompose(_ -> mover.copy(pid, move.to(), purpose, stillNeeded));
    }
    for (long pid : move.pids()) {
      steps = steps.thenCompose(_ -> mover.drop(pid, move.from()));
    }
    return steps
        .thenCompose(_ -> {
          var garbage =
              move.pids().stream()
                  .filter(pid -> !state.shouldKeepReplica(pid, move.from()))
                  .toList();
          var request = new DatanodeRequest.DeleteReplicas(state.lastCommandIndex(), garbage);
          return term.callDatanode(move.from(), request, term.timings().down());
        })
        .thenCompose(_ -> reportManager.refresh());
  }

  /// Drops the assignment and lets the scan choose the best other datanode. Both are proposed
  /// together, so that normally no other command can take the space in between.
  private CompletableFuture<Ack> moveReservation(ExtentMetadata extent, String from) {
    var dropped =
        term.commit(
            new ClusterMetadataCommand.DropReplica(extent.pid(), extent.version(), from, false));
    return ClusterFutures.all(List.of(dropped, scanScheduler.scan()))
        .thenCompose(_ ->
            state
                    .extent(extent.pid())
                    .filter(it -> !it.thin() && it.located().size() < it.replicas())
                    .isEmpty()
                ? ClusterFutures.done()
                : ClusterException.failure(
                    Code.BUSY,
                    "no other datanode has enough free space; add a disk or a datanode, or"
                        + " delete volumes"));
  }
}
