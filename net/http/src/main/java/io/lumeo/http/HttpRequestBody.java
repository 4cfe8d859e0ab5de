package io.lumeo.http;

import io.helidon.common.buffers.DataReader;
import io.helidon.http.HeaderNames;
import io.helidon.http.RequestException;
import io.helidon.webserver.http.ServerRequest;
import io.lumeo.problem.ProblemCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A request body with time and memory limits, read either as a stream or into memory. A client
/// that waits for `100 Continue` gets it at the first read. Not thread-safe.
public final class HttpRequestBody extends InputStream implements RequestContext.Body {
  /// The size limit for a body that is read into memory. A batch of a thousand snapshots fits.
  public static final int MAX_BYTES = 256 << 10;

  /// The size limit for an unauthenticated request, such as a login or an identity provider's
  /// callback.
  public static final int MAX_UNAUTHENTICATED_BYTES = 8 << 10;

  /// The number of bytes that must arrive within one transfer timeout.
  private static final int SLICE_BYTES = 64 << 10;

  private static final int MAX_CHUNK_BYTES = 4 << 20;
  private static final int MAX_CHUNK_LINE_BYTES = 32;
  private static final Pattern CHUNK_LINE = Pattern.compile("\\p{XDigit}{1,8}");
  private static final long MAX_DISCARDED_BYTES = 16 << 20;

  private final ServerRequest request;
  private final DataReader connection;
  private final HttpServerExchange exchange;
  private final boolean chunked;
  private @Nullable InputStream stream;
  private @Nullable HttpProblemException failure;
  private int limitBytes = MAX_BYTES;
  private byte @Nullable [] buffered;

  /// The unread bytes of the body, or of the current chunk if it is chunked.
  private long remainingBytes;

  private boolean ended;

  HttpRequestBody(ServerRequest request, DataReader connection, HttpServerExchange exchange) {
    this.request = request;
    this.connection = connection;
    this.exchange = exchange;
    chunked = request.headers().contains(HeaderNames.TRANSFER_ENCODING);
    remainingBytes = chunked ? 0 : request.headers().contentLength().orElse(0);
    ended = !chunked && remainingBytes == 0;
  }

  /// Lowers the limit to that of an unauthenticated request.
  public void applyUnauthenticatedLimit() {
    limitBytes = MAX_UNAUTHENTICATED_BYTES;
  }

  @Override
  public byte[] bytes() throws IOException {
    var type = request.headers().first(HeaderNames.CONTENT_TYPE).orElse("");
    if (!type.split(";", 2)[0].strip().equalsIgnoreCase("application/json")) {
      throw new HttpProblemException(
          ProblemCode.UNSUPPORTED_MEDIA_TYPE,
          "the body must be JSON; send it with 'Content-Type: application/json'");
    }
    return raw();
  }

  /// Reads the entire body, of any media type.
  ///
  /// @throws IOException if it is too large, truncated, or takes longer than one transfer timeout
  public byte[] raw() throws IOException {
    if (buffered == null) {
      var read = new ByteArrayOutputStream();
      exchange.runWithTimeout(() -> read.writeBytes(readNBytes(limitBytes + 1)));
      buffered = read.toByteArray();
    }
    if (buffered.length > limitBytes) {
      throw tooLarge();
    }
    return buffered;
  }

  @Override
  public InputStream stream() {
    return this;
  }

  @Override
  public int read() throws IOException {
    var one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
  }

  @Override
  public int read(byte[] bytes, int from, int maxBytes) throws IOException {
    if (maxBytes == 0) {
      return 0;
    }
    if (failure != null) {
      throw failure;
    }
    if (ended) {
      return -1;
    }
    try {
      return exchange.transferWithTimeout(
          () -> receive(bytes, from, Math.min(maxBytes, SLICE_BYTES)));
    } catch (IOException | RuntimeException e) {
      // Helidon throws various unchecked exceptions for a disconnect or malformed HTTP.
      failure =
          switch (e) {
            case HttpProblemException refusal -> refusal;
            case RequestException known when known.status().code() == 413 -> tooLarge();
            default -> new TruncatedException(e);
          };
      throw failure;
    }
  }

  /// Discards a short unread remainder, because a client that is still sending would not see the
  /// response.
  ///
  /// @return whether the connection can be reused
  boolean finish() {
    if (ended) {
      return true;
    }
    boolean awaitsContinue = request.headers().contains(HeaderNames.EXPECT) && stream == null;
    if (failure != null || awaitsContinue || chunked || remainingBytes > MAX_DISCARDED_BYTES) {
      return false;
    }
    try {
      exchange.runWithTimeout(() -> transferTo(OutputStream.nullOutputStream()));
      return true;
    } catch (IOException _) {
      return false; // still try to send the response
    }
  }

  private int receive(byte[] bytes, int from, int maxBytes) throws IOException {
    if (stream == null) {
      stream = request.content().inputStream();
    }
    if (remainingBytes == 0) {
      remainingBytes = nextChunkBytes();
    }
    int wanted = (int) Math.min(maxBytes, remainingBytes);
    if (stream.readNBytes(bytes, from, wanted) < wanted) {
      throw new IOException("the connection has ended");
    }
    remainingBytes -= wanted;
    if (remainingBytes == 0 && (!chunked || wanted == 0)) {
      ended = stream.read() < 0;
    }
    return wanted == 0 ? -1 : wanted;
  }

  /// Validates the next chunk header before Helidon reads it, because Helidon buffers an entire
  /// chunk and lines of any length.
  private long nextChunkBytes() throws HttpProblemException {
    int length = connection.findNewLine(MAX_CHUNK_LINE_BYTES);
    var line = connection.getBuffer(length).readString(length);
    if (!CHUNK_LINE.matcher(line).matches() || Long.parseLong(line, 16) > MAX_CHUNK_BYTES) {
      throw new HttpProblemException(
          ProblemCode.BAD_REQUEST, "an HTTP chunk must be at most 4 MiB and have no extension");
    }
    long bytes = Long.parseLong(line, 16);
    if (bytes == 0
        && !connection.getBuffer(length + 4).readString(length + 4).endsWith("\r\n\r\n")) {
      throw new HttpProblemException(ProblemCode.BAD_REQUEST, "HTTP trailers are not supported");
    }
    return bytes;
  }

  private HttpProblemException tooLarge() {
    return new HttpProblemException(
        ProblemCode.TOO_LARGE, "the body is larger than " + limitBytes + " bytes");
  }

  /// Thrown when the body ends early or stalls.
  public static final class TruncatedException extends HttpProblemException {
    private static final long serialVersionUID = 1;

    TruncatedException(Exception cause) {
      super(ProblemCode.BAD_REQUEST, "the request body is truncated or timed out");
      initCause(cause);
    }
  }
}
