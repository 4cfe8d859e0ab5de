package io.lumeo.nbd.server;

/// A server-wide memory budget for in-flight requests. Acquisition never blocks, because other
/// connections may hold bytes for as long as a client does not read its replies or a pool is full.
/// Thread-safe.
public final class RequestMemoryBudget {
  private final long total;
  private volatile long free;

  RequestMemoryBudget(long total) {
    this.total = total;
    this.free = total;
  }

  synchronized boolean tryAcquire(long lengthBytes) {
    if (lengthBytes > free) {
      return false;
    }
    free -= lengthBytes;
    return true;
  }

  synchronized void release(long lengthBytes) {
    free += lengthBytes;
  }

  long usedBytes() {
    return total - free;
  }
}
