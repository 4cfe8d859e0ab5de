package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.ClusterException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/// The request line and the headers of an HTTP/1.1 request.
///
/// @param path as it was sent, without the query
/// @param segments of the path, each percent-decoded
/// @param headers by their names in lower case; repeated ones are joined with commas
record RequestHead(
    String method,
    String path,
    List<String> segments,
    Map<String, String> query,
    Map<String, String> headers) {
  private static final int MAX_BYTES = 16 << 10;
  private static final Pattern REQUEST_LINE =
      Pattern.compile(
          "([A-Z]{1,16}) (/[!-~\\x80-\\xff&&[^?]]*)(?:\\?([!-~\\x80-\\xff]*))? HTTP/1\\.[01]");
  private static final Pattern HEADER = Pattern.compile("([!-~&&[^:]]+):(.*)", Pattern.DOTALL);

  /// Reads up to the empty line, and no further.
  ///
  /// @throws ClusterException `INVALID` if it is not HTTP, or too long
  static RequestHead read(InputStream in) throws IOException {
    var first = line(in, MAX_BYTES);
    var request = REQUEST_LINE.matcher(first);
    if (!request.matches()) {
      throw invalid("its first line is not 'METHOD /path HTTP/1.1'");
    }
    var headers = headers(in, MAX_BYTES - first.length());
    var segments = new ArrayList<String>();
    for (var segment : request.group(2).substring(1).split("/", -1)) {
      segments.add(decoded(segment.replace("+", "%2B")));
    }
    var query = request.group(3) == null ? Map.<String, String>of() : query(request.group(3));
    return new RequestHead(request.group(1), request.group(2), segments, query, headers);
  }

  /// Reads lines of `name: value` up to an empty one.
  static Map<String, String> headers(InputStream in, int maxBytes) throws IOException {
    var headers = new HashMap<String, String>();
    int left = maxBytes;
    for (var line = line(in, left); !line.isEmpty(); line = line(in, left)) {
      left -= line.length();
      var header = HEADER.matcher(line);
      if (!header.matches()) {
        throw invalid("a header is not 'Name: value'");
      }
      headers.merge(
          header.group(1).toLowerCase(Locale.ROOT), header.group(2).strip(), (a, b) -> a + "," + b);
    }
    return headers;
  }

  /// Reads a line, a character for each byte, and drops its end.
  static String line(InputStream in, int maxBytes) throws IOException {
    var line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the request is cut short");
      } else if (line.length() > maxBytes) {
        throw invalid("its head is too long");
      }
      line.append((char) next);
    }
    return line.toString().stripTrailing();
  }

  static ClusterException invalid(String why) {
    return new ClusterException(
        ClusterException.Code.INVALID, "the request cannot be understood: " + why);
  }

  private static Map<String, String> query(String text) throws ClusterException {
    var query = new HashMap<String, String>();
    for (var pair : text.split("&", -1)) {
      var parts = pair.split("=", 2);
      if (!pair.isEmpty()
          && query.put(decoded(parts[0]), parts.length == 1 ? "" : decoded(parts[1])) != null) {
        throw invalid("a parameter is given twice");
      }
    }
    return query;
  }

  /// Strictly: two names that are not UTF-8 must not become the same one.
  private static String decoded(String text) throws ClusterException {
    try {
      var bytes =
          URLDecoder.decode(text, StandardCharsets.ISO_8859_1)
              .getBytes(StandardCharsets.ISO_8859_1);
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (IllegalArgumentException | CharacterCodingException _) {
      throw invalid("its path or query is not percent-encoded UTF-8");
    }
  }
}
