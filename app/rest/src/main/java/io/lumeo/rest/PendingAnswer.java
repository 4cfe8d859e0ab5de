package io.lumeo.rest;

import io.lumeo.http.ApiResponse;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.ProgressListener;
import io.lumeo.http.ApiRoute;
import io.lumeo.problem.ProblemCode;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Passes a change's response from its worker to the waiting caller.
///
/// The caller gets a response by the route's deadline. A change that has not started by then never
/// starts; one that has is completed and audited. It is never interrupted, which would close the
/// files that it writes. Thread-safe.
final class PendingAnswer implements ProgressListener {
  private static final Logger LOG = System.getLogger(PendingAnswer.class.getName());

  private final ApiRoute route;
  private final ProgressListener watcher;
  private volatile long endNanos;
  private volatile boolean isStopping;
  private boolean hasBegun;
  private boolean isAnswered;

  /// @param watcher the caller's listener; each report resets the deadline
  PendingAnswer(ApiRoute route, ProgressListener watcher) {
    this.route = route;
    this.watcher = watcher;
    this.endNanos = System.nanoTime() + route.deadline().toNanos();
  }

  /// The response to a change abandoned before it began.
  static HttpProblemException notBegun(ApiRoute route) {
    return new HttpProblemException(
        ProblemCode.DEADLINE_EXCEEDED,
        "%s %s could not start within %d s, and nothing was changed; try again later"
            .formatted(route.method(), route.template(), route.deadline().toSeconds()));
  }

  /// Runs the change on the worker. Logs unexpected errors that occur after the response was sent.
  ApiResponse run(Callable<ApiResponse> change) throws Exception {
    try {
      return change.call();
    } catch (RuntimeException e) {
      if (isAnswered()) {
        LOG.log(Level.ERROR, "a change failed after its response was sent", e);
      }
      throw e;
    }
  }

  private synchronized boolean isAnswered() {
    return isAnswered;
  }

  /// Marks the change as started.
  ///
  /// @throws HttpProblemException if the caller already received a timeout
  synchronized void begin() throws HttpProblemException {
    if (isAnswered) {
      throw notBegun(route);
    }
    hasBegun = true;
  }

  @Override
  public synchronized boolean update(long done, long total) {
    if (isAnswered || watcher.equals(ProgressListener.NONE)) {
      return !isStopping;
    }
    endNanos = System.nanoTime() + route.deadline().toNanos();
    return watcher.update(done, total);
  }

  /// Waits for the worker.
  ///
  /// @throws HttpProblemException at the deadline
  /// @throws InterruptedIOException if the server stops; the change ends at its next safe point
  ApiResponse await(Future<ApiResponse> work) throws IOException {
    while (true) {
      try {
        return work.get(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      } catch (ExecutionException e) {
        throw Workers.unwrap(e);
      } catch (InterruptedException _) {
        stop();
        leave();
        throw Workers.stopping();
      } catch (TimeoutException _) {
        if (endNanos - System.nanoTime() <= 0) {
          throw leave() ? stillRunning() : notBegun(route);
        }
      }
    }
  }

  /// The server stops: the change ends at its next safe point, also if its caller has left.
  void stop() {
    isStopping = true;
  }

  /// Returns whether the change has begun.
  private synchronized boolean leave() {
    isAnswered = true;
    return hasBegun;
  }

  private HttpProblemException stillRunning() {
    return new HttpProblemException(
        ProblemCode.STILL_RUNNING,
        ("%s %s is still running after %d s; check the audit log for its outcome, or repeat"
            + " it with the same Idempotency-Key")
            .formatted(route.method(), route.template(), route.deadline().toSeconds()));
  }
}
