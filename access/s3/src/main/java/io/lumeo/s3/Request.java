package io.lumeo.s3;

import io.lumeo.s3.S3Exception.Code;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// An HTTP request, not yet believed.
///
/// @param path decoded, and not normalised: `..` and `//` are part of a key
/// @param query decoded
/// @param headers by their names in lower case; the values of one name are joined by commas
/// @param body as it was sent; a client that waits for `100 Continue` gets it at the first read
record Request(
    String method,
    String path,
    Map<String, String> query,
    Map<String, String> headers,
    InputStream body) {
  private static final Pattern TOKEN = Pattern.compile("[-!#$%&'*+.^_`|~0-9a-z]+");

  /// From path and query as they were sent.
  static Request of(
      String method, String path, String query, Map<String, String> headers, InputStream body)
      throws S3Exception {
    if (!path.startsWith("/")) {
      throw Code.INVALID_URI.because("the path does not begin with a slash");
    }
    return new Request(method, PercentCoding.decode(path), parameters(query), headers, body);
  }

  /// Whether a proxy in front must see the end of a request with these headers where this server
  /// does. If not, what follows on the connection may have been smuggled past it.
  static boolean hasOneEnd(Map<String, String> headers) {
    var length = headers.get("content-length");
    var coding = headers.get("transfer-encoding");
    return headers.keySet().stream().allMatch(Request::isHeaderName)
        && headers.values().stream().noneMatch(it -> it.contains("\n") || it.contains("\r"))
        && (coding == null
            ? length == null || length.matches("\\d{1,18}")
            : length == null && coding.equals("chunked"));
  }

  /// In lower case.
  static boolean isHeaderName(String name) {
    return TOKEN.matcher(name).matches();
  }

  static Map<String, String> parameters(String query) throws S3Exception {
    var parameters = new HashMap<String, String>();
    for (var pair : query.replace('+', ' ').split("&", -1)) {
      var sides = pair.split("=", 2);
      var value = sides.length == 2 ? PercentCoding.decode(sides[1]) : "";
      if (!pair.isEmpty() && parameters.put(PercentCoding.decode(sides[0]), value) != null) {
        throw Code.INVALID_ARGUMENT.because("a parameter is given twice");
      }
    }
    return parameters;
  }

  Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  Optional<String> parameter(String name) {
    return Optional.ofNullable(query.get(name));
  }

  /// A parameter that is a count.
  int count(String name, int otherwise) throws S3Exception {
    var text = query.get(name);
    if (text != null && !text.matches("\\d{1,18}")) {
      throw Code.INVALID_ARGUMENT.because("'%s' must be a whole number".formatted(name));
    }
    return text == null ? otherwise : (int) Math.min(Long.parseLong(text), Integer.MAX_VALUE);
  }

  /// In path style: if the host is `BUCKET.domain`, the bucket is put before the path. The
  /// signature covers the host, so it covers the bucket either way.
  ///
  /// @param domain in lower case; null if virtual-hosted addressing is off
  Request inPathStyle(@Nullable String domain) throws S3Exception {
    var host = header("host").orElse("").toLowerCase(Locale.ROOT).replaceFirst("\\.?(:\\d*)?$", "");
    if (domain == null || !host.endsWith("." + domain)) {
      return this;
    }
    var bucket = host.substring(0, host.length() - domain.length() - 1);
    if (!Buckets.isName(bucket)) {
      throw Code.INVALID_BUCKET_NAME.because(Buckets.NAME_RULE);
    }
    return new Request(method, "/" + bucket + path, query, headers, body);
  }

  /// With the `x-amz-` parameters as headers, which is how a presigned URL carries them.
  Request hoisted() {
    var all = new HashMap<>(headers);
    var rest = new HashMap<String, String>();
    query.forEach((name, value) -> {
      var lower = name.toLowerCase(Locale.ROOT);
      if (lower.startsWith("x-amz-")) {
        all.putIfAbsent(lower, value);
      } else {
        rest.put(name, value);
      }
    });
    return new Request(method, path, rest, all, body);
  }
}
