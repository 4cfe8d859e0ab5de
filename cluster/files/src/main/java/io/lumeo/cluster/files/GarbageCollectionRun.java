package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.ClusterFileStats;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One requested garbage collection. After the sparse segments it visits the others once, from the
/// newest down, so it never compacts its own copies.
final class GarbageCollectionRun {
  /// In scans. Datanodes free an emptied segment asynchronously.
  private static final int MAX_WAITS_FOR_SPACE = 6;

  private final FileClientContext context;
  private final SegmentCompactor compactor;
  private final Supplier<CompletableFuture<Ack>> release;
  private final BiConsumer<Long, Long> progress;
  private final CompletableFuture<ClusterFileStats> result = new CompletableFuture<>();
  private long sparse;
  private long done;

  GarbageCollectionRun(
      FileClientContext context,
      SegmentCompactor compactor,
      Supplier<CompletableFuture<Ack>> release,
      BiConsumer<Long, Long> progress) {
    this.context = context;
    this.compactor = compactor;
    this.release = release;
    this.progress = progress;
  }

  CompletableFuture<ClusterFileStats> start() {
    sweep(stats -> {
      sparse = stats.sparseSegments();
      compact(null, 0);
    });
    return result;
  }

  private void compact(@Nullable Long below, int waits) {
    context
        .loop()
        .onComplete(
            compactor.claim(below),
            segment -> {
              if (segment != 0) {
                evacuate(segment, below == null ? null : segment, 0);
              } else if (below == null) {
                compact(Long.MAX_VALUE, 0);
              } else {
                sweep(stats -> finish(stats, 0));
              }
            },
            failure -> retryIfFull(failure, waits, () -> compact(below, waits + 1)));
  }

  private void evacuate(long segment, @Nullable Long next, int waits) {
    context
        .loop()
        .onComplete(
            compactor.evacuate(segment),
            _ -> {
              done++;
              progress.accept(done, Math.max(done, sparse));
              compact(next, 0);
            },
            failure -> retryIfFull(failure, waits, () -> evacuate(segment, next, waits + 1)));
  }

  /// Succeeds only once uploads are accepted.
  private void finish(ClusterFileStats stats, int waits) {
    context
        .loop()
        .onComplete(
            context.callMaster(new ClusterFileRequest.GetWriteCapacity()),
            capacity -> {
              if (capacity.full()) {
                var problem = ClusterProblemFactory.uploadsRefused(stats);
                var failure =
                    new ClusterException(
                        ClusterException.Code.NO_SPACE, problem.title(), null, problem.remedies());
                retryIfFull(failure, waits, () -> finish(stats, waits + 1));
              } else {
                result.complete(stats);
              }
            },
            result::completeExceptionally);
  }

  private void retryIfFull(ClusterException failure, int waits, Runnable retry) {
    if (failure.code() == ClusterException.Code.NO_SPACE && waits < MAX_WAITS_FOR_SPACE) {
      sweep(_ -> context.loop().schedule(context.timings().scan(), retry));
    } else {
      result.completeExceptionally(failure);
    }
  }

  private void sweep(Consumer<ClusterFileStats> next) {
    context
        .loop()
        .onComplete(
            release.get().thenCompose(_ -> context.callMaster(new ClusterFileRequest.Collect())),
            next,
            result::completeExceptionally);
  }
}
