package io.lumeo.cluster.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.erasure.RowCheck;
import io.lumeo.cluster.erasure.StripeReader;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Stripe;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Reads erasure-coded segments for [SegmentReader].
final class CodedReader {
  private record Row(Stripe stripe, int number) {}

  private final StripeReader stripes;
  private final int blockBytes;

  /// Neighboring chunks are checked concurrently and share rows.
  private final Map<Row, CompletableFuture<RowCheck>> checking = new HashMap<>();

  CodedReader(Surroundings around) {
    stripes =
        new StripeReader(around.loop(), around.network(), around.geometry(), around.timings());
    blockBytes = around.geometry().blockBytes();
  }

  CompletableFuture<MemorySegment> read(Chunk chunk, Stripe stripe) {
    return Surroundings.recover(
            stripes.read(stripe, chunk.offset(), chunk.lengthBytes()),
            failure ->
                unreadable(
                    chunk, failure.code() == Code.DAMAGED, String.valueOf(failure.getMessage())))
        .thenCompose(
            bytes -> chunk.matches(bytes) ? completedFuture(bytes) : readWithout(chunk, stripe, 0));
  }

  /// Reads every fragment, parity too.
  CompletableFuture<List<Flaw>> check(Chunk chunk, Stripe stripe) {
    var flaws = new LinkedHashSet<Flaw>();
    for (var fragment : stripe.fragments()) {
      if (fragment.current().isEmpty()) {
        flaws.add(Flaw.of(chunk, "", false, name(stripe, fragment.index()) + " is missing"));
      }
    }
    var checks = new ArrayList<CompletableFuture<?>>();
    int rowBytes = stripe.data() * blockBytes;
    int last = (chunk.offset() + chunk.lengthBytes() - 1) / rowBytes;
    for (int row = chunk.offset() / rowBytes; row <= last; row++) {
      checks.add(
          check(new Row(stripe, row))
              .thenAccept(found -> flaws.addAll(flaws(chunk, stripe, found))));
    }
    checks.add(
        Surroundings.recover(
            read(chunk, stripe).thenApply(_ -> false),
            failure -> {
              boolean damaged = failure.code() == Code.DAMAGED;
              return completedFuture(
                  flaws.add(Flaw.of(chunk, "", damaged, "too few intact fragments to read this range")));
            }));
    return Surroundings.all(checks).thenApply(_ -> List.copyOf(flaws));
  }

  /// Excludes each fragment in turn, using the upload checksum to find the silently corrupted one.
  private CompletableFuture<MemorySegment> readWithout(Chunk chunk, Stripe stripe, int suspect) {
    if (suspect == stripe.fragments().size()) {
      return unreadable(chunk, true, "its fragments do not match the uploaded data");
    }
    var read = stripes.read(stripe.without(suspect), chunk.offset(), chunk.lengthBytes());
    return Surroundings.recover(read.thenApply(chunk::matches), _ -> completedFuture(false))
        .thenCompose(right -> right ? read : readWithout(chunk, stripe, suspect + 1));
  }

  private CompletableFuture<RowCheck> check(Row row) {
    var running = checking.computeIfAbsent(row, _ -> stripes.check(row.stripe(), row.number()));
    return Surroundings.andFinally(running, () -> checking.remove(row, running));
  }

  private static List<Flaw> flaws(Chunk chunk, Stripe stripe, RowCheck found) {
    var flaws = new ArrayList<Flaw>();
    for (var unread : found.unread()) {
      boolean damaged = unread.failure().code() == Code.DAMAGED;
      var problem = name(stripe, unread.fragment()) + (damaged ? " is damaged" : " cannot be read");
      flaws.add(Flaw.of(chunk, unread.node(), damaged, problem));
    }
    if (!found.consistent()) {
      flaws.add(Flaw.ofSilentDamage(chunk, "", "the fragments are inconsistent"));
    }
    return flaws;
  }

  private static String name(Stripe stripe, int fragment) {
    return "fragment %d of %s (extent %d)"
        .formatted(fragment + 1, stripe.code(), stripe.fragments().get(fragment).pid());
  }

  private static CompletableFuture<MemorySegment> unreadable(
      Chunk chunk, boolean damaged, String why) {
    return ClusterException.failure(
        damaged ? Code.DAMAGED : Code.FAILED,
        "cannot read segment %d at file offset %d: %s; %s"
            .formatted(
                chunk.segment().id(),
                chunk.position(),
                why,
                damaged ? "upload the file again" : "start the datanodes that are down"));
  }
}
