package io.lumeo.buckets;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.storage.Sha256;
import io.lumeo.storage.SigningKey;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/// Signs requests to S3 with AWS Signature Version 4, content included. Not a record, whose text
/// would show the secret.
final class RequestSigner {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final String keyId;
  private final String secret;
  private final Optional<String> sessionToken;
  private final String region;

  RequestSigner(String keyId, String secret, Optional<String> sessionToken, String region) {
    this.keyId = keyId;
    this.secret = secret;
    this.sessionToken = sessionToken;
    this.region = region;
  }

  /// The headers to send, but for `Host`.
  ///
  /// @param url its path and query [encoded][#encode], the parameters sorted by name
  Map<String, String> headers(String method, URI url, byte[] content, Instant now) {
    var time = TIME.format(now);
    var contentSum = Sha256.hex(content);
    var headers = new TreeMap<String, String>();
    headers.put("host", url.getRawAuthority());
    headers.put("x-amz-content-sha256", contentSum);
    headers.put("x-amz-date", time);
    sessionToken.ifPresent(token -> headers.put("x-amz-security-token", token));

    var names = String.join(";", headers.keySet());
    var lines = new StringBuilder();
    headers.forEach((name, value) -> lines.append(name).append(':').append(value).append('\n'));
    var path = url.getRawPath().isEmpty() ? "/" : url.getRawPath();
    var query = Objects.requireNonNullElse(url.getRawQuery(), "");
    var canonical = String.join("\n", method, path, query, lines, names, contentSum);

    var scope = String.join("/", time.substring(0, 8), region, "s3", "aws4_request");
    var signature =
        new SigningKey(secret, scope)
            .sign(SigningKey.ALGORITHM, time, scope, Sha256.hex(canonical));
    headers.put(
        "authorization",
        "%s Credential=%s/%s,SignedHeaders=%s,Signature=%s"
            .formatted(SigningKey.ALGORITHM, keyId, scope, names, signature));
    headers.remove("host");
    return headers;
  }

  /// Percent-encodes all but the unreserved characters of RFC 3986.
  static String encode(String text) {
    return URLEncoder.encode(text, UTF_8)
        .replace("+", "%20")
        .replace("*", "%2A")
        .replace("%7E", "~");
  }
}
