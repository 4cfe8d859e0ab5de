package io.lumeo.nbd.server;

import io.lumeo.nbd.protocol.NbdCommand;
import java.time.Duration;

/// Limits a connection's in-flight requests and their buffer memory, both per connection and
/// against the server-wide budget. Thread-safe.
///
/// A request waits only for requests of its own connection. If others have all the memory, one
/// request at a time is [streamed][NbdRequest#isStreamed]. Write buffers also count against a
/// smaller payload budget: they may be held indefinitely while a pool is full, and must not starve
/// reads.
final class InFlightRequestLimiter {
  private final int maxRequests;
  private final long maxBytes;
  private final RequestMemoryBudget budget;
  private final RequestMemoryBudget payloads;
  private final Runnable onRelease;

  private int requests;
  private long bytes;
  private long payloadBytes;
  private boolean isStreaming;
  private boolean isWatched;

  /// @param onRelease called when a request ends after [#tryAdmit] or [#isEmpty] returned false
  InFlightRequestLimiter(NbdServerContext resources, Runnable onRelease) {
    var limits = resources.limits();
    this.maxRequests = limits.requestsPerConnection();
    this.maxBytes = Math.max(limits.bytesPerConnection(), NbdServerContext.largestBuffer(limits));
    this.budget = resources.budget();
    this.payloads = resources.payloads();
    this.onRelease = onRelease;
  }

  /// Admits a request, unless it has to wait for an earlier one.
  synchronized boolean tryAdmit(NbdRequest request) {
    long needed = request.bufferBytes();
    boolean isWrite = request.command == NbdCommand.WRITE;
    if (requests < maxRequests && bytes + needed <= maxBytes) {
      if (tryTake(needed, isWrite)) {
        count(1, needed, isWrite);
        return true;
      }
      if (!isStreaming && (isWrite ? payloadBytes : bytes - payloadBytes) == 0) {
        request.isStreamed = true;
        isStreaming = true;
        requests++;
        return true;
      }
    }
    isWatched = true;
    return false;
  }

  void release(NbdRequest request) {
    long held = request.isStreamed ? 0 : request.bufferBytes();
    boolean isWrite = request.command == NbdCommand.WRITE;
    budget.release(held);
    if (isWrite) {
      payloads.release(held);
    }
    boolean wasWatched;
    synchronized (this) {
      count(-1, -held, isWrite);
      isStreaming &= !request.isStreamed;
      wasWatched = isWatched;
      isWatched = false;
      if (requests == 0) {
        notifyAll();
      }
    }
    if (wasWatched) {
      onRelease.run();
    }
  }

  synchronized boolean isEmpty() {
    isWatched |= requests > 0;
    return requests == 0;
  }

  synchronized boolean isIdle() {
    return requests == 0;
  }

  synchronized boolean hasOnlyOne() {
    return requests == 1;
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

  private boolean tryTake(long lengthBytes, boolean isWrite) {
    if (isWrite && !payloads.tryAcquire(lengthBytes)) {
      return false;
    }
    boolean isTaken = budget.tryAcquire(lengthBytes);
    if (!isTaken && isWrite) {
      payloads.release(lengthBytes);
    }
    return isTaken;
  }

  private void count(int change, long lengthBytes, boolean isWrite) {
    requests += change;
    bytes += lengthBytes;
    payloadBytes += isWrite ? lengthBytes : 0;
  }
}
