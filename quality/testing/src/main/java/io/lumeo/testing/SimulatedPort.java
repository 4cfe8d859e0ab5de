package io.lumeo.testing;

/// A machine's full-duplex link to a [SimulatedNetwork]. Bulk connections fill the switch's buffer,
/// so they delay other connections by at most its length. Not thread-safe.
public final class SimulatedPort {
  private static final long BUFFER_NANOS = 50_000_000;

  private final long bytesPerSecond;
  private final long maxMessageBytes;
  private final Direction outgoing = new Direction();
  private final Direction incoming = new Direction();

  private SimulatedPort(long bytesPerSecond, long maxMessageBytes) {
    this.bytesPerSecond = bytesPerSecond;
    this.maxMessageBytes = maxMessageBytes;
  }

  public static SimulatedPort withBandwidth(long bytesPerSecond) {
    return new SimulatedPort(bytesPerSecond, Long.MAX_VALUE);
  }

  /// A port that silently drops messages with a larger payload.
  public static SimulatedPort withMtu(long bytes) {
    return new SimulatedPort(Long.MAX_VALUE, bytes);
  }

  boolean drops(long bytes) {
    return bytes > maxMessageBytes;
  }

  /// Returns the time at which the message has passed.
  long send(long nowNanos, long bytes, boolean bulk) {
    return outgoing.pass(nowNanos, bytes, bulk);
  }

  long receive(long nowNanos, long bytes, boolean bulk) {
    return incoming.pass(nowNanos, bytes, bulk);
  }

  private final class Direction {
    private long freeNanos;
    private long smallFreeNanos;

    long pass(long nowNanos, long bytes, boolean bulk) {
      long nanos = bytes * 1_000_000_000 / bytesPerSecond;
      freeNanos = Math.max(freeNanos, nowNanos) + nanos;
      if (bytes == 0) {
        return Math.min(freeNanos, nowNanos + BUFFER_NANOS);
      } else if (bulk) {
        return freeNanos;
      }
      smallFreeNanos = Math.max(smallFreeNanos, nowNanos) + nanos;
      return Math.min(freeNanos, smallFreeNanos + BUFFER_NANOS);
    }
  }
}
