package io.lumeo.nbd.server;

import io.lumeo.nbd.protocol.NbdChannel;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// Reads requests in the transmission phase, buffering so that one socket read yields many
/// requests.
///
/// Payloads are used in place. To avoid moving large payloads, a large request is read exactly to
/// its end, which leaves the buffer empty afterwards.
///
/// Confined to the connection's current reader thread; see [NbdRequestProcessor].
final class NbdRequestReader {
  static final int LARGE_BYTES = 32 << 10;

  private final NbdChannel channel;
  private final NativeBufferPool pool;
  private final StallTimer stallTimer = new StallTimer();
  private NativeBuffer buffer;
  private int position;
  private int limit;
  private long receivedNanos;

  NbdRequestReader(NbdChannel channel, NativeBufferPool pool, int bufferBytes) {
    this.channel = channel;
    this.pool = pool;
    this.buffer = pool.acquire(bufferBytes);
  }

  /// Tracks how long the client has stalled in the middle of a request.
  StallTimer stallTimer() {
    return stallTimer;
  }

  NativeBuffer buffer() {
    return buffer;
  }

  MemorySegment segment() {
    return buffer.segment();
  }

  int position() {
    return position;
  }

  int available() {
    return limit - position;
  }

  /// When the socket was last read. No buffered request has arrived later.
  long receivedNanos() {
    return receivedNanos;
  }

  /// Advances past buffered bytes.
  void consume(int lengthBytes) {
    position += lengthBytes;
    if (position == limit) {
      position = 0;
      limit = 0;
    }
  }

  /// Blocks until the given number of header bytes is buffered. Returns false if the client
  /// disconnected between requests.
  ///
  /// @throws EOFException if it disconnected in the middle of one
  boolean fillHeader(int needed) throws IOException {
    ensureSpace(needed);
    while (available() < needed) {
      boolean midRequest = available() > 0;
      int count = receive(buffer, limit, buffer.sizeBytes(), midRequest);
      if (count < 0 && !midRequest) {
        return false;
      }
      limit += requireOpen(count);
    }
    return true;
  }

  /// Blocks until the given number of payload bytes, at most the buffer size, is buffered.
  void fillPayload(int needed) throws IOException {
    ensureSpace(needed);
    int to = needed < LARGE_BYTES ? buffer.sizeBytes() : position + needed;
    while (available() < needed) {
      limit += requireOpen(receive(buffer, limit, to, true));
    }
  }

  /// Moves `lengthBytes` of payload into `target`.
  void read(NativeBuffer target, int lengthBytes) throws IOException {
    int done = Math.min(available(), lengthBytes);
    MemorySegment.copy(buffer.segment(), position, target.segment(), 0, done);
    consume(done);
    while (done < lengthBytes) {
      done += requireOpen(receive(target, done, lengthBytes, true));
    }
  }

  /// Skips `lengthBytes` of payload, which may exceed the buffer.
  void skip(long lengthBytes) throws IOException {
    long left = lengthBytes;
    while (left > available()) {
      left -= available();
      position = 0;
      limit = 0;
      limit = requireOpen(receive(buffer, 0, buffer.sizeBytes(), true));
    }
    consume((int) left);
  }

  /// Continues in `next`, leaving the old buffer to the thread that still uses a payload in it.
  void switchBuffer(NativeBuffer next) {
    MemorySegment.copy(buffer.segment(), position, next.segment(), 0, available());
    limit -= position;
    position = 0;
    buffer = next;
  }

  void close() {
    pool.release(buffer);
  }

  private void ensureSpace(int needed) {
    if (position + needed > buffer.sizeBytes()) {
      MemorySegment.copy(buffer.segment(), position, buffer.segment(), 0, available());
      limit -= position;
      position = 0;
    }
  }

  private int receive(NativeBuffer into, int from, int to, boolean midRequest) throws IOException {
    if (midRequest) {
      stallTimer.begin();
    }
    try {
      return channel.read(into.bytes(from, to));
    } finally {
      receivedNanos = System.nanoTime();
      if (midRequest) {
        stallTimer.end();
      }
    }
  }

  private static int requireOpen(int count) throws EOFException {
    if (count < 0) {
      throw new EOFException("the client disconnected in the middle of a request");
    }
    return count;
  }
}
