package io.lumeo.nbd.client;

import static io.lumeo.nbd.protocol.NbdProtocol.U16;
import static io.lumeo.nbd.protocol.NbdProtocol.U32;
import static io.lumeo.nbd.protocol.NbdProtocol.U64;

import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.nbd.protocol.NbdChannel;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdError;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.protocol.NbdReplyChunkLayout;
import io.lumeo.nbd.protocol.NbdSimpleReplyLayout;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Reads replies on a client connection and dispatches each to its pending request. Not
/// thread-safe.
final class NbdReplyReader {
  /// The pending requests, by cookie.
  interface PendingRequests {
    /// Returns the request with this cookie, or null.
    @Nullable PendingNbdRequest get(long cookie);

    /// Removes a completed request and frees its cookie.
    void remove(long cookie);
  }

  private static final int BUFFER_BYTES = 64 << 10;
  private static final int DESCRIPTOR_BYTES = 2 * Integer.BYTES;

  private final NbdChannel channel;
  private final PendingRequests pending;
  private final NativeBuffer buffer = new NativeBuffer(BUFFER_BYTES);
  private int position;
  private int limit;

  NbdReplyReader(NbdChannel channel, PendingRequests pending) {
    this.channel = channel;
    this.pending = pending;
  }

  /// Reads one message.
  ///
  /// @throws IOException if the connection is lost or the server violates the protocol; the stream
  ///   is then unusable
  void readReply() throws IOException {
    fill(Integer.BYTES);
    int magic = buffer.segment().get(U32, position);
    switch (magic) {
      case NbdSimpleReplyLayout.MAGIC -> readSimpleReply();
      case NbdReplyChunkLayout.MAGIC -> readChunk();
      default ->
          throw new IOException(
              "the NBD server sent an invalid reply magic 0x%08x".formatted(magic));
    }
  }

  private void readSimpleReply() throws IOException {
    fill(NbdSimpleReplyLayout.BYTES);
    int error = NbdSimpleReplyLayout.error(buffer.segment(), position);
    long cookie = NbdSimpleReplyLayout.cookie(buffer.segment(), position);
    position += NbdSimpleReplyLayout.BYTES;
    var call = call(cookie);
    if (error != 0) {
      call.fail(NbdError.toException(error, call.toString()));
    } else if (call.command == NbdCommand.READ) {
      receive(call.targetSlice(call.offset, call.lengthBytes));
    }
    complete(cookie, call);
  }

  private void readChunk() throws IOException {
    fill(NbdReplyChunkLayout.BYTES);
    int flags = NbdReplyChunkLayout.flags(buffer.segment(), position);
    int type = NbdReplyChunkLayout.type(buffer.segment(), position);
    long cookie = NbdReplyChunkLayout.cookie(buffer.segment(), position);
    long lengthBytes = NbdReplyChunkLayout.lengthBytes(buffer.segment(), position);
    position += NbdReplyChunkLayout.BYTES;
    var call = call(cookie);
    switch (type) {
      case NbdProtocol.CHUNK_NONE -> require(lengthBytes == 0, type, lengthBytes);
      case NbdProtocol.CHUNK_OFFSET_DATA -> readData(call, lengthBytes);
      case NbdProtocol.CHUNK_OFFSET_HOLE -> readHole(call, lengthBytes);
      case NbdProtocol.CHUNK_BLOCK_STATUS -> readBlockStatus(call, lengthBytes);
      default -> readError(call, type, lengthBytes);
    }
    if ((flags & NbdProtocol.CHUNK_FLAG_DONE) != 0) {
      complete(cookie, call);
    }
  }

  private void readData(PendingNbdRequest call, long lengthBytes) throws IOException {
    require(lengthBytes > Long.BYTES, NbdProtocol.CHUNK_OFFSET_DATA, lengthBytes);
    fill(Long.BYTES);
    long from = buffer.segment().get(U64, position);
    position += Long.BYTES;
    receive(call.targetSlice(from, lengthBytes - Long.BYTES));
  }

