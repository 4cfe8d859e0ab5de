package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.erasure.StripeReader;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.BlockBitmap;
import io.lumeo.cluster.protocol.DatanodeRequest.ChangeCursor;
import io.lumeo.cluster.protocol.DatanodeRequest.ChangedBlocksReply;
import io.lumeo.cluster.protocol.DatanodeRequest.DataReply;
import io.lumeo.cluster.protocol.DatanodeRequest.FetchBlock;
import io.lumeo.cluster.protocol.DatanodeRequest.GetChangedBlocks;
import io.lumeo.cluster.protocol.DatanodeRequest.ResyncFragment;
import io.lumeo.cluster.protocol.DatanodeRequest.ResyncProgress;
import io.lumeo.cluster.protocol.DatanodeRequest.VerifyStripe;
import io.lumeo.cluster.protocol.DatanodeRequest.VerifyStripeReply;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.Stripe;
import java.time.Duration;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Creates, repairs and verifies the fragments of erasure-coded extents. A fragment is resynced
/// like any replica, from a source that computes its blocks.
final class ErasureFragmentHandler {
  private final ResyncRound.Context context;
  private final StripeReader reader;

  ErasureFragmentHandler(ResyncRound.Context context) {
    this.context = context;
    var settings = context.settings();
    this.reader =
        new StripeReader(
            context.loop(), context.network(), settings.geometry(), settings.timings());
  }

  CompletableFuture<ResyncProgress> resync(ResyncFragment command) throws ClusterException {
    var stripe = validate(command.stripe());
    int fragment =
        stripe.fragments().stream()
            .filter(extent -> extent.pid() == command.resync().pid())
            .findFirst()
            .orElseThrow(() -> invalid("the extent is not one of the stripe's fragments"))
            .index();
    var computing =
        new ResyncRound.Context(
            context.loop(),
            new ComputedSource(stripe, fragment, command.label()),
            context.settings(),
            context.table(),
            context.mover(),
            context.reservations(),
            context.limit(),
            context.background(),
            context.copiedBytes());
    return new ResyncHandler(computing).resync(command.resync());
  }

  CompletableFuture<VerifyStripeReply> check(VerifyStripe command) throws ClusterException {
    var stripe = validate(command.stripe());
    if (command.first() < 0 || command.first() >= stripe.rows()) {
      throw invalid("the stripe has no row " + command.first());
    }
    return check(stripe, command.first(), context.loop().nanos());
  }

  private CompletableFuture<VerifyStripeReply> check(Stripe stripe, int row, long beganNanos) {
    return reader
        .check(stripe, row)
        .thenCompose(found -> {
          if (!found.readFailures().isEmpty()) {
            return failedFuture(found.readFailures().getFirst().failure());
          }
          long spentNanos = context.loop().nanos() - beganNanos;
          return found.consistent()
                  && row + 1 < stripe.rows()
                  && spentNanos < context.settings().timings().heartbeat().toNanos()
              ? check(stripe, row + 1, beganNanos)
              : completedFuture(new VerifyStripeReply(found.consistent(), row + 1));
        });
  }

  private Stripe validate(Stripe stripe) throws ClusterException {
    var fragments = stripe.fragments();
    if (stripe.data() < 1
        || stripe.parity() < 1
        || fragments.size() > Stripe.MAX_FRAGMENTS
        || stripe.blocks() < 1
        || stripe.blocks() > context.settings().geometry().extentBlocks()
        || IntStream.range(0, fragments.size()).anyMatch(at -> fragments.get(at).index() != at)) {
      throw invalid("scheme %s with %d blocks".formatted(stripe.code(), stripe.blocks()));
    }
    return stripe;
  }

  private static ClusterException invalid(String reason) {
    return new ClusterException(Code.INVALID, "invalid stripe: " + reason);
  }

  /// A transport with one virtual address that acts as a datanode holding the fragment.
  private final class ComputedSource implements RpcTransport {
    private final Stripe stripe;
    private final int fragment;

    private final @Nullable ReplicaLabel label;

    ComputedSource(Stripe stripe, int fragment, @Nullable ReplicaLabel label) {
      this.label = label;
      this.stripe = stripe;
      this.fragment = fragment;
    }

    @Override
    @SuppressWarnings("unchecked") // each case gives the reply of its request
    public <R extends Record> CompletableFuture<R> call(
        String address, ClusterRequest<R> request, Duration timeout) {
      if (!address.equals(ResyncFragment.COMPUTED)) {
        return context.network().call(address, request, timeout);
      }
      return (CompletableFuture<R>)
          switch (request) {
            case GetChangedBlocks _ -> completedFuture(changedBlocks());
            case FetchBlock fetch -> fetch(fetch);
            default -> throw new AssertionError("unexpected resync request: " + request);
          };
    }

    private ChangedBlocksReply changedBlocks() {
      var mapped = new BitSet();
      mapped.set(0, stripe.blocksOf(fragment));
      return new ChangedBlocksReply(new ChangeCursor(0, 0), BlockBitmap.of(mapped), null, label);
    }

    private CompletableFuture<DataReply> fetch(FetchBlock fetch) {
      var computed = reader.compute(stripe, fragment, fetch.block(), fetch.count());
      var localHash = fetch.sha256();
      return localHash == null
          ? computed.thenApply(DataReply::new)
          : computed.thenCompose(bytes ->
              context.loop().runBlocking(() -> ReplicaReadHandler.reply(bytes, localHash)));
    }
  }
}
