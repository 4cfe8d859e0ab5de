package io.lumeo.thin.disk;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/// Runs the blocking transfers of one request side by side.
public final class ConcurrentIo {
  /// Stands for all other threads, which cannot use a confined segment. Never started.
  private static final Thread OTHER_THREAD = Thread.ofPlatform().unstarted(() -> {});

  /// The threads that all requests of this process may borrow.
  static final int MAX_THREADS = 128;

  private static final Semaphore THREADS = new Semaphore(MAX_THREADS);

  /// One transfer.
  @FunctionalInterface
  public interface Transfer {
    /// Transfers the data.
    void run() throws IOException;
  }

  private ConcurrentIo() {}

  /// Returns whether transfers on other threads may use a buffer.
  public static boolean canShare(MemorySegment buffer) {
    return buffer.isAccessibleBy(OTHER_THREAD);
  }

  /// Runs the first transfer on the calling thread, and the others on `executor` as far as it has
  /// threads. Returns or throws only when all have ended, so that none outlives its buffer or
  /// locks.
  ///
  /// @throws IOException the failure of the first transfer that failed
  public static void runAll(List<Transfer> transfers, Executor executor) throws IOException {
    if (transfers.size() <= 1) {
      for (var only : transfers) {
        only.run();
      }
      return;
    }
    var tasks = transfers.stream().map(Task::new).toArray(Task[]::new);
    for (int i = tasks.length - 1; i > 0; i--) {
      if (!tryStart(tasks[i], executor)) {
        tasks[i].run();
      }
    }
    tasks[0].run();
    for (var task : tasks) {
      task.done.join();
    }
    for (var task : tasks) {
      task.rethrow();
    }
  }

  private static boolean tryStart(Task task, Executor executor) {
    if (!THREADS.tryAcquire()) {
      return false;
    }
    try {
      executor.execute(() -> {
        try {
          task.run();
        } finally {
          THREADS.release();
        }
      });
      return true;
    } catch (OutOfMemoryError | RejectedExecutionException _) {
      THREADS.release();
      return false;
    }
  }

  private static final class Task implements Runnable {
    private final Transfer transfer;
    private final CompletableFuture<Boolean> done = new CompletableFuture<>();
    private @Nullable Throwable failure;

    Task(Transfer transfer) {
      this.transfer = transfer;
    }

    @Override
    public void run() {
      try {
        transfer.run();
      } catch (IOException | RuntimeException | Error e) {
        failure = e;
      } finally {
        done.complete(true);
      }
    }

    void rethrow() throws IOException {
      switch (failure) {
        case null -> {}
        case IOException e -> throw e;
        case RuntimeException e -> throw e;
        default -> throw (Error) failure;
      }
    }
  }
}
