package io.lumeo.nbd.server;

import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.block.aio.NativeBufferPool;
import io.lumeo.nbd.protocol.NbdCommand;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// One request, from its header to its reply. It has one owner at a time.
final class NbdRequest {
  /// The most that a request without a share of the server's memory holds.
  static final int PIECE_BYTES = 256 << 10;

  /// Where the data begins in a buffer. It is aligned for direct I/O, and leaves room for the
  /// header of a reply.
  static final int DATA_OFFSET = NativeBufferPool.MARGIN_BYTES;

  final NbdCommand command;
  final int flags;
  final long cookie;
  final long offset;
  final long lengthBytes;

  /// When its latency begins.
  long arrivalNanos;

  /// Whether it got no memory, and so moves its data in pieces.
  boolean isStreamed;

  @Nullable NativeBuffer buffer;

  boolean isReleased;

  /// Why a piece of a streamed write has failed.
  @Nullable Throwable failure;

  NbdRequest(
      NbdCommand command,
      int flags,
      long cookie,
      long offset,
      long lengthBytes,
      long arrivalNanos) {
    this.command = command;
    this.flags = flags;
    this.cookie = cookie;
    this.offset = offset;
    this.lengthBytes = lengthBytes;
    this.arrivalNanos = arrivalNanos;
  }

  boolean has(int flag) {
    return (flags & flag) != 0;
  }

  /// Returns the size of the buffer that it needs, or 0.
  int bufferBytes() {
    return switch (command) {
      case READ, WRITE ->
          NativeBufferPool.sizeBytes(
              DATA_OFFSET + (int) (isStreamed ? Math.min(lengthBytes, PIECE_BYTES) : lengthBytes));
      case CACHE -> NativeBufferPool.sizeBytes(DATA_OFFSET + PIECE_BYTES);
      case DISCONNECT, FLUSH, TRIM, WRITE_ZEROES, BLOCK_STATUS -> 0;
    };
  }

  /// Returns how much data is transferred next. Pieces end at multiples of their size, so that most
  /// blocks are written in full.
  int pieceBytes(long doneBytes) {
    long leftBytes = lengthBytes - doneBytes;
    return (int)
        (isStreamed && lengthBytes > PIECE_BYTES
            ? Math.min(leftBytes, PIECE_BYTES - (offset + doneBytes) % PIECE_BYTES)
            : leftBytes);
  }

  NativeBuffer requireBuffer() {
    return Objects.requireNonNull(buffer);
  }

  /// Returns the start of its data.
  MemorySegment data(long bytes) {
    return requireBuffer().slice(DATA_OFFSET, bytes);
  }
}
