package io.lumeo.copies.buckets;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Cancelled;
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
final class Requests implements AutoCloseable {
  private static final int AT_ONCE = 4;
  private static final long LOOK_FOR_STOP_MILLIS = 200;

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Deque<Future<Result>> running = new ArrayDeque<>();
  private final ProgressMonitor progress;

  /// A request, which runs on its own thread.
  @FunctionalInterface
  interface Request {
    Result run() throws StorageFailure;
  }

  /// A callback that runs on the caller's thread after its request.
  @FunctionalInterface
  interface Result {
    void take() throws StorageFailure;
  }

  /// @param progress signals cancellation
  Requests(ProgressMonitor progress) {
    this.progress = progress;
  }

  /// Starts a request, first waiting for the oldest one if the limit is reached.
  void submit(Request request) throws StorageFailure {
    checkNotStopped();
    if (running.size() == AT_ONCE) {
      awaitOldest().take();
    }
    running.add(threads.submit(request::run));
  }

  /// Waits for all requests.
  void finish() throws StorageFailure {
    while (!running.isEmpty()) {
      awaitOldest().take();
    }
  }

  void checkNotStopped() throws Cancelled {
    if (progress.isCancelled()) {
      throw stopped();
    }
  }

  /// Interrupts the running requests and waits for their threads.
  @Override
  public void close() {
    threads.shutdownNow();
    threads.close();
  }

  private Result awaitOldest() throws StorageFailure {
    var oldest = running.removeFirst();
    while (true) {
      try {
        return oldest.get(LOOK_FOR_STOP_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException _) {
        checkNotStopped();
      } catch (ExecutionException e) {
        if (e.getCause() instanceof StorageFailure failure) {
          throw failure;
        }
        throw new IllegalStateException(e.getCause());
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw stopped();
      }
    }
  }

  private static Cancelled stopped() {
    return new Cancelled("the operation was cancelled; data that was already transferred is not sent again");
  }
}
