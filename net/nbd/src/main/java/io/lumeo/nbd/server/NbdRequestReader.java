package io.lumeo.nbd.server;

import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.block.aio.NativeBufferPool;
import io.lumeo.nbd.protocol.NbdChannel;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Reads the bytes of requests without blocking, so that one socket read yields many requests. It
/// has a buffer only while bytes are left in it. Confined to the connection's loop.
final class NbdRequestReader {
  /// So much of a large payload is copied; the rest is received in place.
  private static final int BUFFER_BYTES = 64 << 10;

  /// After so many bytes, the loop's other work comes first.
  private static final int TURN_BYTES = 1 << 20;

  private final NbdChannel channel;
  private final NativeBufferPool pool;
  private @Nullable NativeBuffer buffer;
  private int position;
  private int limit;
  private long receivedNanos;
  private int turnBytes;

  /// TLS may have received requests together with the handshake.
  private boolean mayHaveMore = true;

  NbdRequestReader(NbdChannel channel, NativeBufferPool pool) {
    this.channel = channel;
    this.pool = pool;
  }

  void beginTurn(boolean isReadable) {
    mayHaveMore |= isReadable;
    turnBytes = 0;
  }

  /// Returns the buffer to the pool if it is empty.
  void endTurn() {
    if (available() == 0) {
      close();
    }
  }

  /// Whether the last turn has ended before the socket was empty.
  boolean mayHaveMore() {
    return mayHaveMore;
  }

  int available() {
    return limit - position;
  }

  /// When the socket was last read. No buffered request has arrived later.
  long receivedNanos() {
    return receivedNanos;
  }

  /// Returns the next bytes, which are valid until the next call, or null if they have not arrived.
  ///
  /// @throws EOFException if the client has disconnected
  @Nullable MemorySegment take(int lengthBytes) throws IOException {
    while (available() < lengthBytes) {
      if (!fill()) {
        return null;
      }
    }
    position += lengthBytes;
    return Objects.requireNonNull(buffer).slice(position - lengthBytes, lengthBytes);
  }

  /// Moves what has arrived of a payload to `[from, to)` of `target`, and returns the byte count.
  int read(NativeBuffer target, int from, int to) throws IOException {
    int at = from + Math.min(available(), to - from);
    if (buffer != null) {
      MemorySegment.copy(buffer.segment(), position, target.segment(), from, at - from);
      position += at - from;
    }
    while (at < to && canReceive()) {
      at += receive(target, at, to);
    }
    return at - from;
  }

  /// Skips what has arrived of a payload, and returns the byte count.
  long skip(long lengthBytes) throws IOException {
    long skipped = 0;
    while (skipped < lengthBytes && (available() > 0 || fill())) {
      int count = (int) Math.min(available(), lengthBytes - skipped);
      position += count;
      skipped += count;
    }
    return skipped;
  }

  /// Drops the buffered bytes.
  void close() {
    if (buffer != null) {
      pool.release(buffer);
      buffer = null;
    }
    position = 0;
    limit = 0;
  }

  private boolean fill() throws IOException {
    if (!canReceive()) {
      return false;
    }
    if (buffer == null) {
      buffer = pool.acquire(BUFFER_BYTES);
    }
    MemorySegment.copy(buffer.segment(), position, buffer.segment(), 0, available());
    limit -= position;
    position = 0;
    int count = receive(buffer, limit, buffer.sizeBytes());
    limit += count;
    return count > 0;
  }

  private boolean canReceive() {
    return mayHaveMore && turnBytes < TURN_BYTES;
  }

  private int receive(NativeBuffer into, int from, int to) throws IOException {
    int count = channel.read(into.bytes(from, to));
    if (count < 0) {
      throw new EOFException("the client has disconnected");
    }
    receivedNanos = System.nanoTime();
    mayHaveMore = count == to - from;
    turnBytes += count;
    return count;
  }
}
