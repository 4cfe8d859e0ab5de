package io.lumeo.cluster.consensus;

import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/// The thread that applies the log and takes and loads snapshots, in order. It waits for the disk,
/// so that the event loop need not. It holds no lock of Ratis, and so may run the loop's tasks.
final class ApplyThread implements LoopCaller, AutoCloseable {
  /// Bounds the heap that waiting entries use, however long the log is.
  static final int MAX_QUEUED_BYTES = 16 << 20;

  /// Roughly the size of Ratis's objects for one entry.
  private static final int ENTRY_OVERHEAD_BYTES = 2048;

  private static final long RECHECK_MILLIS = 100;

  private final Executor loop;
  private final Consumer<Throwable> onFailure;
  private final ExecutorService executor;
  private final Semaphore queueBytes = new Semaphore(MAX_QUEUED_BYTES);
  private volatile boolean stopped;
  private volatile long loopTimeoutNanos = Long.MAX_VALUE;

  /// @param onFailure called on an unchecked exception. A command may be half applied, so all later
  ///   tasks fail
  ApplyThread(String name, Executor loop, Consumer<Throwable> onFailure) {
    this.loop = loop;
    this.onFailure = onFailure;
    executor = Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name(name).factory());
  }

  <T> CompletableFuture<T> submit(ReplicatedLog.StateTask<T> task) {
    var result = new CompletableFuture<T>();
    try {
      executor.execute(() -> execute(task, result));
    } catch (RejectedExecutionException _) {
      result.completeExceptionally(stoppedError());
    }
    return result;
  }

  /// Submits the task for a log entry, and blocks while the queue is full. Not for the loop.
  <T> CompletableFuture<T> submitEntry(int sizeBytes, ReplicatedLog.StateTask<T> task) {
    int bytes = sizeBytes + ENTRY_OVERHEAD_BYTES;
    queueBytes.acquireUninterruptibly(bytes);
    return submit(task).whenComplete((_, _) -> queueBytes.release(bytes));
  }

  /// Runs a task after all earlier ones, and waits for it.
  <T> T await(ReplicatedLog.StateTask<T> task) throws IOException {
    try {
      return submit(task).get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the state machine");
    }
  }

  @Override
  @SuppressWarnings("unchecked") // the task throws no other checked exception
  public <T, E extends Exception> T call(Task<T, E> task) throws E {
    var future = new FutureTask<>(task::run);
    loop.execute(future);
    long startNanos = System.nanoTime();
    while (!stopped) {
      try {
        return future.get(RECHECK_MILLIS, TimeUnit.MILLISECONDS);
      } catch (ExecutionException e) {
        if (e.getCause() instanceof Error error) {
          throw error;
        }
        throw (E) e.getCause();
      } catch (TimeoutException | InterruptedException _) {
        if (System.nanoTime() - startNanos > loopTimeoutNanos) {
          stopped = true;
        }
      }
    }
    throw new CancellationException();
  }

  /// Stops if the loop ignores a task for this long. A loop that has failed drops its tasks, and
  /// Ratis would wait forever for its last snapshot.
  void limitLoopWait(Duration timeout) {
    loopTimeoutNanos = timeout.toNanos();
  }

  @Override
  public void close() {
    stopped = true;
    executor.shutdown();
  }

  private <T> void execute(ReplicatedLog.StateTask<T> task, CompletableFuture<T> result) {
    try {
      if (stopped) {
        throw stoppedError();
      }
      result.complete(task.run(this));
    } catch (IOException e) {
      result.completeExceptionally(e);
    } catch (RuntimeException | Error e) {
      if (!stopped) {
        stopped = true;
        onFailure.accept(
            e instanceof UncheckedIOException ? Objects.requireNonNull(e.getCause()) : e);
      }
      result.completeExceptionally(stoppedError());
    }
  }

  private static IOException stoppedError() {
    return new IOException("the state machine has stopped");
  }
}
