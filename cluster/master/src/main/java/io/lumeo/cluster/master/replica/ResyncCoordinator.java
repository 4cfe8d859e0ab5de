package io.lumeo.cluster.master.replica;

import io.lumeo.cluster.master.term.TermContext;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.DatanodeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Starts resyncs on datanodes and polls them until they finish.
public final class ResyncCoordinator {
  /// A listener for each progress reply. Returning false stops polling, which cancels the resync.
  public interface ProgressListener {
    boolean onProgress(DatanodeRequest.ResyncProgress progress);
  }

  private final TermContext term;
  private long round;

  public ResyncCoordinator(TermContext term) {
    this.term = term;
    // Rounds must also increase across leaders, which may resync under the same command index.
    this.round = term.leaderEpoch() << 32;
  }

  /// Updates a current replica in place, taking each block from the first source that can read it.
  public CompletableFuture<DatanodeRequest.ResyncProgress> reconcile(
      ExtentMetadata extent,
      String node,
      long commandIndex,
      long generation,
      List<String> sources) {
    var request =
        new DatanodeRequest.Resync(
            extent.pid(),
            commandIndex,
            ++round,
            DatanodeRequest.ResyncMode.RECONCILE,
            generation,
            0,
            extent.thin(),
            extent.pinned(),
            term.addresses(sources),
            0);
    return pollUntilDone(node, () -> request, _ -> true);
  }

  /// Runs one round of copying to a replica that is not current.
  ///
  /// @param throttled whether the rate limit applies; false while a writer is waiting
  public CompletableFuture<DatanodeRequest.ResyncProgress> copy(
      ExtentMetadata extent,
      String node,
      long commandIndex,
      DatanodeRequest.ResyncMode mode,
      List<String> sources,
      BooleanSupplier throttled,
      ProgressListener listener) {
    long thisRound = ++round;
    var addresses = term.addresses(sources);
    long origin = term.state().parent(extent.pid()).map(ExtentMetadata::pid).orElse(0L);
    return pollUntilDone(
        node,
        () ->
            new DatanodeRequest.Resync(
                extent.pid(),
                commandIndex,
                thisRound,
                mode,
                extent.generation(),
                origin,
                extent.thin(),
                extent.pinned(),
                addresses,
                throttled.getAsBoolean() ? term.state().repairBytesPerSecond() : 0),
        listener);
  }

  private CompletableFuture<DatanodeRequest.ResyncProgress> pollUntilDone(
      String node, Supplier<DatanodeRequest.Resync> request, ProgressListener listener) {
    var result = new CompletableFuture<DatanodeRequest.ResyncProgress>();
    poll(node, request, listener, result);
    return result;
  }

  private void poll(
      String node,
      Supplier<DatanodeRequest.Resync> request,
      ProgressListener listener,
      CompletableFuture<DatanodeRequest.ResyncProgress> result) {
    term.onComplete(
        term.callDatanode(node, withStripe(request.get()), term.timings().replica().plusSeconds(2)),
        progress -> {
          if (!listener.onProgress(progress) || progress.done()) {
            result.complete(progress);
          } else {
            poll(node, request, listener, result);
          }
        },
        result::completeExceptionally);
  }

  /// Adds the stripe as a source, to reconstruct the blocks of a fragment that no replica can
  /// supply.
  private DatanodeRequest<DatanodeRequest.ResyncProgress> withStripe(
      DatanodeRequest.Resync resync) {
    var stripe = term.state().stripes().ofFragment(resync.pid());
    if (stripe.isEmpty()
        || (resync.mode() != DatanodeRequest.ResyncMode.RECONCILE && !resync.sources().isEmpty())) {
      return resync;
    }
    var sources = new ArrayList<>(resync.sources());
    sources.add(DatanodeRequest.ResyncFragment.COMPUTED);
    return new DatanodeRequest.ResyncFragment(
        resync.withSources(sources), stripe.get(), term.state().label(resync.pid()));
  }
}
