package io.lumeo.http;

import java.io.IOException;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/// An incoming HTTP request, not yet authenticated.
///
/// @param id identifies it in logs and among the [SlowRequestLog]
/// @param rawPath still percent-encoded: an encoded slash belongs to a name
/// @param address the client's IP address, as trusted [TrustedProxies] report it
/// @param fields the headers by lower-case name; repeated values are joined by commas
/// @param progress sends [JsonProgressStream] if the client has asked for them
public record HttpServerRequest(
    String id,
    String method,
    String rawPath,
    String rawQuery,
    String address,
    Map<String, String> fields,
    HttpRequestBody body,
    ProgressListener progress,
    HttpServerExchange exchange) {
  /// A random request id.
  public static String newId() {
    return HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
  }

  /// Returns whether the method is neither GET nor HEAD.
  public boolean isMutating() {
    return !method.equals("GET") && !method.equals("HEAD");
  }

  /// The decoded query parameters.
  ///
  /// @throws IOException if one is malformed or repeated
  public Map<String, String> query() throws IOException {
    return PercentEncoding.parameters(rawQuery);
  }

  public RequestContext.Headers headers() {
    return name -> Optional.ofNullable(fields.get(name.toLowerCase(Locale.ROOT)));
  }

  /// The value of a header; empty if it is absent.
  public String header(String name) {
    return headers().find(name).orElse("");
  }

  /// The requested host and port.
  public String authority() {
    return header("Host");
  }

  String target() {
    return rawQuery.isEmpty() ? rawPath : rawPath + "?" + rawQuery;
  }

  /// Formats the request for logs. Omits the query and the headers, which may hold secrets.
  @Override
  public String toString() {
    return method + " " + rawPath;
  }
}
