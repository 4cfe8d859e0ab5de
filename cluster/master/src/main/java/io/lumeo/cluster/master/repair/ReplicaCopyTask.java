package io.lumeo.cluster.master.repair;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.replica.ExtentCloser;
import io.lumeo.cluster.master.replica.ResyncCoordinator;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/// A task that brings one replica up to date and marks it current. A closed extent is copied once.
/// An open extent is copied in rounds, as in a live migration, and is closed only for the last
/// round.
final class ReplicaCopyTask {
  private static final int MAX_ROUNDS = 4;

  private final LeaderTermContext term;
  private final FailureDetector detector;
  private final ExtentCloser closer;
  private final ResyncCoordinator resyncCoordinator;
  private final long pid;
  private final String target;
  private final String purpose;
  private final BooleanSupplier stillNeeded;
  private long commandIndex;
  private long earlierBytes;
  private long roundBytes;
  private long remainingBytes;

  /// Creates a task.
  ///
  /// @param stillNeeded polled about once per second; the copy stops when it returns false
  ReplicaCopyTask(
      LeaderTermContext term,
      FailureDetector detector,
      ExtentCloser closer,
      ResyncCoordinator resyncCoordinator,
      ClusterStatus.CopyProgress initial,
      BooleanSupplier stillNeeded) {
    this.term = term;
    this.detector = detector;
    this.closer = closer;
    this.resyncCoordinator = resyncCoordinator;
    this.pid = initial.pid();
    this.target = initial.target();
    this.purpose = initial.purpose();
    this.remainingBytes = initial.remainingBytes();
    this.stillNeeded = stillNeeded;
  }

  ClusterStatus.CopyProgress progress() {
    return new ClusterStatus.CopyProgress(
        pid, target, purpose, earlierBytes + roundBytes, remainingBytes);
  }

  String target() {
    return target;
  }

  /// Runs the copy. Fails with `STALE` if it is no longer needed or possible.
  ///
  /// @param throttled whether the rate limit applies to a closed extent
  CompletableFuture<Ack> run(boolean throttled) {
    return term.propose(new ClusterMetadataCommand.AddReplica(pid, target))
        .thenCompose(added -> {
          commandIndex = added.commandIndex();
          return extent();
        })
        .thenCompose(extent ->
            ExtentCloser.isQuiescent(extent) ? copyClosed(extent, throttled) : precopy(1));
  }

  private CompletableFuture<Ack> copyClosed(ExtentMetadata extent, boolean throttled) {
    return copyRound(extent, DatanodeRequest.ResyncMode.FINAL, throttled)
        .thenCompose(_ -> extent())
        .thenCompose(now -> now.version() == extent.version() ? commit(extent) : precopy(1));
  }

  private CompletableFuture<Ack> precopy(int round) {
    return extent()
        .thenCompose(extent -> copyRound(extent, DatanodeRequest.ResyncMode.PRECOPY, true))
        .thenCompose(copiedBytes ->
            round < MAX_ROUNDS && copiedBytes > term.state().geometry().extentBytes() / 32
                ? precopy(round + 1)
                : closer.withExtentClosed(pid, _ -> finish()));
  }

  /// Runs the last round unthrottled, because a writer may be waiting.
  private CompletableFuture<Ack> finish() {
    return extent()
        .thenCompose(extent ->
            ExtentCloser.isQuiescent(extent)
                ? copyRound(extent, DatanodeRequest.ResyncMode.FINAL, false)
                    .thenCompose(_ -> commit(extent))
                : obsolete());
  }

  private CompletableFuture<Ack> commit(ExtentMetadata extent) {
    return term.commit(
        new ClusterMetadataCommand.MarkReplicaCurrent(pid, extent.version(), target));
  }

  /// Runs one round and returns the number of bytes copied.
  private CompletableFuture<Long> copyRound(
      ExtentMetadata extent, DatanodeRequest.ResyncMode mode, boolean throttled) {
    var sources = extent.current().stream().filter(detector::isResponsive).toList();
    if (sources.isEmpty() && term.state().stripes().ofFragment(pid).isEmpty()) {
      return obsolete();
    }
    earlierBytes += roundBytes;
    roundBytes = 0;
    var copied =
        resyncCoordinator.copy(
            extent, target, commandIndex, mode, sources, () -> throttled, this::onProgress);
    // Use the same message for all extents, so that the status can group them.
    return ClusterFutures.recover(
            copied,
            failure ->
                failure.code() == Code.BUSY
                    ? ClusterException.failure(
                        Code.BUSY,
                        "datanode %s cannot read from the other replicas; check the network between the datanodes"
                            .formatted(target))
                    : CompletableFuture.failedFuture(failure))
        .thenCompose(last -> last.done() ? completedFuture(last.copiedBytes()) : obsolete());
  }

  private boolean onProgress(DatanodeRequest.ResyncProgress progress) {
    roundBytes = progress.copiedBytes();
    remainingBytes = progress.remainingBytes();
    return extentIfStillNeeded().isPresent();
  }

  private CompletableFuture<ExtentMetadata> extent() {
    return extentIfStillNeeded()
        .map(CompletableFuture::completedFuture)
        .orElseGet(ReplicaCopyTask::obsolete);
  }

  private Optional<ExtentMetadata> extentIfStillNeeded() {
    return term.state()
        .extent(pid)
        .filter(it -> it.located().contains(target) && !it.current().contains(target))
        .filter(_ -> stillNeeded.getAsBoolean());
  }

  private static <T> CompletableFuture<T> obsolete() {
    return ClusterException.failure(Code.STALE, "the extent changed while it was being copied");
  }
}
