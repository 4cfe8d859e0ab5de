package io.lumeo.thin;

import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// A task that runs concurrently with a test and propagates its failure.
public final class BackgroundTask implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = TestTimeouts.HANG.toSeconds();

  /// The task's body.
  @FunctionalInterface
  public interface Work {
    void run() throws IOException;
  }

  private final FutureTask<Void> task;
  private final Thread thread;

  private BackgroundTask(Work work) {
    task =
        new FutureTask<>(() -> {
          work.run();
          return null;
        });
    thread = Thread.ofPlatform().daemon().start(task);
  }

  static BackgroundTask run(Work work) {
    return new BackgroundTask(work);
  }

  boolean isDone() {
    return task.isDone();
  }

  Thread thread() {
    return thread;
  }

  /// Waits for the task and rethrows its failure.
  void join() throws IOException {
    try {
      task.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException io) {
        throw io;
      }
      throw new AssertionError(e.getCause());
    } catch (InterruptedException | TimeoutException e) {
      throw new AssertionError("not done in time; it is at " + where(), e);
    }
  }

  private String where() {
    var text = new StringBuilder();
    for (var frame : thread.getStackTrace()) {
      text.append("\n  ").append(frame);
    }
    return text.toString();
  }

  /// Waits for the task and ignores its outcome: either [#join] has reported it, or the test is
  /// already failing.
  @Override
  public void close() {
    try {
      thread.join(TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
