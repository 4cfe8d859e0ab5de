package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.protocol.DatanodeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Starts resyncs on datanodes and polls them until they finish.
public final class Syncs {
  /// A listener for each progress reply. Returning false stops polling, which cancels the resync.
  interface Watcher {
    boolean goesOn(DatanodeRequest.SyncProgress progress);
  }

  private final Term term;
  private long round;

  public Syncs(Term term) {
    this.term = term;
    // Rounds must also increase across leaders, which may resync under the same command index.
    this.round = term.tenure() << 32;
  }

  /// Updates a current replica in place, taking each block from the first source that can read it.
  public CompletableFuture<DatanodeRequest.SyncProgress> reconcile(
      Extent extent, String node, long decision, long generation, List<String> sources) {
    var request =
        new DatanodeRequest.Sync(
            extent.pid(),
            decision,
            ++round,
            DatanodeRequest.SyncMode.RECONCILE,
            generation,
            0,
            extent.thin(),
            extent.pinned(),
            term.addresses(sources),
            0);
    return follow(node, () -> request, _ -> true);
  }

  /// Runs one round of copying to a replica that is not current.
  ///
  /// @param limited whether the rate limit applies; false while a writer is waiting
  CompletableFuture<DatanodeRequest.SyncProgress> copy(
      Extent extent,
      String node,
      long decision,
      DatanodeRequest.SyncMode mode,
      List<String> sources,
      BooleanSupplier limited,
      Watcher watcher) {
    long thisRound = ++round;
    var addresses = term.addresses(sources);
    long origin = term.state().parent(extent.pid()).map(Extent::pid).orElse(0L);
    return follow(
        node,
        () ->
            new DatanodeRequest.Sync(
                extent.pid(),
                decision,
                thisRound,
                mode,
                extent.generation(),
                origin,
                extent.thin(),
                extent.pinned(),
                addresses,
                limited.getAsBoolean() ? term.state().repairBytesPerSecond() : 0),
        watcher);
  }

  private CompletableFuture<DatanodeRequest.SyncProgress> follow(
      String node, Supplier<DatanodeRequest.Sync> request, Watcher watcher) {
    var result = new CompletableFuture<DatanodeRequest.SyncProgress>();
    poll(node, request, watcher, result);
    return result;
  }

  private void poll(
      String node,
      Supplier<DatanodeRequest.Sync> request,
      Watcher watcher,
      CompletableFuture<DatanodeRequest.SyncProgress> result) {
    term.when(
        term.ask(node, withStripe(request.get()), term.timings().replica().plusSeconds(2)),
        progress -> {
          if (!watcher.goesOn(progress) || progress.done()) {
            result.complete(progress);
          } else {
            poll(node, request, watcher, result);
          }
        },
        result::completeExceptionally);
  }

  /// Adds the stripe as a source, to reconstruct the blocks of a fragment that no replica can
  /// supply.
  private DatanodeRequest<DatanodeRequest.SyncProgress> withStripe(DatanodeRequest.Sync sync) {
    var stripe = term.state().stripes().ofFragment(sync.pid());
    if (stripe.isEmpty()
        || (sync.mode() != DatanodeRequest.SyncMode.RECONCILE && !sync.sources().isEmpty())) {
      return sync;
    }
    var sources = new ArrayList<>(sync.sources());
    sources.add(DatanodeRequest.SyncFragment.COMPUTED);
    return new DatanodeRequest.SyncFragment(
        sync.from(sources), stripe.get(), term.state().label(sync.pid()));
  }
}
