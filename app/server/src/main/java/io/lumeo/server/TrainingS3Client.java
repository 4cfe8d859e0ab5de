package io.lumeo.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.http.HttpClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// The S3 client of [ClusterTrainingTraffic], with AWS Signature Version 4. The AWS SDK would read
/// the user's profile and proxy, and add its classes to the cache that every node loads.
///
/// @param endpoint such as `http://127.0.0.1:10201`
record TrainingS3Client(URI endpoint, String keyId, String secret) {
  private static final String ALGORITHM = "AWS4-HMAC-SHA256";
  private static final String SIGNED_HEADERS = "host;x-amz-content-sha256;x-amz-date";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);
  private static final int OK = 200;
  private static final int MAX_OBJECT_BYTES = 16 << 20;

  /// With a resolver of its own, the client uses no proxy.
  private static final HttpClient HTTP =
      new HttpClient(Duration.ofMinutes(2), MAX_OBJECT_BYTES, null, InetAddress::getAllByName);

  /// Creates a bucket or an object. The path must need no escaping.
  void put(String path, byte[] content) throws IOException {
    send("PUT", path, content);
  }

  /// Returns an object.
  byte[] get(String path) throws IOException {
    return send("GET", path, new byte[0]).bytes(MAX_OBJECT_BYTES);
  }

  private HttpClient.Response send(String method, String path, byte[] content) throws IOException {
    var response =
        HTTP.send(method, endpoint.resolve(path), signedHeaders(method, path, content), content);
    if (response.status() != OK) {
      throw new IOException(
          "%s %s failed with status %d".formatted(method, path, response.status()));
    }
    return response;
  }

  private Map<String, String> signedHeaders(String method, String path, byte[] content) {
    try {
      var time = TIME.format(Instant.now());
      var digest = sha256(content);
      return Map.of(
          "x-amz-date", time,
          "x-amz-content-sha256", digest,
          "Authorization", authorization(method, path, time, digest));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  private String authorization(String method, String path, String time, String digest)
      throws GeneralSecurityException {
    var headers =
        "host:%s\nx-amz-content-sha256:%s\nx-amz-date:%s\n"
            .formatted(endpoint.getAuthority(), digest, time);
    var request = String.join("\n", method, path, "", headers, SIGNED_HEADERS, digest);
    var scopeParts = List.of(time.substring(0, 8), "us-east-1", "s3", "aws4_request");
    var key = ("AWS4" + secret).getBytes(UTF_8);
    for (var part : scopeParts) {
      key = hmac(key, part);
    }
    var scope = String.join("/", scopeParts);
    var signature =
        hmac(key, String.join("\n", ALGORITHM, time, scope, sha256(request.getBytes(UTF_8))));
    return "%s Credential=%s/%s, SignedHeaders=%s, Signature=%s"
        .formatted(ALGORITHM, keyId, scope, SIGNED_HEADERS, HexFormat.of().formatHex(signature));
  }

  private static String sha256(byte[] content) throws GeneralSecurityException {
    return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
  }

  private static byte[] hmac(byte[] key, String text) throws GeneralSecurityException {
    var mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(key, "HmacSHA256"));
    return mac.doFinal(text.getBytes(UTF_8));
  }
}
