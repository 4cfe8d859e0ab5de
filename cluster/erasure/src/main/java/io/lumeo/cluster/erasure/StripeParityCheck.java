package io.lumeo.cluster.erasure;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.Stripe;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// The result of verifying one row of a [Stripe].
///
/// @param readFailures the fragment replicas that could not be read
/// @param consistent false if the blocks have valid checksums but do not match one another
public record StripeParityCheck(List<ReadFailure> readFailures, boolean consistent) {
  /// A failed read of a fragment replica.
  public record ReadFailure(int fragment, String node, ClusterException failure) {}

  private record Block(int fragment, Payload bytes) {}

  static CompletableFuture<StripeParityCheck> of(StripeReader reader, Stripe stripe, int row) {
    var blocks = new ArrayList<Block>();
    var unread = new ArrayList<ReadFailure>();
    var reads = new ArrayList<CompletableFuture<?>>();
    for (var fragment : stripe.fragments()) {
      for (var replica : fragment.current()) {
        reads.add(
            reader
                .fetchBlock(fragment, replica, row)
                .handle((bytes, thrown) ->
                    thrown == null
                        ? blocks.add(new Block(fragment.index(), bytes))
                        : unread.add(
                            new ReadFailure(
                                fragment.index(), replica.node(), ClusterException.of(thrown)))));
      }
    }
    var original = stripe.original();
    // All replicas of the original: one may have wrong bytes under a good checksum, and the others
    // are about to be deleted.
    var originals = new ArrayList<Block>();
    if (original != null) {
      for (int index = 0; index < stripe.data(); index++) {
        int fragment = index;
        reads.add(
            reader
                .originalCopies(stripe, original, row * stripe.data() + fragment)
                .thenAccept(
                    copies -> copies.forEach(it -> originals.add(new Block(fragment, it)))));
      }
    }
    return ClusterFutures.all(reads)
        .thenCompose(_ -> {
          var known = first(stripe.data(), original == null ? blocks : originals);
          blocks.addAll(originals);
          return reader
              .loop()
              .runBlocking(() -> {
                boolean consistent =
                    known.size() < stripe.data() || isConsistent(stripe, known, blocks);
                blocks.forEach(block -> block.bytes().release());
                return consistent;
              });
        })
        .thenApply(consistent -> new StripeParityCheck(List.copyOf(unread), consistent));
  }

  private static SortedMap<Integer, Payload> first(int fragments, List<Block> blocks) {
    var known = new TreeMap<Integer, Payload>();
    for (var block : blocks) {
      if (known.size() < fragments) {
        known.put(block.fragment(), block.bytes());
      }
    }
    return known;
  }

  /// Uses the Java engine, so that fragments encoded by ISA-L are verified independently.
  private static boolean isConsistent(
      Stripe stripe, SortedMap<Integer, Payload> known, List<Block> blocks) {
    var computed = new TreeMap<Integer, Payload>();
    for (var block : blocks) {
      if (!known.containsKey(block.fragment())) {
        computed.computeIfAbsent(
            block.fragment(), _ -> Payload.allocate((int) block.bytes().byteSize(), 0));
      }
    }
    var expected = StripeReader.segments(computed);
    new ReedSolomonCodec(stripe.data(), stripe.parity(), ErasureEngine.java())
        .compute(StripeReader.segments(known), expected);
    expected.putAll(StripeReader.segments(known));
    boolean consistent =
        blocks.stream()
            .allMatch(
                block -> block.bytes().segment().mismatch(expected.get(block.fragment())) < 0);
    computed.values().forEach(Payload::release);
    return consistent;
  }
}
