package io.lumeo.s3.auth;

import static io.lumeo.s3.auth.S3SigningKey.ALGORITHM;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.http.PercentEncoding;
import io.lumeo.s3.HttpDate;
import io.lumeo.s3.S3Exception;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.S3Request;
import io.lumeo.s3.checksum.ChecksumAlgorithm;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The AWS Signature Version 4 of a request, from its `Authorization` header or presigned URL. Any
/// region is accepted.
public final class AwsSignatureV4 implements RequestSignature {
  public static final String CONTENT_SHA256 = "x-amz-content-sha256";
  public static final String UNSIGNED_PAYLOAD = "UNSIGNED-PAYLOAD";
  static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final Duration MAX_SKEW = Duration.ofMinutes(15);
  private static final Duration MAX_VALIDITY = Duration.ofDays(7);
  private static final Pattern CREDENTIAL =
      Pattern.compile("([^/]+)/((\\d{8})/[^/]*/s3/aws4_request)");
  private static final Pattern SPACES = Pattern.compile("[ \t]+");

  private final S3Request request;
  private final boolean presigned;
  private final String keyId;
  private final String scope;
  private final Instant time;
  private final List<String> signedHeaders;
  private final String value;

  private AwsSignatureV4(
      S3Request request, boolean presigned, Map<String, String> fields, Instant time)
      throws S3Exception {
    this.request = request;
    this.presigned = presigned;
    this.time = time;
    var credential = CREDENTIAL.matcher(fields.getOrDefault("Credential", ""));
    signedHeaders = List.of(fields.getOrDefault("SignedHeaders", "").split(";", -1));
    value = fields.getOrDefault("Signature", "");
    if (!credential.matches()
        || !TIME.format(time).startsWith(credential.group(3))
        || !signedHeaders.contains("host")) {
      throw (presigned ? Code.AUTHORIZATION_QUERY_MALFORMED : Code.AUTHORIZATION_HEADER_MALFORMED)
          .exception(
              "the credential must be KEY/DATE/REGION/s3/aws4_request with the request"
                  + " date, and 'host' must be signed");
    }
    keyId = credential.group(1);
    scope = credential.group(2);
  }

  /// Parses the signature of a request without verifying it.
  ///
  /// @throws S3Exception if it is missing, malformed or outside its validity period
  public static AwsSignatureV4 parse(S3Request request, Instant now) throws S3Exception {
    var header = request.header("authorization").orElse("");
    var algorithm = request.parameter("X-Amz-Algorithm").orElse("");
    if (header.startsWith(ALGORITHM + " ") && algorithm.isEmpty()) {
      return parseHeader(request, header.substring(ALGORITHM.length()), now);
    }
    if (header.isEmpty() && algorithm.equals(ALGORITHM)) {
      return parseQuery(request, now);
    }
    throw Code.INVALID_REQUEST.exception(
        "the request must be signed exactly once, using AWS Signature Version 4 (%s)"
            .formatted(ALGORITHM));
  }

  private static AwsSignatureV4 parseHeader(S3Request request, String text, Instant now)
      throws S3Exception {
    var fields = new HashMap<String, String>();
    for (var field : text.split(",", -1)) {
      var parts = field.strip().split("=", 2);
      fields.put(parts[0], parts[parts.length - 1]);
    }
    var stamp = request.header("x-amz-date");
    var time =
        stamp.isPresent()
            ? time(stamp.get())
            : request
                .header("date")
                .flatMap(HttpDate::parse)
                .orElseThrow(AwsSignatureV4::missingDate);
    if (Duration.between(time, now).abs().compareTo(MAX_SKEW) > 0) {
      throw Code.REQUEST_TIME_TOO_SKEWED.exception(
          "request time %s is too far from gateway time %s; synchronize the clocks"
              .formatted(TIME.format(time), TIME.format(now)));
    }
    if (request.header(CONTENT_SHA256).isEmpty()) {
      throw Code.INVALID_REQUEST.exception("the header %s is missing".formatted(CONTENT_SHA256));
    }
    return new AwsSignatureV4(request, false, fields, time);
  }

  private static AwsSignatureV4 parseQuery(S3Request request, Instant now) throws S3Exception {
    var fields = new HashMap<String, String>();
    for (var name : List.of("Credential", "SignedHeaders", "Signature")) {
      request.parameter("X-Amz-" + name).ifPresent(text -> fields.put(name, text));
    }
    var time = time(request.parameter("X-Amz-Date").orElse(""));
    var seconds = request.parameter("X-Amz-Expires").orElse("");
    if (!seconds.matches("\\d{1,9}") || Long.parseLong(seconds) > MAX_VALIDITY.toSeconds()) {
      throw Code.ACCESS_DENIED.exception(
          "X-Amz-Expires must be a number of seconds, at most one week");
    }
    if (now.isBefore(time.minus(MAX_SKEW))
        || !now.isBefore(time.plusSeconds(Long.parseLong(seconds)))) {
      throw Code.ACCESS_DENIED.exception("the URL has expired, or is not valid yet");
    }
    return new AwsSignatureV4(request, true, fields, time);
  }

  private static Instant time(String text) throws S3Exception {
    try {
      return TIME.parse(text, Instant::from);
    } catch (DateTimeParseException _) {
      throw missingDate();
    }
  }

  private static S3Exception missingDate() {
    return Code.ACCESS_DENIED.exception("the request has no valid X-Amz-Date or Date");
  }

  @Override
  public String keyId() {
    return keyId;
  }

  @Override
  public S3Request effectiveRequest() {
    return request.withQueryHeaders();
  }

  @Override
  public Optional<ChunkSignatureVerifier> verify(String secret) throws S3Exception {
    for (var name : request.headers().keySet()) {
      if (name.startsWith("x-amz-")
          && !name.equals(CONTENT_SHA256)
          && !signedHeaders.contains(name)) {
        throw Code.ACCESS_DENIED.exception("every header that begins with x-amz- must be signed");
      }
    }
    var chain = new ChunkSignatureVerifier(secret, TIME.format(time), scope);
    chain.verifyRequest(
        ChecksumAlgorithm.SHA256.compute(canonicalRequest().getBytes(UTF_8)), value);
    return Optional.of(chain);
  }

  private String canonicalRequest() {
    var parameters = new TreeMap<String, String>();
    request
        .query()
        .forEach((name, text) ->
            parameters.put(PercentEncoding.encode(name), PercentEncoding.encode(text)));
    if (presigned) {
      parameters.remove("X-Amz-Signature");
    }
    var headers = new StringBuilder();
    for (var name : signedHeaders) {
      var text = Objects.requireNonNullElse(request.headers().get(name), "").strip();
      headers.append(name).append(':').append(SPACES.matcher(text).replaceAll(" ")).append('\n');
    }
    return String.join(
        "\n",
        request.method(),
        PercentEncoding.encodePath(request.path()),
        parameters.entrySet().stream()
            .map(each -> each.getKey() + "=" + each.getValue())
            .collect(Collectors.joining("&")),
        headers,
        String.join(";", signedHeaders),
        request
            .header(CONTENT_SHA256)
            .or(() -> request.parameter("X-Amz-Content-Sha256"))
            .orElse(UNSIGNED_PAYLOAD));
  }
}
