package io.lumeo.s3.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.s3.S3Exception;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.S3Request;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// A presigned URL of AWS Signature Version 2, which `s3cmd signurl` and by default boto3 create.
/// See "Signing and authenticating REST requests" in the Amazon S3 manual.
///
/// Amazon leaves unknown parameters unsigned. Here each one must be signed, because it may select
/// another operation.
final class PresignedUrlV2 implements RequestSignature {
  private static final List<String> CONTENT_HEADERS = List.of("content-md5", "content-type");
  private static final Pattern PARAMETER = Pattern.compile("&[\\w-]+(=|&|$)");

  private final S3Request request;
  private final String resource;
  private final String keyId;
  private final String expires;
  private final String value;

  private PresignedUrlV2(S3Request signed, String resource) {
    var moved = signed.withQueryHeaders();
    var query = new HashMap<>(moved.query());
    var headers = new HashMap<>(moved.headers());
    keyId = signed.parameter("AWSAccessKeyId").orElse("");
    expires = signed.parameter("Expires").orElse("");
    value = signed.parameter("Signature").orElse("");
    query.keySet().removeAll(List.of("AWSAccessKeyId", "Expires", "Signature"));
    for (var name : CONTENT_HEADERS) {
      var text = query.remove(name);
      if (text != null) {
        headers.putIfAbsent(name, text);
      }
    }
    this.request = new S3Request(signed.method(), signed.path(), query, headers, signed.body());
    this.resource = resource;
  }

  static PresignedUrlV2 parse(S3Request request, String resource, Instant now) throws S3Exception {
    var url = new PresignedUrlV2(request, resource);
    if (url.keyId.isEmpty() || !url.expires.matches("\\d{1,18}")) {
      throw Code.ACCESS_DENIED.exception(
          "a URL with a Signature also needs AWSAccessKeyId, and Expires in seconds since 1970");
    }
    if (!url.isUnambiguous()) {
      throw Code.ACCESS_DENIED.exception(
          "a parameter or header has a character that Signature Version 2 cannot protect; use Version 4");
    }
    if (now.getEpochSecond() >= Long.parseLong(url.expires)) {
      throw Code.ACCESS_DENIED.exception("the URL has expired");
    }
    return url;
  }

  /// The string to sign has no escapes, so a value could otherwise swallow the signed parameter or
  /// header after it.
  private boolean isUnambiguous() {
    return request.query().entrySet().stream()
            .allMatch(it -> isPlain(it.getKey(), it.getValue()) && !hasParameter(it.getValue()))
        && request.headers().entrySet().stream()
            .allMatch(it -> isPlain(it.getKey(), it.getValue()));
  }

  private static boolean isPlain(String name, String value) {
    return name.chars().noneMatch(c -> "&=:\n".indexOf(c) >= 0) && value.indexOf('\n') < 0;
  }

  private static boolean hasParameter(String value) {
    return PARAMETER.matcher(value).find();
  }

  @Override
  public String keyId() {
    return keyId;
  }

  @Override
  public S3Request effectiveRequest() {
    return request;
  }

  @Override
  public Optional<ChunkSignatureVerifier> verify(String secret) throws S3Exception {
    var expected = S3SigningKey.hmac("HmacSHA1", secret.getBytes(UTF_8), stringToSign());
    if (!MessageDigest.isEqual(Base64.getEncoder().encode(expected), value.getBytes(UTF_8))) {
      throw Code.SIGNATURE_DOES_NOT_MATCH.exception(
          "signature mismatch: the secret key is wrong, or the URL was signed for another method, parameter or Content-Type");
    }
    return Optional.empty();
  }

  private String stringToSign() {
    var text = new StringBuilder(request.method()).append('\n');
    CONTENT_HEADERS.forEach(name -> text.append(request.header(name).orElse("")).append('\n'));
    text.append(expires).append('\n');
    new TreeMap<>(request.headers())
        .forEach((name, header) -> {
          if (name.startsWith("x-amz-")) {
            text.append(name).append(':').append(header.strip()).append('\n');
          }
        });
    var parameters =
        new TreeMap<>(request.query())
            .entrySet().stream()
                .map(it -> it.getKey() + (it.getValue().isEmpty() ? "" : "=" + it.getValue()))
                .collect(Collectors.joining("&"));
    return text + resource + (parameters.isEmpty() ? "" : "?" + parameters);
  }
}
