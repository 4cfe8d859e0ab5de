package io.lumeo.rest;

import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.ProgressListener;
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
final class PendingChangeResponse implements ProgressListener {
  private static final Logger LOG = System.getLogger(PendingChangeResponse.class.getName());

  private final ApiRoute route;
  private final ProgressListener listener;
  private volatile long endNanos;
  private volatile boolean isStopping;
  private boolean hasStarted;
  private boolean hasResponded;

  /// @param listener the caller's listener; each report resets the deadline
  PendingChangeResponse(ApiRoute route, ProgressListener listener) {
    this.route = route;
    this.listener = listener;
    this.endNanos = System.nanoTime() + route.deadline().toNanos();
  }

  /// The response to a change abandoned before it began.
  static HttpProblemException notStarted(ApiRoute route) {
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
      if (hasResponded()) {
        LOG.log(Level.ERROR, "a change failed after its response was sent", e);
      }
      throw e;
    }
  }

  private synchronized boolean hasResponded() {
    return hasResponded;
  }

  /// Marks the change as started.
  ///
  /// @throws HttpProblemException if the caller already received a timeout
  synchronized void begin() throws HttpProblemException {
    if (hasResponded) {
      throw notStarted(route);
    }
    hasStarted = true;
  }

  @Override
  public synchronized boolean update(long done, long total) {
    if (hasResponded || listener.equals(ProgressListener.NONE)) {
      return !isStopping;
    }
    endNanos = System.nanoTime() + route.deadline().toNanos();
    return listener.update(done, total);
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
        throw RestWorkerPool.unwrap(e);
      } catch (InterruptedException _) {
        stop();
        detachCaller();
        throw RestWorkerPool.stopping();
      } catch (TimeoutException _) {
        if (endNanos - System.nanoTime() <= 0) {
          throw detachCaller() ? stillRunning() : notStarted(route);
        }
      }
    }
  }

  /// The server stops: the change ends at its next safe point, also if its caller has left.
  void stop() {
    isStopping = true;
  }

  /// Returns whether the change has begun.
  private synchronized boolean detachCaller() {
    hasResponded = true;
    return hasStarted;
  }

  private HttpProblemException stillRunning() {
    return new HttpProblemException(
        ProblemCode.STILL_RUNNING,
        ("%s %s is still running after %d s; check the audit log for its outcome, or repeat"
                + " it with the same Idempotency-Key")
            .formatted(route.method(), route.template(), route.deadline().toSeconds()));
  }
}
