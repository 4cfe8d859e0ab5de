package io.lumeo.s3;

import io.lumeo.http.PercentEncoding;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.checksum.ChecksumAlgorithm;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// An S3 HTTP request before authentication.
///
/// @param path decoded but not normalized: `..` and `//` are part of a key
/// @param query decoded
/// @param headers by lowercase name; repeated values are joined by commas
/// @param body the raw body; the first read sends `100 Continue` if the client expects it
public record S3Request(
    String method,
    String path,
    Map<String, String> query,
    Map<String, String> headers,
    InputStream body) {
  private static final Pattern PORT = Pattern.compile("\\.?(:\\d*)?$");

  /// Creates a request from the raw path and query.
  ///
  /// @throws IOException if the path is not absolute or the percent-encoding is invalid
  public static S3Request of(
      String method, String path, String query, Map<String, String> headers, InputStream body)
      throws IOException {
    if (!path.startsWith("/")) {
      throw Code.INVALID_URI.exception("the path must begin with a slash");
    }
    return new S3Request(
        method, PercentEncoding.decode(path), PercentEncoding.parameters(query), headers, body);
  }

  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  boolean isTrue(String header) {
    return Boolean.parseBoolean(headers.get(header));
  }

  public Optional<String> parameter(String name) {
    return Optional.ofNullable(query.get(name));
  }

  /// Parses a non-negative integer parameter.
  int intParameter(String name, int defaultValue) throws S3Exception {
    var text = query.get(name);
    if (text != null && !text.matches("\\d{1,18}")) {
      throw Code.INVALID_ARGUMENT.exception("'%s' must be a non-negative integer".formatted(name));
    }
    return text == null ? defaultValue : (int) Math.min(Long.parseLong(text), Integer.MAX_VALUE);
  }

  /// In path style: if the host is `BUCKET.domain`, the bucket is put before the path. The
  /// signature covers the host, so it covers the bucket either way.
  ///
  /// @param domain in lower case; null if virtual-hosted addressing is off
  S3Request toPathStyle(@Nullable String domain) throws S3Exception {
    if (domain == null) {
      return this;
    }
    var host = PORT.matcher(header("host").orElse("").toLowerCase(Locale.ROOT)).replaceFirst("");
    if (!host.endsWith("." + domain)) {
      return this;
    }
    var bucket = host.substring(0, host.length() - domain.length() - 1);
    if (!BucketManager.isValidName(bucket)) {
      throw Code.INVALID_BUCKET_NAME.exception(BucketManager.NAME_RULE);
    }
    return new S3Request(method, "/" + bucket + path, query, headers, body);
  }

  /// Moves the `x-amz-` query parameters of a presigned URL to the headers.
  public S3Request withQueryHeaders() {
    var all = new HashMap<>(headers);
    var rest = new HashMap<String, String>();
    query.forEach((name, value) -> {
      var lower = name.toLowerCase(Locale.ROOT);
      if (!lower.startsWith("x-amz-")) {
        rest.put(name, value);
      } else if (!isChecksumOfNothing(lower, value)) {
        all.putIfAbsent(lower, value);
      }
    });
    return new S3Request(method, path, rest, all, body);
  }

  /// The JavaScript SDK presigns an upload before it has the body, with the checksum of an empty
  /// one.
  private static boolean isChecksumOfNothing(String header, String value) {
    return ChecksumAlgorithm.ChecksumValue.find(Map.of(header, value))
        .filter(it ->
            it.equals(
                new ChecksumAlgorithm.ChecksumValue(
                    it.algorithm(), it.algorithm().compute(new byte[0]))))
        .isPresent();
  }
}
