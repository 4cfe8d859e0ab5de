package io.lumeo.copies.restic;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.content.JobMemory;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Runs a bounded number of tasks concurrently, and handles their results in order on the caller's
/// thread. Not thread-safe.
public final class TaskPipeline implements AutoCloseable {
  private static final long CANCEL_POLL_MILLIS = 200;

  private final ExecutorService threads =
      Executors.newCachedThreadPool(Thread.ofPlatform().name("backup-", 0).daemon().factory());

  private final Deque<Future<Completion>> running = new ArrayDeque<>();
  private final int limit;
  private final ProgressMonitor progress;
  private boolean isTransfer;
  private JobMemory.@Nullable Reservation admission;

  /// A task, which runs on another thread.
  @FunctionalInterface
  public interface Task {
    /// Runs the task.
    ///
    /// @throws StorageException to fail the call that awaits it
    Completion run() throws StorageException;
  }

  /// A callback that runs on the caller's thread after its task.
  @FunctionalInterface
  public interface Completion {
    /// Handles the task's result.
    ///
    /// @throws StorageException to fail the call that awaits it
    void complete() throws StorageException;
  }

  /// @param limit the number of tasks that run at once
  /// @param progress signals cancellation
  public TaskPipeline(int limit, ProgressMonitor progress) {
    this.limit = limit;
    this.progress = progress;
  }

  /// Creates the pipeline that moves a job's data. Its first task waits for the job's
  /// [turn][JobMemory#admit].
  public static TaskPipeline forTransfer(int limit, ProgressMonitor progress) {
    var pipeline = new TaskPipeline(limit, progress);
    pipeline.isTransfer = true;
    return pipeline;
  }

  /// Starts a task, first waiting for the oldest one if the limit is reached.
  ///
  /// @throws StorageException if an earlier task has failed, or the work is cancelled
  public void submit(Task task) throws StorageException {
    checkNotCancelled(progress);
    if (running.size() == limit) {
      awaitOldest().complete();
    }
    if (admission != null) {
      admission.renew();
    } else if (isTransfer) {
      admission = JobMemory.admit(progress);
    }
    JobMemory.require(0, "the work on this repository");
    running.add(threads.submit(task::run));
  }

  /// Waits for all tasks.
  ///
  /// @throws StorageException if one has failed, or the work is cancelled
  public void awaitAll() throws StorageException {
    while (!running.isEmpty()) {
      awaitOldest().complete();
    }
  }

  /// Interrupts the running tasks and waits for their threads.
  @Override
  public void close() {
    threads.shutdownNow();
    threads.close();
    if (admission != null) {
      admission.close();
    }
  }

  static void checkNotCancelled(ProgressMonitor progress) throws Cancelled {
    if (progress.isCancelled()) {
      throw cancelled();
    }
  }

  private Completion awaitOldest() throws StorageException {
    var oldest = running.removeFirst();
    while (true) {
      try {
        return oldest.get(CANCEL_POLL_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException _) {
        checkNotCancelled(progress);
      } catch (ExecutionException e) {
        if (e.getCause() instanceof StorageException failure) {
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
        "the operation was cancelled; repeat it to resume from the last completed object");
  }
}
