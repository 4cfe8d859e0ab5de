package io.lumeo.s3;

import io.helidon.common.buffers.DataReader;
import io.helidon.http.HeaderNames;
import io.helidon.webserver.http.ServerRequest;
import io.lumeo.http.Exchange;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The body of a request as the web server gives it, with bounds on time and memory.
final class ReceivedBody extends BulkInput {
  /// So much has to arrive within the time of a transfer.
  private static final int SLICE_BYTES = 64 << 10;

  private static final int MAX_CHUNK_BYTES = 4 << 20;
  private static final int MAX_CHUNK_LINE_BYTES = 32;
  private static final Pattern CHUNK_LINE = Pattern.compile("\\p{XDigit}{1,8}");
  private static final long MAX_DISCARDED_BYTES = 16 << 20;

  private final ServerRequest request;
  private final DataReader connection;
  private final Exchange exchange;
  private final boolean chunked;
  private @Nullable InputStream stream;
  private boolean failed;

  /// Of the whole body, or of the current chunk of one in HTTP's chunks.
  private long leftBytes;

  private boolean ended;

  ReceivedBody(ServerRequest request, DataReader connection, Exchange exchange) {
    this.request = request;
    this.connection = connection;
    this.exchange = exchange;
    chunked = request.headers().contains(HeaderNames.TRANSFER_ENCODING);
    leftBytes = chunked ? 0 : request.headers().contentLength().orElse(0);
    ended = !chunked && leftBytes == 0;
  }

  @Override
  int readSome(byte[] bytes, int from, int mostBytes) throws IOException {
    if (ended) {
      return -1;
    }
    try {
      return exchange.counted(() -> receive(bytes, from, Math.min(mostBytes, SLICE_BYTES)));
    } catch (IOException | RuntimeException e) {
      // The web server has many unchecked exceptions for a client that is gone or speaks no HTTP.
      failed = true;
      throw e instanceof S3Exception refusal ? refusal : cutShort(e);
    }
  }

  /// Discards a short rest: a client that is still sending would not see its answer.
  ///
  /// @return whether the connection can take another request
  boolean finish() {
    boolean waits = request.headers().contains(HeaderNames.EXPECT) && stream == null;
    if (failed || waits || (!ended && (chunked || leftBytes > MAX_DISCARDED_BYTES))) {
      return false;
    }
    try {
      transferTo(OutputStream.nullOutputStream());
      return true;
    } catch (IOException _) {
      return false; // the answer is tried all the same
    }
  }

  private int receive(byte[] bytes, int from, int mostBytes) throws IOException {
    if (stream == null) {
      stream = request.content().inputStream();
    }
    if (leftBytes == 0) {
      leftBytes = nextChunkBytes();
    }
    int wanted = (int) Math.min(mostBytes, leftBytes);
    if (stream.readNBytes(bytes, from, wanted) < wanted) {
      throw new IOException("the connection has ended");
    }
    leftBytes -= wanted;
    if (leftBytes == 0 && (!chunked || wanted == 0)) {
      ended = stream.read() < 0;
    }
    return wanted == 0 ? -1 : wanted;
  }

  /// The web server holds a whole chunk in memory, and a line of any length. So they are looked at
  /// before it reads them.
  private long nextChunkBytes() throws S3Exception {
    int length = connection.findNewLine(MAX_CHUNK_LINE_BYTES);
    var line = connection.getBuffer(length).readString(length);
    if (!CHUNK_LINE.matcher(line).matches() || Long.parseLong(line, 16) > MAX_CHUNK_BYTES) {
      throw Code.INVALID_REQUEST.because("a chunk of HTTP has 4 MiB at most, and no extension");
    }
    long bytes = Long.parseLong(line, 16);
    if (bytes == 0
        && !connection.getBuffer(length + 4).readString(length + 4).endsWith("\r\n\r\n")) {
      throw Code.INVALID_REQUEST.because("trailers belong into aws-chunked, not into HTTP");
    }
    return bytes;
  }

  private static S3Exception cutShort(Exception cause) {
    var refusal = Code.INCOMPLETE_BODY.because("the body is cut short or too slow");
    refusal.initCause(cause);
    return refusal;
  }
}
