package io.lumeo.rest;

import io.helidon.http.RequestException;
import io.lumeo.http.Exchange;
import io.lumeo.problem.ProblemCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A request body: read once, on first use, up to a size limit.
final class ReceivedBody implements Call.Body {
  /// A batch of a thousand snapshots fits.
  static final int LONGEST_BYTES = 256 << 10;

  /// The body of an unauthenticated request: a password or a provider's callback. It stays in
  /// memory while it arrives.
  static final int LONGEST_OF_STRANGERS_BYTES = 8 << 10;

  private final String type;
  private final Supplier<InputStream> content;
  private final Exchange exchange;
  private int longestBytes = LONGEST_BYTES;
  private byte @Nullable [] bytes;

  /// @param type as `Content-Type` says it
  ReceivedBody(String type, Supplier<InputStream> content, Exchange exchange) {
    this.exchange = exchange;
    this.type = type;
    this.content = content;
  }

  /// Takes no more than from a stranger.
  void isOfStranger() {
    longestBytes = LONGEST_OF_STRANGERS_BYTES;
  }

  @Override
  public byte[] bytes() throws IOException {
    if (!type.split(";", 2)[0].strip().equalsIgnoreCase("application/json")) {
      throw new HttpProblem(
          ProblemCode.UNSUPPORTED_MEDIA_TYPE,
          "the body must be JSON; send it with 'Content-Type: application/json'");
    }
    return raw();
  }

  /// Whatever it is; empty when there is none.
  byte[] raw() throws IOException {
    if (bytes == null) {
      var read = new ByteArrayOutputStream();
      exchange.inTime(() -> read.writeBytes(read()));
      if (read.size() > longestBytes) {
        throw tooLarge();
      }
      bytes = read.toByteArray();
    }
    return bytes;
  }

  /// The web server reports malformed or too many chunks with several kinds of exception.
  private byte[] read() throws IOException {
    try {
      var in = content.get();
      var read = in.readNBytes(longestBytes + 1);
      if (read.length > longestBytes) {
        // A client that is cut off while it sends never reads why. The web server ends this at
        // LONGEST_BYTES.
        in.transferTo(OutputStream.nullOutputStream());
      }
      return read;
    } catch (RuntimeException e) {
      if (e instanceof RequestException known && known.status().code() == 413) {
        throw tooLarge();
      }
      throw unfinished(
          ProblemCode.BAD_REQUEST, "the body is not sent as HTTP/1.1 says, and has no end");
    }
  }

  private HttpProblem tooLarge() {
    return unfinished(ProblemCode.TOO_LARGE, "the body is larger than " + longestBytes + " bytes");
  }

  /// What comes next may be the rest of the body, and must not be taken for another request.
  private static HttpProblem unfinished(ProblemCode kind, String detail) {
    return new HttpProblem(kind, detail, "Connection", "close");
  }
}
