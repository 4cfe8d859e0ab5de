package io.lumeo.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.http.HeaderSyntax;
import io.lumeo.s3.S3Exception.Code;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Maps the headers of an object to the metadata of a file, and back. `x-amz-meta-owner` is the key
/// `owner`; `Content-Type` and its like are keys in lower case.
final class Metadata {
  /// The headers of HTTP that are stored.
  static final Set<String> STANDARD =
      Set.of(
          "cache-control",
          "content-disposition",
          "content-encoding",
          "content-language",
          "content-type",
          "expires");

  private static final String USER = "x-amz-meta-";

  /// Leaves room in a file's metadata for a checksum and the sizes of parts.
  private static final int MAX_BYTES = 7 << 10;

  private static final Pattern PRINTABLE = Pattern.compile("[\t -~]*");

  private Metadata() {}

  /// What a request wants stored.
  static Map<String, String> of(Request request) throws S3Exception {
    var metadata = new HashMap<String, String>();
    int bytes = 0;
    for (var header : request.headers().entrySet()) {
      var name = header.getKey();
      if (STANDARD.contains(name) || name.startsWith(USER)) {
        if (!HeaderSyntax.isHeaderName(name) || !PRINTABLE.matcher(header.getValue()).matches()) {
          throw Code.INVALID_ARGUMENT.because(
              "metadata must be ASCII; encode the rest by RFC 2047");
        }
        metadata.put(key(name), header.getValue());
        bytes += name.length() + header.getValue().length();
      }
    }
    if (bytes > MAX_BYTES) {
      throw Code.METADATA_TOO_LARGE.because("metadata has %d bytes at most".formatted(MAX_BYTES));
    }
    metadata.computeIfPresent("content-encoding", (_, value) -> withoutAwsChunked(value));
    metadata.remove("content-encoding", "");
    return metadata;
  }

  /// The headers of a stored object, without its checksum. Others than S3 may have written it.
  static Map<String, String> headers(Map<String, String> metadata) {
    var headers = new HashMap<>(Map.of("content-type", "binary/octet-stream"));
    metadata.forEach((key, value) -> {
      var name = key.toLowerCase(Locale.ROOT);
      if (!HeaderSyntax.isHeaderName(name)) {
        headers.merge(
            "x-amz-missing-meta", "1", (count, _) -> String.valueOf(Integer.parseInt(count) + 1));
      } else if (STANDARD.contains(name) || name.startsWith(USER)) {
        headers.put(name, printable(value));
      } else if (!isReserved(name)) {
        headers.put(USER + name, printable(value));
      }
    });
    return headers;
  }

  /// As it can stand in a header: by RFC 2047 unless it is plain ASCII.
  static String printable(String value) {
    return PRINTABLE.matcher(value).matches()
        ? value
        : "=?UTF-8?B?" + Base64.getEncoder().encodeToString(value.getBytes(UTF_8)) + "?=";
  }

  /// The prefix stays where the key alone would mean something else.
  private static String key(String header) {
    var own = header.startsWith(USER) ? header.substring(USER.length()) : "";
    return own.isEmpty() || isReserved(own) ? header : own;
  }

  private static boolean isReserved(String key) {
    return STANDARD.contains(key) || key.startsWith("x-amz-");
  }

  private static String withoutAwsChunked(String encodings) {
    return Arrays.stream(encodings.split(","))
        .filter(each -> !each.strip().equals("aws-chunked"))
        .collect(Collectors.joining(","))
        .strip();
  }
}
