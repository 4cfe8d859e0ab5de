package io.lumeo.cluster.network;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.List;

/// One message on a connection. Numbers are big-endian:
///
/// ```text
/// kind: 1   id: 8   length of the body: 4   length of the data: 4   body   data
/// ```
///
/// @param id chosen by the sender of a request, and repeated in its reply
/// @param data bulk bytes on the heap, which are not encoded
@SuppressWarnings("ArrayRecordComponent") // frames are never compared
record RpcFrame(Kind kind, long id, byte[] body, MemorySegment data) {
  static final int HEADER_BYTES = 17;
  static final MemorySegment NO_DATA = MemorySegment.ofArray(new byte[0]);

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
  static RpcFrame read(DataInputStream input, int maxBytes) throws IOException {
    var header = ByteBuffer.wrap(readFully(input, HEADER_BYTES));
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
    var body = readFully(input, bodyBytes);
    return new RpcFrame(
        KINDS.get(kind),
        id,
        body,
        dataBytes == 0 ? NO_DATA : MemorySegment.ofArray(readFully(input, dataBytes)));
  }

  long size() {
    return body.length + data.byteSize();
  }

  void write(OutputStream output) throws IOException {
    var header = ByteBuffer.allocate(HEADER_BYTES);
    header
        .put((byte) KINDS.indexOf(kind))
        .putLong(id)
        .putInt(body.length)
        .putInt((int) data.byteSize());
    output.write(header.array());
    output.write(body);
    if (data.heapBase().orElse(null) instanceof byte[] array) {
      output.write(array, (int) data.address(), (int) data.byteSize());
    } else {
      output.write(data.toArray(ValueLayout.JAVA_BYTE));
    }
  }

  private static byte[] readFully(DataInputStream input, int length) throws IOException {
    var bytes = new byte[length];
    input.readFully(bytes);
    return bytes;
  }
}
