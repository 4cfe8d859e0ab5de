package io.lumeo.rest;

import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.HttpServerExchange;
import io.lumeo.http.ProgressListener;
import io.lumeo.http.RequestContext;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/// Limits concurrent requests per account, so that no account can starve another.
///
/// A request holds one of its account's slots while a [worker][RestWorkerPool] computes the
/// response and until the client has read it, which bounds both CPU and memory use. Further
/// requests wait. At the route's deadline a request gets an error and is canceled, unless it is a
/// [change that has started][PendingChangeResponse].
///
/// A worker that cannot be canceled, for example on a mount that hangs, then counts only against
/// its route, so the account can still use the rest of the API. Thread-safe.
final class AccountConcurrencyLimiter {
  /// More than the six connections of a browser.
  static final int MAX_READS = 8;

  /// Previews, checks and dry runs have slots of their own, and leave the account's reads alone.
  static final int MAX_COMPUTATIONS = 2;

  /// Changes mostly wait for disks and hosts. Tasks take no slot once they have started.
  static final int MAX_CHANGES = 32;

  private static final Duration STOP_GRACE = Duration.ofSeconds(60);
  private static final Logger LOG = System.getLogger(AccountConcurrencyLimiter.class.getName());

  private final Map<SlotKey, Semaphore> slots = new ConcurrentHashMap<>();
  private final Map<PendingChangeResponse, CountDownLatch> changes = new ConcurrentHashMap<>();

  private enum RequestClass {
    READ,
    COMPUTATION,
    CHANGE
  }

  /// @param route a route's template; empty for the slots that all routes share
  private record SlotKey(
      CallerIdentity.AuthMethod via, String account, RequestClass requestClass, String route) {}

  /// Runs a read-only call on a worker.
  ///
  /// @throws HttpProblemException if the deadline passes while it waits for a slot or runs
  ApiResponse runRead(ApiRoute route, RequestContext call, HttpServerExchange exchange)
      throws IOException {
    long endNanos = System.nanoTime() + route.deadline().toNanos();
    var requestClass = route.method().equals("GET") ? RequestClass.READ : RequestClass.COMPUTATION;
    var release = acquireSlot(route, call.caller(), requestClass, exchange);
    var progress = new CancellableProgress(call.progress());
    var task =
        RestWorkerPool.start(
            () -> EntityTag.respondWithTag(route, call.withProgress(progress)), release);
    try {
      return task.get(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw RestWorkerPool.unwrap(e);
    } catch (InterruptedException _) {
      throw RestWorkerPool.stopping();
    } catch (TimeoutException _) {
      throw new HttpProblemException(
          ProblemCode.DEADLINE_EXCEEDED,
          "%s %s timed out after %d s; request less data, or try again later"
              .formatted(route.method(), route.template(), route.deadline().toSeconds()));
    } finally {
      progress.cancel();
      task.cancel(true);
    }
  }

  /// Runs a change on a worker and waits for its response.
  ApiResponse runChange(
      ApiRoute route,
      CallerIdentity caller,
      HttpServerExchange exchange,
      PendingChangeResponse pending,
      Callable<ApiResponse> change)
      throws IOException {
    var release = acquireSlot(route, caller, RequestClass.CHANGE, exchange);
    var finished = new CountDownLatch(1);
    changes.put(pending, finished);
    Runnable ended =
        () -> {
          changes.remove(pending);
          finished.countDown();
          release.run();
        };
    return pending.await(RestWorkerPool.start(() -> pending.run(change), ended));
  }

  /// Stops the running changes and waits up to a minute, since the pool and the audit log are
  /// closed next.
  void stopChanges() {
    changes.keySet().forEach(PendingChangeResponse::stop);
    long endNanos = System.nanoTime() + STOP_GRACE.toNanos();
    try {
      for (var finished : changes.values()) {
        if (!finished.await(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          LOG.log(
              Level.WARNING,
              "a change is still running at shutdown; identify it with '%s'"
                  .formatted(RemedyAction.VERIFY_AUDIT_LOG.of().command()));
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// Acquires a slot of the account until the exchange is closed, and one of the route until the
  /// worker has also run the returned callback.
  private Runnable acquireSlot(
      ApiRoute route, CallerIdentity caller, RequestClass requestClass, HttpServerExchange exchange)
      throws IOException {
    long endNanos = System.nanoTime() + route.deadline().toNanos();
    var ofRoute =
        acquire(new SlotKey(caller.via(), caller.name(), requestClass, route.template()), endNanos);
    var holders = new AtomicInteger(1);
    Runnable release =
        () -> {
          if (holders.decrementAndGet() == 0) {
            ofRoute.release();
          }
        };
    exchange.onClose(release);
    exchange.onClose(
        acquire(new SlotKey(caller.via(), caller.name(), requestClass, ""), endNanos)::release);
    holders.incrementAndGet();
    return release;
  }

  private Semaphore acquire(SlotKey key, long endNanos) throws IOException {
    int limit =
        switch (key.requestClass()) {
          case READ -> MAX_READS;
          case COMPUTATION -> MAX_COMPUTATIONS;
          case CHANGE -> MAX_CHANGES;
        };
    var free = slots.computeIfAbsent(key, _ -> new Semaphore(limit, true));
    try {
      if (!free.tryAcquire(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        throw new HttpProblemException(
            ProblemCode.TOO_MANY,
            ("%s already has %d requests of this kind in progress; read their responses,"
                    + " then retry")
                .formatted(key.account(), limit),
            "Retry-After",
            "1");
      }
    } catch (InterruptedException _) {
      throw RestWorkerPool.stopping();
    }
    return free;
  }

  /// Cancels abandoned work and keeps it from writing to the response.
  private static final class CancellableProgress implements ProgressListener {
    private final ProgressListener delegate;
    private boolean isCancelled;

    CancellableProgress(ProgressListener delegate) {
      this.delegate = delegate;
    }

    @Override
    public synchronized boolean update(long done, long total) {
      return !isCancelled && delegate.update(done, total);
    }

    synchronized void cancel() {
      isCancelled = true;
    }
  }
}
