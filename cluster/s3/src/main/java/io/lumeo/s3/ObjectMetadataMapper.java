package io.lumeo.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.LifecycleConfig;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import io.lumeo.http.HeaderValidator;
import io.lumeo.http.PercentEncoding;
import io.lumeo.s3.S3Exception.Code;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Converts between object headers and file metadata. `x-amz-meta-owner` maps to the key `owner`;
/// standard headers such as `Content-Type` map to lowercase keys.
final class ObjectMetadataMapper {
  /// The standard HTTP headers that are stored.
  static final Set<String> STANDARD_HEADERS =
      Set.of(
          "cache-control",
          "content-disposition",
          "content-encoding",
          "content-language",
          "content-type",
          "expires");

  private static final String USER_PREFIX = "x-amz-meta-";

  /// Leaves space in the file metadata for a checksum, the part sizes and a lock.
  private static final int MAX_BYTES = 7 << 10;

  private static final Pattern PRINTABLE = Pattern.compile("[\t -~]*");

  private static final Pattern TEXT = Pattern.compile("[\t[^\\p{Cc}\\uFFFD]]*");
  private static final Pattern FILE_NAME =
      Pattern.compile("(?i);\\s*filename=(?:\"([^\"]*)\"|([^;]*))");

  private ObjectMetadataMapper() {}

  /// Extracts the metadata and tags to store from a request.
  static Map<String, String> fromRequest(S3Request request) throws S3Exception {
    var metadata =
        S3ObjectMetadata.withTags(Map.of(), ObjectTaggingOperations.fromRequest(request));
    int bytes = 0;
    for (var tag : metadata.entrySet()) {
      bytes += (tag.getKey() + tag.getValue()).getBytes(UTF_8).length;
    }
    for (var header : request.headers().entrySet()) {
      var name = header.getKey();
      if (STANDARD_HEADERS.contains(name) || name.startsWith(USER_PREFIX)) {
        if (!HeaderValidator.isHeaderName(name) || !TEXT.matcher(header.getValue()).matches()) {
          throw Code.INVALID_ARGUMENT.exception(
              "metadata must have ASCII names, and UTF-8 values without control characters");
        }
        metadata.put(key(name), header.getValue());
        bytes += name.length() + header.getValue().getBytes(UTF_8).length;
      }
    }
    if (bytes > MAX_BYTES) {
      throw Code.METADATA_TOO_LARGE.exception(
          "metadata and tags must not exceed %d bytes".formatted(MAX_BYTES));
    }
    metadata.computeIfPresent("content-encoding", (_, value) -> withoutAwsChunked(value));
    metadata.remove("content-encoding", "");
    return metadata;
  }

  /// Returns the headers of a stored object, except its checksum and lock. The metadata may come
  /// from non-S3 clients.
  static Map<String, String> toHeaders(Map<String, String> metadata) {
    var headers = new HashMap<>(Map.of("content-type", "binary/octet-stream"));
    metadata.forEach((key, value) -> {
      var name = key.toLowerCase(Locale.ROOT);
      if (key.startsWith(S3ObjectMetadata.TAG)) {
        increment(headers, "x-amz-tagging-count");
      } else if (!HeaderValidator.isHeaderName(name)) {
        increment(headers, "x-amz-missing-meta");
      } else if (STANDARD_HEADERS.contains(name) || name.startsWith(USER_PREFIX)) {
        headers.put(name, headerValue(name, value));
      } else if (!isReserved(name)) {
        headers.put(USER_PREFIX + name, printable(value));
      }
    });
    return headers;
  }

  /// Encodes a file name as in RFC 6266, which browsers understand, and anything else with
  /// [#printable].
  static String headerValue(String name, String value) {
    if (!name.equals("content-disposition") || PRINTABLE.matcher(value).matches()) {
      return printable(value);
    }
    return printable(
        FILE_NAME
            .matcher(value)
            .replaceFirst(found ->
                value.contains("filename*=")
                    ? ""
                    : "; filename*=UTF-8''"
                        + PercentEncoding.encode(
                            Objects.requireNonNullElse(found.group(1), found.group(2)))));
  }

  /// Encodes a header value as in RFC 2047 unless it is printable ASCII.
  static String printable(String value) {
    return PRINTABLE.matcher(value).matches()
        ? value
        : "=?UTF-8?B?" + Base64.getEncoder().encodeToString(value.getBytes(UTF_8)) + "?=";
  }

  /// Returns the `x-amz-expiration` header if a lifecycle rule will expire a current version.
  static Map<String, String> expiration(LifecycleConfig lifecycle, FileVersion file) {
    return lifecycle
        .expiration(file)
        .filter(_ -> file.latest())
        .map(it ->
            Map.of(
                "x-amz-expiration",
                "expiry-date=\"%s\", rule-id=\"%s\""
                    .formatted(HttpDate.format(it.at()), PercentEncoding.encode(it.ruleId()))))
        .orElse(Map.of());
  }

  private static void increment(Map<String, String> headers, String name) {
    headers.merge(name, "1", (count, _) -> String.valueOf(Integer.parseInt(count) + 1));
  }

  /// Keeps the prefix if the bare key is reserved.
  private static String key(String header) {
    var own = header.startsWith(USER_PREFIX) ? header.substring(USER_PREFIX.length()) : "";
    return own.isEmpty() || isReserved(own) ? header : own;
  }

  private static boolean isReserved(String key) {
    return STANDARD_HEADERS.contains(key) || key.startsWith("x-amz-");
  }

  private static String withoutAwsChunked(String encodings) {
    return Arrays.stream(encodings.split(","))
        .filter(each -> !each.strip().equals("aws-chunked"))
        .collect(Collectors.joining(","))
        .strip();
  }
}
