package io.lumeo.nbd.server;

/// The bytes that all connections together may hold for requests in flight. Nobody waits for some:
/// others may hold them for as long as a client leaves its replies untaken or a pool is full.
public final class ByteBudget {
  private final long total;
  private volatile long free;

  ByteBudget(long total) {
    this.total = total;
    this.free = total;
  }

  synchronized boolean tryTake(long lengthBytes) {
    if (!has(lengthBytes)) {
      return false;
    }
    free -= lengthBytes;
    return true;
  }

  synchronized void give(long lengthBytes) {
    free += lengthBytes;
  }

  /// Whether so many can be had at this moment; nothing always can.
  boolean has(long lengthBytes) {
    return lengthBytes <= free;
  }

  long taken() {
    return total - free;
  }
}
