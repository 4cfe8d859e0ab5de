package io.lumeo.service.change;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.UserInteraction;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The progress of a plan, which also cancels it at the requester's timeout.
final class PlanProgress implements ProgressMonitor {
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

  private final UserInteraction requester;
  private final ProgressMonitor listener;
  private volatile @Nullable Long startNanos;

  private PlanProgress(UserInteraction requester, ProgressMonitor listener) {
    this.requester = requester;
    this.listener = listener;
  }

  @FunctionalInterface
  interface PlanAttempt<T> {
    T run(PlanProgress progress) throws IOException;
  }

  /// Runs the work. An attempt that finds its object busy has changed nothing, so it is repeated.
  static <T> T runWithRetries(UserInteraction requester, PlanAttempt<T> work) throws IOException {
    var retries = new RetryWindow(requester.busyTimeout(), RETRY_INTERVAL);
    while (true) {
      try (var listener = requester.progress(ProgressActivity.STEPS)) {
        return work.run(new PlanProgress(requester, listener));
      } catch (StorageException.Busy busy) {
        if (requester.busyTimeout().isZero()
            || requester.stop().isRequested()
            || !retries.awaitNextAttempt()) {
          throw busy;
        }
      } catch (StorageException.Cancelled cancelled) {
        throw requester.timeout() == null || requester.stop().isRequested()
            ? cancelled
            : new StorageException.TimedOut("timed out: " + cancelled.getMessage());
      }
    }
  }

  /// Called after confirmation: at a prompt, Ctrl-C must end the process and time does not count.
  void start() {
    requester.stop().arm();
    startNanos = System.nanoTime();
  }

  @Override
  public void report(String what, long done, long total) {
    listener.report(what, done, total);
  }

  @Override
  public boolean isCancelled() {
    var start = startNanos;
    var timeout = requester.timeout();
    return listener.isCancelled()
        || (timeout != null && start != null && System.nanoTime() - start >= timeout.toNanos());
  }
}
