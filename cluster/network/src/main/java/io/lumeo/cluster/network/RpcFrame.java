package io.lumeo.cluster.network;

import io.lumeo.block.aio.Payload;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.List;

/// One message on a connection. Numbers are big-endian:
///
/// ```text
/// kind: 1   id: 8   length of the body: 4   length of the data: 4   body   data
/// ```
///
/// @param id chosen by the sender of a request, and repeated in its reply
/// @param data bulk bytes, which are not encoded; whoever has read the frame owns them
@SuppressWarnings("ArrayRecordComponent") // frames are never compared
record RpcFrame(Kind kind, long id, byte[] body, Payload data) {
  static final int HEADER_BYTES = 17;

  /// The position of the extent offset in the body of a `WRITE`.
  private static final int WRITE_OFFSET_POSITION = 3 * Long.BYTES;

  /// How the body is encoded. The order is part of the protocol.
  enum Kind {
    /// Any request or reply, in JSON.
    JSON,
    FAILURE,
    WRITE,
    FLUSH,
    READ,
    DONE,
    DATA,
    /// A page of a file listing, packed by [FileListingCodec].
    LISTING
  }

  private static final List<Kind> KINDS = List.of(Kind.values());

  /// Reads the next frame.
  ///
  /// @throws ProtocolException if it is none, or larger than `maxBytes`
  static RpcFrame read(ReadableByteChannel input, int maxBytes) throws IOException {
    var header = readFully(input, ByteBuffer.allocate(HEADER_BYTES));
    int kind = Byte.toUnsignedInt(header.get());
    long id = header.getLong();
    int bodyBytes = header.getInt();
    int dataBytes = header.getInt();
    if (kind >= KINDS.size()
        || bodyBytes < 0
        || dataBytes < 0
        || (long) bodyBytes + dataBytes > maxBytes) {
      throw new ProtocolException(
          "the peer sent a malformed message, or one larger than %d bytes".formatted(maxBytes));
    }
    var body = readFully(input, ByteBuffer.allocate(bodyBytes));
    var data = Payload.EMPTY;
    if (dataBytes > 0) {
      boolean hasOffset =
          KINDS.get(kind) == Kind.WRITE && bodyBytes >= WRITE_OFFSET_POSITION + Long.BYTES;
      data = Payload.allocate(dataBytes, hasOffset ? body.getLong(WRITE_OFFSET_POSITION) : 0);
      readFully(input, data.segment().asByteBuffer());
    }
    return new RpcFrame(KINDS.get(kind), id, body.array(), data);
  }

  long size() {
    return body.length + data.byteSize();
  }

  /// @param output must take all bytes of each write
  void write(WritableByteChannel output) throws IOException {
    var header = ByteBuffer.allocate(HEADER_BYTES);
    header
        .put((byte) KINDS.indexOf(kind))
        .putLong(id)
        .putInt(body.length)
        .putInt((int) data.byteSize());
    output.write(header.flip());
    output.write(ByteBuffer.wrap(body));
    output.write(data.segment().asByteBuffer());
  }

  private static ByteBuffer readFully(ReadableByteChannel input, ByteBuffer target)
      throws IOException {
    while (target.hasRemaining()) {
      if (input.read(target) < 0) {
        throw new EOFException();
      }
    }
    return target.flip();
  }
}
