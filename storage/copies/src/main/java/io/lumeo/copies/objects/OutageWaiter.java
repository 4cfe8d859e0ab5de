package io.lumeo.copies.objects;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Paces the requests of one store while its server fails. Thread-safe.
///
/// Once a request has given up, no other waits until the server answers again, so that cleaning up
/// does not take as long again. A request that has given up does not wait a second time either: its
/// object may be lost.
final class OutageWaiter {
  /// Well below the age at which a lock expires.
  static final Duration DEFAULT_LIMIT = Duration.ofMinutes(15);

  private static final Duration MAX_PAUSE = Duration.ofSeconds(10);
  private static final Duration REPORT_EVERY = Duration.ofSeconds(20);
  private static final Duration CANCEL_POLL = Duration.ofMillis(100);

  private final Duration limit;
  private final LongSupplier nanos;
  private final LongConsumer park;
  private final Set<String> abandoned = ConcurrentHashMap.newKeySet();
  private volatile ProgressMonitor progress = ProgressMonitor.none();
  private volatile boolean hasAnswered;
  private volatile boolean isDown;
  private long nextReportNanos;

  /// @param park waits for up to some nanoseconds
  OutageWaiter(Duration limit, LongSupplier nanos, LongConsumer park) {
    this.limit = limit;
    this.nanos = nanos;
    this.park = park;
    nextReportNanos = nanos.getAsLong();
  }

  /// A waiter with the default limit and the real clock.
  static OutageWaiter standard() {
    return new OutageWaiter(DEFAULT_LIMIT, System::nanoTime, LockSupport::parkNanos);
  }

  /// One attempt at a request. A [StorageException] is the server's answer; any other exception
  /// means that there was none.
  interface Attempt<T> {
    T run() throws IOException;
  }

  /// Repeats a request until it is answered. A server that has never answered gets one attempt,
  /// since its address may be wrong.
  ///
  /// @param request completes "cannot"
  <T> T retry(String request, Attempt<T> attempt) throws StorageException {
    for (Long failedAt = null; ; ) {
      try {
        var result = attempt.run();
        onAnswer(request);
        return result;
      } catch (StorageException answer) {
        throw answer;
      } catch (IOException e) {
        var error = "cannot %s: %s".formatted(request, e.getMessage());
        if (Thread.currentThread().isInterrupted()) {
          throw new Cancelled("cannot %s: interrupted".formatted(request));
        }
        failedAt = failedAt == null ? nanos() : failedAt;
        if (!hasAnswered || !await(request, failedAt, error)) {
          throw new StorageException.Unavailable(error + "; check the server and the network", e);
        }
      }
    }
  }

  void reportTo(ProgressMonitor monitor) {
    progress = monitor;
  }

  long nanos() {
    return nanos.getAsLong();
  }

  void onAnswer(String request) {
    hasAnswered = true;
    isDown = false;
    abandoned.remove(request);
  }

  /// Whether the address and the credentials are known to be right.
  boolean hasAnswered() {
    return hasAnswered;
  }

  /// Waits for the next attempt; returns false to give up.
  ///
  /// @param sinceNanos the time of the request's first failure
  boolean await(String request, long sinceNanos, String error) throws Cancelled {
    long failingNanos = nanos() - sinceNanos;
    if (failingNanos >= limit.toNanos()) {
      abandoned.add(request);
      isDown = true;
    }
    if (isDown || abandoned.contains(request)) {
      return false;
    }
    if (isReportDue()) {
      progress.waiting(
          "%s; retrying for up to %s"
              .formatted(
                  error,
                  HumanFormat.duration(
                      limit.minusSeconds(Duration.ofNanos(failingNanos).toSeconds()))));
    }
    long until = nanos() + Math.min(failingNanos / 2, MAX_PAUSE.toNanos());
    do {
      if (progress.isCancelled() || Thread.currentThread().isInterrupted()) {
        isDown = true;
        throw new Cancelled(error + "; the operation was cancelled; repeat it to resume");
      }
      park.accept(CANCEL_POLL.toNanos());
    } while (nanos() - until < 0);
    return true;
  }

  private synchronized boolean isReportDue() {
    boolean isDue = nanos() - nextReportNanos >= 0;
    if (isDue) {
      nextReportNanos = nanos() + REPORT_EVERY.toNanos();
    }
    return isDue;
  }
}
