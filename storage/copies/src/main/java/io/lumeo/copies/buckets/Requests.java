package io.lumeo.copies.buckets;

import io.lumeo.common.Progress;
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

/// Runs a few requests to a store at once, and takes their results in order on the caller's thread.
/// For one thread.
final class Requests implements AutoCloseable {
  private static final int AT_ONCE = 4;
  private static final long LOOK_FOR_STOP_MILLIS = 200;

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Deque<Future<Result>> running = new ArrayDeque<>();
  private final Progress progress;

  /// Runs on a thread of its own.
  @FunctionalInterface
  interface Request {
    Result run() throws StorageFailure;
  }

  /// What the caller's thread does when a request has ended.
  @FunctionalInterface
  interface Result {
    void take() throws StorageFailure;
  }

  /// @param progress says whether to stop
  Requests(Progress progress) {
    this.progress = progress;
  }

  /// Starts a request, after waiting for the oldest if enough are running.
  void submit(Request request) throws StorageFailure {
    checkNotStopped();
    if (running.size() == AT_ONCE) {
      awaitOldest().take();
    }
    running.add(threads.submit(request::run));
  }

  /// Waits for all.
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

  /// Interrupts those that still run, and waits for their threads.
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
    return new Cancelled("it was stopped; what has arrived does not travel again");
  }
}
