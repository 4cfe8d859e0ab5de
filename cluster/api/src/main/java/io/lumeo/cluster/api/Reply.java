package io.lumeo.cluster.api;

import io.lumeo.storage.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/// A response of the REST API.
///
/// @param lengthBytes of the body, or [#UNKNOWN_LENGTH]
public record Reply(int status, Map<String, String> headers, long lengthBytes, Body body) {
  /// A body of this length is sent in chunks.
  public static final long UNKNOWN_LENGTH = -1;

  static final String JSON = "application/json";

  /// Writes a body. It is called exactly once, even if the client has gone, so it can close what it
  /// reads from.
  @FunctionalInterface
  public interface Body {
    /// Writes all of it. If this fails before the first byte, the client gets an error response;
    /// later it sees a body that is cut short.
    void writeTo(OutputStream out) throws IOException;
  }

  /// Checks the headers.
  public Reply {
    if (headers.values().stream().anyMatch(value -> !value.matches("[ -~]*"))) {
      throw new IllegalArgumentException("a header is not printable ASCII: " + headers.keySet());
    }
  }

  /// A record as JSON, with the names of its components in `snake_case`.
  public static Reply json(Record item) {
    return text(JSON, Json.text(ApiJson.tree(item)) + "\n");
  }

  /// A text in UTF-8.
  public static Reply text(String mediaType, String text) {
    return bytes(mediaType, text.getBytes(StandardCharsets.UTF_8));
  }

  public static Reply bytes(String mediaType, byte[] bytes) {
    return stream(mediaType, bytes.length, out -> out.write(bytes));
  }

  /// Bytes that are written while they are sent.
  public static Reply stream(String mediaType, long lengthBytes, Body body) {
    return new Reply(200, Map.of("Content-Type", mediaType), lengthBytes, body);
  }

  public Reply withStatus(int other) {
    return new Reply(other, headers, lengthBytes, body);
  }

  /// The same with one more header, whose value must be printable ASCII.
  public Reply withHeader(String name, String value) {
    var more = new TreeMap<>(headers);
    more.put(name, value);
    return new Reply(status, more, lengthBytes, body);
  }
}