  private void readHole(PendingNbdRequest call, long lengthBytes) throws IOException {
    require(lengthBytes == Long.BYTES + Integer.BYTES, NbdProtocol.CHUNK_OFFSET_HOLE, lengthBytes);
    fill((int) lengthBytes);
    long from = buffer.segment().get(U64, position);
    int bytes = buffer.segment().get(U32, position + Long.BYTES);
    position += (int) lengthBytes;
    call.targetSlice(from, Integer.toUnsignedLong(bytes)).fill((byte) 0);
  }

  private void readBlockStatus(PendingNbdRequest call, long lengthBytes) throws IOException {
    long descriptorBytes = lengthBytes - Integer.BYTES;
    require(
        descriptorBytes > 0 && descriptorBytes % DESCRIPTOR_BYTES == 0,
        NbdProtocol.CHUNK_BLOCK_STATUS,
        lengthBytes);
    fill(Integer.BYTES);
    position += Integer.BYTES; // only one context was selected
    for (long left = descriptorBytes; left > 0; left -= DESCRIPTOR_BYTES) {
      fill(DESCRIPTOR_BYTES);
      int bytes = buffer.segment().get(U32, position);
      int flags = buffer.segment().get(U32, position + Integer.BYTES);
      position += DESCRIPTOR_BYTES;
      call.addExtent(Integer.toUnsignedLong(bytes), flags);
    }
  }

  private void readError(PendingNbdRequest call, int type, long lengthBytes) throws IOException {
    int prefixBytes = Integer.BYTES + Short.BYTES;
    boolean known = (type & NbdProtocol.CHUNK_ERROR_BIT) != 0;
    require(known && lengthBytes >= prefixBytes && lengthBytes <= BUFFER_BYTES, type, lengthBytes);
    fill((int) lengthBytes);
    int error = buffer.segment().get(U32, position);
    int messageBytes = Short.toUnsignedInt(buffer.segment().get(U16, position + Integer.BYTES));
    require(prefixBytes + messageBytes <= lengthBytes, type, lengthBytes);
    byte[] message = new byte[messageBytes];
    MemorySegment.copy(
        buffer.segment(), position + prefixBytes, MemorySegment.ofArray(message), 0, messageBytes);
    position += (int) lengthBytes;
    var detail = new String(message, StandardCharsets.UTF_8);
    call.fail(
        NbdError.toException(
            error, detail.isEmpty() ? call.toString() : call + " (" + detail + ")"));
  }

  private PendingNbdRequest call(long cookie) throws IOException {
    var call = pending.get(cookie);
    if (call == null) {
      throw new IOException("the NBD server sent a reply with an unknown cookie: " + cookie);
    }
    return call;
  }

  private void complete(long cookie, PendingNbdRequest call) {
    pending.remove(cookie);
    call.complete();
  }

  /// Fills `target`, starting with buffered bytes.
  private void receive(MemorySegment target) throws IOException {
    long ahead = Math.min(limit - position, target.byteSize());
    MemorySegment.copy(buffer.segment(), position, target, 0, ahead);
    position += (int) ahead;
    if (ahead < target.byteSize()) {
      var rest = target.asSlice(ahead).asByteBuffer();
      while (rest.hasRemaining()) {
        requireOpen(channel.read(rest));
      }
    }
  }

  /// Blocks until the given number of bytes is buffered.
  private void fill(int needed) throws IOException {
    if (position + needed > BUFFER_BYTES) {
      MemorySegment.copy(buffer.segment(), position, buffer.segment(), 0, limit - position);
      limit -= position;
      position = 0;
    }
    while (limit - position < needed) {
      limit += requireOpen(channel.read(bytes()));
    }
  }

  private ByteBuffer bytes() {
    return buffer.bytes(limit, BUFFER_BYTES);
  }

  private static int requireOpen(int count) throws EOFException {
    if (count < 0) {
      throw new EOFException("the NBD server disconnected");
    }
    return count;
  }

  private static void require(boolean condition, int type, long lengthBytes) throws IOException {
    if (!condition) {
      throw new IOException(
          "the NBD server sent an invalid chunk of type %d with %d bytes"
              .formatted(type, lengthBytes));
    }
  }
}
