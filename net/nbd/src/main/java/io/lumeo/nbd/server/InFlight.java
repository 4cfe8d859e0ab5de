package io.lumeo.nbd.server;

import java.time.Duration;

/// Counts the requests of one connection that wait for the device, and the bytes of the buffers
/// held for them, here and over all connections.
///
/// A request waits for others of its own connection, never for those of another. What is held for
/// writes is counted as payload besides, of which there may be less: they may stay for ever, while
/// a pool is full, and are not to take what makes reads fast.
final class InFlight {
  private final int maxRequests;
  private final long maxBytes;
  private final ByteBudget budget;
  private final ByteBudget payloads;
  private int requests;
  private long bytes;

  /// @param budget what all connections together may hold
  /// @param payloads how much of that may be payloads
  InFlight(int maxRequests, long maxBytes, ByteBudget budget, ByteBudget payloads) {
    this.maxRequests = maxRequests;
    this.maxBytes = maxBytes;
    this.budget = budget;
    this.payloads = payloads;
  }

  synchronized boolean isEmpty() {
    return requests == 0;
  }

  /// Counts one request that holds `lengthBytes`, if the limits allow it now.
  synchronized boolean tryEnter(long lengthBytes) {
    if (!fits(lengthBytes) || !budget.tryTake(lengthBytes)) {
      return false;
    }
    count(lengthBytes);
    return true;
  }

  /// Counts one request that holds `lengthBytes`, when the limits of this connection allow it.
  /// False, with nothing counted, when other connections hold too much.
  synchronized boolean enter(long lengthBytes) throws InterruptedException {
    while (!fits(lengthBytes)) {
      wait();
    }
    return tryEnter(lengthBytes);
  }

  /// Counts one request that holds nothing, when the limits of this connection allow it.
  void enter() throws InterruptedException {
    boolean entered = enter(0);
    assert entered : "nothing can always be had";
  }

  void leave(long lengthBytes) {
    budget.give(lengthBytes);
    synchronized (this) {
      requests--;
      bytes -= lengthBytes;
      notifyAll();
    }
  }

  /// Counts one request that holds a payload in `lengthBytes`, if the limits allow it now.
  synchronized boolean tryEnterWithPayload(long lengthBytes) {
    if (!payloads.tryTake(lengthBytes)) {
      return false;
    }
    if (!tryEnter(lengthBytes)) {
      payloads.give(lengthBytes);
      return false;
    }
    return true;
  }

  /// As [#enter(long)] for a payload.
  synchronized boolean enterWithPayload(long lengthBytes) throws InterruptedException {
    while (!fits(lengthBytes)) {
      wait();
    }
    return tryEnterWithPayload(lengthBytes);
  }

  void leaveWithPayload(long lengthBytes) {
    payloads.give(lengthBytes);
    leave(lengthBytes);
  }

  /// Counts fewer bytes for a request that turns out to need less.
  void reduce(long lengthBytes) {
    budget.give(lengthBytes);
    synchronized (this) {
      bytes -= lengthBytes;
      notifyAll();
    }
  }

  /// Whether one more request with a payload in `lengthBytes` would be within the limits now.
  synchronized boolean hasRoomForPayload(long lengthBytes) {
    return fits(lengthBytes) && payloads.has(lengthBytes) && budget.has(lengthBytes);
  }

  /// Waits until nothing is in flight. Returns whether that came within `timeout`.
  synchronized boolean awaitNone(Duration timeout) throws InterruptedException {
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

  synchronized void awaitNone() throws InterruptedException {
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
