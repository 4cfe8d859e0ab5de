package io.lumeo.cluster.api;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/// The body of a request, by `Content-Length` or in chunks. A client that waits for "100 Continue"
/// is told so at the first read, and so sends nothing if it is refused before.
final class RequestBody extends InputStream {
  private static final int MAX_LINE_BYTES = 1024;

  /// Closing a socket with unread bytes resets it, and the client may lose the reply.
  private static final int MAX_DISCARDED_BYTES = 1 << 20;

  private final InputStream in;
  private final OutputStream out;
  private boolean clientWaits;
  private boolean moreChunks;
  private boolean inChunk;
  private boolean broken;
  private long leftBytes;

  RequestBody(RequestHead head, InputStream in, OutputStream out) throws IOException {
    this.in = in;
    this.out = out;
    var length = head.headers().get("content-length");
    var coding = head.headers().get("transfer-encoding");
    if (coding != null && (length != null || !coding.equalsIgnoreCase("chunked"))) {
      throw RequestHead.invalid("its body must have a Content-Length or be chunked, and not both");
    }
    moreChunks = coding != null;
    leftBytes = length == null ? 0 : ApiRequest.number("Content-Length", length, 0, Long.MAX_VALUE);
    clientWaits = "100-continue".equalsIgnoreCase(head.headers().get("expect"));
  }

  @Override
  public int read() throws IOException {
    var one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, target.length);
    if (broken) {
      throw RequestHead.invalid("its body is broken");
    }
    try {
      return readMore(target, offset, length);
    } catch (IOException e) {
      broken = true;
      throw e;
    }
  }

  private int readMore(byte[] target, int offset, int length) throws IOException {
    if (clientWaits) {
      clientWaits = false;
      out.write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      out.flush();
    }
    if (leftBytes == 0 && moreChunks) {
      nextChunk();
    }
    if (leftBytes == 0) {
      return length == 0 ? 0 : -1;
    }
    int count = in.read(target, offset, (int) Math.min(length, leftBytes));
    if (count < 0) {
      throw RequestHead.invalid("its body is cut short");
    }
    leftBytes -= count;
    return count;
  }

  /// Reads what the handler has left, unless that is much.
  void discard() throws IOException {
    if (!clientWaits && !broken) {
      var _ = skip(MAX_DISCARDED_BYTES);
    }
  }

  private void nextChunk() throws IOException {
    if (inChunk && !RequestHead.line(in, MAX_LINE_BYTES).isEmpty()) {
      throw RequestHead.invalid("a chunk is longer than it says");
    }
    var size = RequestHead.line(in, MAX_LINE_BYTES).split(";", 2)[0];
    if (!size.matches("\\p{XDigit}{1,15}")) {
      throw RequestHead.invalid("a chunk does not begin with its size");
    }
    leftBytes = Long.parseLong(size, 16);
    inChunk = true;
    if (leftBytes == 0) {
      var _ = RequestHead.headers(in, MAX_LINE_BYTES);
      moreChunks = false;
    }
  }
}
