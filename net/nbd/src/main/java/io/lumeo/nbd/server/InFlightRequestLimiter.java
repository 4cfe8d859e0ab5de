package io.lumeo.nbd.server;

import java.time.Duration;

/// Limits a connection's in-flight requests and their buffer memory, both per connection and
/// against the server-wide budget. Thread-safe.
///
/// A request waits only for requests of its own connection. Write buffers also count against a
/// smaller payload budget: they may be held indefinitely while a pool is full, and must not starve
/// reads.
final class InFlightRequestLimiter {
  private final int maxRequests;
  private final long maxBytes;
  private final RequestMemoryBudget budget;
  private final RequestMemoryBudget payloads;
  private int requests;
  private long bytes;

  /// @param budget the server-wide memory budget
  /// @param payloads the part of it available for write payloads
  InFlightRequestLimiter(
      int maxRequests, long maxBytes, RequestMemoryBudget budget, RequestMemoryBudget payloads) {
    this.maxRequests = maxRequests;
    this.maxBytes = maxBytes;
    this.budget = budget;
    this.payloads = payloads;
  }

  synchronized boolean isEmpty() {
    return requests == 0;
  }

  /// Admits a request that holds `lengthBytes`, if the limits allow it now.
  synchronized boolean tryAcquire(long lengthBytes) {
    if (!fits(lengthBytes) || !budget.tryAcquire(lengthBytes)) {
      return false;
    }
    count(lengthBytes);
    return true;
  }

  /// Admits a request that holds `lengthBytes`, waiting for this connection's limits. Returns
  /// false, with no effect, if the server-wide budget is exhausted.
  synchronized boolean acquire(long lengthBytes) throws InterruptedException {
    while (!fits(lengthBytes)) {
      wait();
    }
    return tryAcquire(lengthBytes);
  }

  /// Admits a request without a buffer, waiting for this connection's limits.
  void acquire() throws InterruptedException {
    boolean acquired = acquire(0);
    assert acquired : "a request for zero bytes was unexpectedly denied";
  }

  void release(long lengthBytes) {
    budget.release(lengthBytes);
    synchronized (this) {
      requests--;
      bytes -= lengthBytes;
      notifyAll();
    }
  }

  /// Admits a request with a payload buffer of `lengthBytes`, if the limits allow it now.
  synchronized boolean tryAcquirePayload(long lengthBytes) {
    if (!payloads.tryAcquire(lengthBytes)) {
      return false;
    }
    if (!tryAcquire(lengthBytes)) {
      payloads.release(lengthBytes);
      return false;
    }
    return true;
  }

  /// As [#acquire(long)] for a payload.
  synchronized boolean acquirePayload(long lengthBytes) throws InterruptedException {
    while (!fits(lengthBytes)) {
      wait();
    }
    return tryAcquirePayload(lengthBytes);
  }

  void releasePayload(long lengthBytes) {
    payloads.release(lengthBytes);
    release(lengthBytes);
  }

  /// Releases bytes that a request turns out not to need.
  void reduce(long lengthBytes) {
    budget.release(lengthBytes);
    synchronized (this) {
      bytes -= lengthBytes;
      notifyAll();
    }
  }

  /// Returns whether a request with a payload buffer of `lengthBytes` would be admitted now.
  synchronized boolean canAcquirePayload(long lengthBytes) {
    return fits(lengthBytes)
        && payloads.isAvailable(lengthBytes)
        && budget.isAvailable(lengthBytes);
  }

  /// Waits until no request is in flight. Returns false on timeout.
  synchronized boolean awaitIdle(Duration timeout) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (requests > 0) {
      long millis = Math.ceilDiv(deadline - System.nanoTime(), 1_000_000L);
      if (millis <= 0) {
        return false;
      }
      wait(millis);
    }
    return true;
  }

  synchronized void awaitIdle() throws InterruptedException {
    while (requests > 0) {
      wait();
    }
  }

  private boolean fits(long lengthBytes) {
    return requests < maxRequests && bytes + lengthBytes <= maxBytes;
  }

  private void count(long lengthBytes) {
    requests++;
    bytes += lengthBytes;
  }
}
