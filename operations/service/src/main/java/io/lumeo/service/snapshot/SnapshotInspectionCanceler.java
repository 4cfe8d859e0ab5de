package io.lumeo.service.snapshot;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.service.CloseableProgressMonitor;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.StopSignal;
import io.lumeo.service.UserInteraction;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Cancels an inspection on Ctrl-C or SIGTERM and lets it detach its devices.
///
/// An inspection checks for cancellation between steps. If it does not check soon, it is blocked on
/// a program that received no signal, and is interrupted. Once it has checked, it is cleaning up
/// and is left alone.
final class SnapshotInspectionCanceler implements ProgressMonitor, AutoCloseable {
  private static final Duration GRACE = Duration.ofSeconds(2);

  private final StopSignal stop;
  private final CloseableProgressMonitor listener;
  private final Thread worker = Thread.currentThread();
  private final CountDownLatch ending = new CountDownLatch(1);

  private SnapshotInspectionCanceler(StopSignal stop, CloseableProgressMonitor listener) {
    this.listener = listener;
    this.stop = stop;
  }

  /// For an inspection on this thread, which also closes it.
  static SnapshotInspectionCanceler arm(UserInteraction requester) {
    var stop = requester.stop();
    stop.arm();
    var armed = new SnapshotInspectionCanceler(stop, requester.progress(ProgressActivity.STEPS));
    Thread.ofPlatform().daemon().name("inspection stop").start(armed::awaitSignal);
    return armed;
  }

  private void awaitSignal() {
    stop.await();
    try {
      if (stop.isRequested() && !ending.await(GRACE.toMillis(), TimeUnit.MILLISECONDS)) {
        interruptWorker();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void interruptWorker() {
    if (ending.getCount() > 0) {
      worker.interrupt();
    }
  }

  @Override
  public void report(String what, long done, long total) {
    listener.report(what, done, total);
  }

  @Override
  public boolean isCancelled() {
    boolean isRequested = stop.isRequested() || listener.isCancelled();
    if (isRequested) {
      ending.countDown();
    }
    return isRequested;
  }

  /// Clears the interrupt so that the result can be printed.
  @Override
  public synchronized void close() {
    listener.close();
    ending.countDown();
    if (stop.isRequested()) {
      Thread.interrupted();
    }
  }
}
