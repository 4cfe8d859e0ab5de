package io.lumeo.cluster.master.repair;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.lease.Drains;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/// A task that brings one replica up to date and marks it current. A closed extent is copied once.
/// An open extent is copied in rounds, as in a live migration, and is closed only for the last
/// round.
final class ReplicaCopy {
  private static final int MAX_ROUNDS = 4;

  private final Term term;
  private final FailureDetector detector;
  private final Drains drains;
  private final Syncs syncs;
  private final long pid;
  private final String target;
  private final String purpose;
  private final BooleanSupplier wanted;
  private long decision;
  private long earlierBytes;
  private long roundBytes;
  private long remainingBytes;

  /// Creates a task.
  ///
  /// @param wanted polled about once per second; the copy stops when it returns false
  ReplicaCopy(
      Term term,
      FailureDetector detector,
      Drains drains,
      Syncs syncs,
      ClusterStatus.Copy what,
      BooleanSupplier wanted) {
    this.term = term;
    this.detector = detector;
    this.drains = drains;
    this.syncs = syncs;
    this.pid = what.pid();
    this.target = what.target();
    this.purpose = what.purpose();
    this.remainingBytes = what.remainingBytes();
    this.wanted = wanted;
  }

  ClusterStatus.Copy progress() {
    return new ClusterStatus.Copy(pid, target, purpose, earlierBytes + roundBytes, remainingBytes);
  }

  String target() {
    return target;
  }

  /// Runs the copy. Fails with `STALE` if it is no longer needed or possible.
  ///
  /// @param limited whether the rate limit applies to a closed extent
  CompletableFuture<Done> run(boolean limited) {
    return term.propose(new Command.AddReplica(pid, target))
        .thenCompose(added -> {
          decision = added.decision();
          return extent();
        })
        .thenCompose(extent -> Drains.isQuiet(extent) ? copyClosed(extent, limited) : precopy(1));
  }

  private CompletableFuture<Done> copyClosed(Extent extent, boolean limited) {
    return round(extent, DatanodeRequest.SyncMode.FINAL, limited)
        .thenCompose(_ -> extent())
        .thenCompose(now -> now.version() == extent.version() ? commit(extent) : precopy(1));
  }

  private CompletableFuture<Done> precopy(int round) {
    return extent()
        .thenCompose(extent -> round(extent, DatanodeRequest.SyncMode.PRECOPY, true))
        .thenCompose(copiedBytes ->
            round < MAX_ROUNDS && copiedBytes > term.state().geometry().extentBytes() / 32
                ? precopy(round + 1)
                : drains.withExtentClosed(pid, _ -> finish()));
  }

  /// Runs the last round unthrottled, because a writer may be waiting.
  private CompletableFuture<Done> finish() {
    return extent()
        .thenCompose(extent ->
            Drains.isQuiet(extent)
                ? round(extent, DatanodeRequest.SyncMode.FINAL, false)
                    .thenCompose(_ -> commit(extent))
                : obsolete());
  }

  private CompletableFuture<Done> commit(Extent extent) {
    return term.commit(new Command.ReplicaSynced(pid, extent.version(), target));
  }

  /// Runs one round and returns the number of bytes copied.
  private CompletableFuture<Long> round(
      Extent extent, DatanodeRequest.SyncMode mode, boolean limited) {
    var sources = extent.current().stream().filter(detector::answers).toList();
    if (sources.isEmpty() && term.state().stripes().ofFragment(pid).isEmpty()) {
      return obsolete();
    }
    earlierBytes += roundBytes;
    roundBytes = 0;
    var copied = syncs.copy(extent, target, decision, mode, sources, () -> limited, this::note);
    // Use the same message for all extents, so that the status can group them.
    return Futures.recover(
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

  private boolean note(DatanodeRequest.SyncProgress progress) {
    roundBytes = progress.copiedBytes();
    remainingBytes = progress.remainingBytes();
    return goesOn().isPresent();
  }

  private CompletableFuture<Extent> extent() {
    return goesOn().map(CompletableFuture::completedFuture).orElseGet(ReplicaCopy::obsolete);
  }

  private Optional<Extent> goesOn() {
    return term.state()
        .extent(pid)
        .filter(it -> it.located().contains(target) && !it.current().contains(target))
        .filter(_ -> wanted.getAsBoolean());
  }

  private static <T> CompletableFuture<T> obsolete() {
    return ClusterException.failure(Code.STALE, "the extent changed while it was being copied");
  }
}
