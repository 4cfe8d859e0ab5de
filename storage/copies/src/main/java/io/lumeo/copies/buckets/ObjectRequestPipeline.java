package io.lumeo.copies.buckets;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Cancelled;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Runs a bounded number of object store requests concurrently, and handles their results in order
/// on the caller's thread. Not thread-safe.
final class ObjectRequestPipeline implements AutoCloseable {
  private static final int MAX_IN_FLIGHT = 4;
  private static final long CANCEL_POLL_MILLIS = 200;

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Deque<Future<Completion>> running = new ArrayDeque<>();
  private final ProgressMonitor progress;

  /// A request, which runs on its own thread.
  @FunctionalInterface
  interface Request {
    Completion run() throws StorageSystemException;
  }

  /// A callback that runs on the caller's thread after its request.
  @FunctionalInterface
  interface Completion {
    void complete() throws StorageSystemException;
  }

  /// @param progress signals cancellation
  ObjectRequestPipeline(ProgressMonitor progress) {
    this.progress = progress;
  }

  /// Starts a request, first waiting for the oldest one if the limit is reached.
  void submit(Request request) throws StorageSystemException {
    checkNotCancelled();
    if (running.size() == MAX_IN_FLIGHT) {
      awaitOldest().complete();
    }
    running.add(threads.submit(request::run));
  }

  /// Waits for all requests.
  void awaitAll() throws StorageSystemException {
    while (!running.isEmpty()) {
      awaitOldest().complete();
    }
  }

  void checkNotCancelled() throws Cancelled {
    if (progress.isCancelled()) {
      throw cancelled();
    }
  }

  /// Interrupts the running requests and waits for their threads.
  @Override
  public void close() {
    threads.shutdownNow();
    threads.close();
  }

  private Completion awaitOldest() throws StorageSystemException {
    var oldest = running.removeFirst();
    while (true) {
      try {
        return oldest.get(CANCEL_POLL_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException _) {
        checkNotCancelled();
      } catch (ExecutionException e) {
        if (e.getCause() instanceof StorageSystemException failure) {
          throw failure;
        }
        throw new IllegalStateException(e.getCause());
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw cancelled();
      }
    }
  }

  private static Cancelled cancelled() {
    return new Cancelled(
        "the operation was cancelled; data that was already transferred is not sent again");
  }
}
