package io.lumeo.cluster.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.erasure.StripeParityCheck;
import io.lumeo.cluster.erasure.StripeReader;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.Stripe;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Reads erasure-coded segments for [FileSegmentReader].
final class ErasureCodedSegmentReader {
  private record Row(Stripe stripe, int number) {}

  private final StripeReader stripes;
  private final FileClientContext context;
  private final int blockBytes;

  /// Neighboring chunks are checked concurrently and share rows.
  private final Map<Row, CompletableFuture<StripeParityCheck>> checking = new HashMap<>();

  ErasureCodedSegmentReader(FileClientContext context) {
    stripes =
        new StripeReader(context.loop(), context.network(), context.geometry(), context.timings());
    this.context = context;
    blockBytes = context.geometry().blockBytes();
  }

  CompletableFuture<Payload> read(ChecksummedFileChunk chunk, Stripe stripe) {
    return ClusterFutures.recover(
            stripes.read(stripe, chunk.offset(), chunk.lengthBytes()),
            failure ->
                unreadable(
                    chunk,
                    failure.code() == Code.DAMAGED
                        ? Code.DAMAGED
                        : context.outages().failureCode(stripes.hasUnresponsiveNode(stripe)),
                    String.valueOf(failure.getMessage())))
        .thenCompose(bytes -> chunk.verify(bytes, context))
        .thenCompose(intact ->
            intact.isPresent() ? completedFuture(intact.get()) : readWithout(chunk, stripe, 0));
  }

  /// Reads every fragment, parity too.
  CompletableFuture<List<DamagedFileRange>> check(ChecksummedFileChunk chunk, Stripe stripe) {
    var defects = new LinkedHashSet<DamagedFileRange>();
    for (var fragment : stripe.fragments()) {
      if (fragment.current().isEmpty()) {
        defects.add(
            DamagedFileRange.of(chunk, "", false, name(stripe, fragment.index()) + " is missing"));
      }
    }
    var checks = new ArrayList<CompletableFuture<?>>();
    int rowBytes = stripe.data() * blockBytes;
    int last = (chunk.offset() + chunk.lengthBytes() - 1) / rowBytes;
    for (int row = chunk.offset() / rowBytes; row <= last; row++) {
      checks.add(
          check(new Row(stripe, row))
              .thenAccept(found -> defects.addAll(defects(chunk, stripe, found))));
    }
    checks.add(
        ClusterFutures.recover(
            read(chunk, stripe)
                .thenApply(bytes -> {
                  bytes.release();
                  return false;
                }),
            failure -> {
              boolean damaged = failure.code() == Code.DAMAGED;
              return completedFuture(
                  defects.add(
                      DamagedFileRange.of(
                          chunk, "", damaged, "too few intact fragments to read this range")));
            }));
    return ClusterFutures.all(checks).thenApply(_ -> List.copyOf(defects));
  }

  /// Excludes each fragment in turn, using the upload checksum to find the silently corrupted one.
  private CompletableFuture<Payload> readWithout(
      ChecksummedFileChunk chunk, Stripe stripe, int suspect) {
    if (suspect == stripe.fragments().size()) {
      return unreadable(chunk, Code.DAMAGED, "its fragments do not match the uploaded data");
    }
    var read = stripes.read(stripe.withoutFragment(suspect), chunk.offset(), chunk.lengthBytes());
    return ClusterFutures.recover(
            read.thenCompose(bytes -> chunk.verify(bytes, context)),
            _ -> completedFuture(Optional.empty()))
        .thenCompose(intact ->
            intact.isPresent()
                ? completedFuture(intact.get())
                : readWithout(chunk, stripe, suspect + 1));
  }

  private CompletableFuture<StripeParityCheck> check(Row row) {
    var running = checking.computeIfAbsent(row, _ -> stripes.check(row.stripe(), row.number()));
    return ClusterFutures.andFinally(running, () -> checking.remove(row, running));
  }

  private static List<DamagedFileRange> defects(
      ChecksummedFileChunk chunk, Stripe stripe, StripeParityCheck found) {
    var defects = new ArrayList<DamagedFileRange>();
    for (var unread : found.readFailures()) {
      boolean damaged = unread.failure().code() == Code.DAMAGED;
      var problem = name(stripe, unread.fragment()) + (damaged ? " is damaged" : " cannot be read");
      defects.add(DamagedFileRange.of(chunk, unread.node(), damaged, problem));
    }
    if (!found.consistent()) {
      defects.add(DamagedFileRange.ofSilentDamage(chunk, "", "the fragments are inconsistent"));
    }
    return defects;
  }

  private static String name(Stripe stripe, int fragment) {
    return "fragment %d of %s (extent %d)"
        .formatted(fragment + 1, stripe.code(), stripe.fragments().get(fragment).pid());
  }

  private static <T> CompletableFuture<T> unreadable(
      ChecksummedFileChunk chunk, Code code, String reason) {
    return ClusterException.failure(
        code,
        "cannot read segment %d at file offset %d: %s; %s"
            .formatted(
                chunk.segment().id(),
                chunk.position(),
                reason,
                code == Code.DAMAGED
                    ? "upload the file again"
                    : "start the datanodes that are down"));
  }
}
