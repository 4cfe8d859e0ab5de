package io.lumeo.cluster.master.files;

import io.lumeo.cluster.metadata.FileNamespace;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.EventLoop;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Runs queries of the [FileNamespace] off the event loop. A stalled disk holds only a few threads,
/// and a limited queue. Confined to the loop.
public final class FileQueryRunner {
  private static final int MAX_RUNNING = 8;
  private static final int MAX_QUEUED = 10_000;

  private final EventLoop loop;
  private final FileNamespace namespace;
  private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
  private int running;

  public FileQueryRunner(EventLoop loop, FileNamespace namespace) {
    this.loop = loop;
    this.namespace = namespace;
  }

  /// Runs a query. If the store has failed, the result is `NOT_LEADER`, so that the client tries
  /// another master.
  public <T> CompletableFuture<T> run(Function<FileNamespace, T> query) {
    if (queue.size() >= MAX_QUEUED) {
      return ClusterException.failure(
          ClusterException.Code.BUSY,
          "the master's metadata disk is not keeping up with queries; try again later");
    }
    var result = new CompletableFuture<T>();
    queue.add(() ->
        loop.onComplete(
            loop.runBlocking(() -> execute(query)),
            value -> {
              finish();
              result.complete(value);
            },
            failure -> {
              finish();
              result.completeExceptionally(failure);
            }));
    startNext();
    return result;
  }

  private <T> T execute(Function<FileNamespace, T> query) throws ClusterException {
    try {
      return query.apply(namespace);
    } catch (UncheckedIOException e) {
      throw new ClusterException(ClusterException.Code.NOT_LEADER, String.valueOf(e.getMessage()));
    }
  }

  private void finish() {
    running--;
    startNext();
  }

  private void startNext() {
    if (running < MAX_RUNNING && !queue.isEmpty()) {
      running++;
      queue.remove().run();
    }
  }
}
