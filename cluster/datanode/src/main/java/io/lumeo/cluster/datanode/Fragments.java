package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.erasure.StripeReader;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest.Blocks;
import io.lumeo.cluster.protocol.DatanodeRequest.CheckRows;
import io.lumeo.cluster.protocol.DatanodeRequest.Checked;
import io.lumeo.cluster.protocol.DatanodeRequest.Data;
import io.lumeo.cluster.protocol.DatanodeRequest.Fetch;
import io.lumeo.cluster.protocol.DatanodeRequest.Mark;
import io.lumeo.cluster.protocol.DatanodeRequest.Survey;
import io.lumeo.cluster.protocol.DatanodeRequest.Surveyed;
import io.lumeo.cluster.protocol.DatanodeRequest.SyncFragment;
import io.lumeo.cluster.protocol.DatanodeRequest.SyncProgress;
import io.lumeo.cluster.protocol.Network;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Stripe;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Creates, repairs and verifies the fragments of erasure-coded extents. A fragment is resynced
/// like any replica, from a source that computes its blocks.
final class Fragments {
  private final SyncRound.Context context;
  private final StripeReader reader;

  Fragments(SyncRound.Context context) {
    this.context = context;
    var settings = context.settings();
    this.reader =
        new StripeReader(
            context.loop(), context.network(), settings.geometry(), settings.timings());
  }

  CompletableFuture<SyncProgress> sync(SyncFragment order) throws ClusterException {
    var stripe = checked(order.stripe());
    int fragment =
        stripe.fragments().stream()
            .filter(extent -> extent.pid() == order.sync().pid())
            .findFirst()
            .orElseThrow(() -> invalid("the extent is not one of its fragments"))
            .index();
    var computing =
        new SyncRound.Context(
            context.loop(),
            new ComputedSource(stripe, fragment, order.label()),
            context.settings(),
            context.table(),
            context.mover(),
            context.reservations(),
            context.limit(),
            context.copiedBytes());
    return new Syncs(computing).sync(order.sync());
  }

  CompletableFuture<Checked> check(CheckRows order) throws ClusterException {
    var stripe = checked(order.stripe());
    if (order.first() < 0 || order.first() >= stripe.rows()) {
      throw invalid("it has no row " + order.first());
    }
    return check(stripe, order.first(), context.loop().nanos());
  }

  private CompletableFuture<Checked> check(Stripe stripe, int row, long beganNanos) {
    return reader
        .check(stripe, row)
        .thenCompose(found -> {
          if (!found.unread().isEmpty()) {
            return failedFuture(found.unread().getFirst().failure());
          }
          long spentNanos = context.loop().nanos() - beganNanos;
          return found.consistent()
                  && row + 1 < stripe.rows()
                  && spentNanos < context.settings().timings().heartbeat().toNanos()
              ? check(stripe, row + 1, beganNanos)
              : completedFuture(new Checked(found.consistent(), row + 1));
        });
  }

  private Stripe checked(Stripe stripe) throws ClusterException {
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

  private static ClusterException invalid(String why) {
    return new ClusterException(Code.INVALID, "invalid stripe: " + why);
  }

  /// A transport with one virtual address that acts as a datanode holding the fragment.
  private final class ComputedSource implements Network {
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
        String address, Request<R> request, Duration timeout) {
      if (!address.equals(SyncFragment.COMPUTED)) {
        return context.network().call(address, request, timeout);
      }
      return (CompletableFuture<R>)
          switch (request) {
            case Survey _ -> completedFuture(survey());
            case Fetch fetch -> fetch(fetch);
            default -> throw new AssertionError("unexpected resync request: " + request);
          };
    }

    private Surveyed survey() {
      var mapped = new BitSet();
      mapped.set(0, stripe.blocksOf(fragment));
      return new Surveyed(new Mark(0, 0), Blocks.of(mapped), null, label);
    }

    private CompletableFuture<Data> fetch(Fetch fetch) {
      return reader
          .compute(stripe, fragment, fetch.block())
          .thenApply(bytes -> isThere(bytes, fetch) ? Reads.NO_BYTES : new Data(bytes));
    }

    private static boolean isThere(MemorySegment bytes, Fetch fetch) {
      var there = fetch.sha256();
      return there != null && there.equals(Reads.sha256(bytes.toArray(ValueLayout.JAVA_BYTE)));
    }
  }
}
