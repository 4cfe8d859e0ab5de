package io.lumeo.s3.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// An AWS Signature Version 4 signing key, used by both clients and servers. Thread-safe.
public final class S3SigningKey {
  /// The algorithm identifier in signatures.
  public static final String ALGORITHM = "AWS4-HMAC-SHA256";

  private static final String HMAC = "HmacSHA256";

  private final byte[] key;

  /// Derives it from the secret of an access key.
  ///
  /// @param scope `DAY/REGION/s3/aws4_request`
  public S3SigningKey(String secret, String scope) {
    var derived = ("AWS4" + secret).getBytes(UTF_8);
    for (var part : scope.split("/", -1)) {
      derived = hmac(HMAC, derived, part);
    }
    key = derived;
  }

  /// The signature of these lines, in hexadecimal.
  public String sign(String... lines) {
    return HexFormat.of().formatHex(hmac(HMAC, key, String.join("\n", lines)));
  }

  static byte[] hmac(String algorithm, byte[] key, String text) {
    try {
      var mac = Mac.getInstance(algorithm);
      mac.init(new SecretKeySpec(key, algorithm));
      return mac.doFinal(text.getBytes(UTF_8));
    } catch (GeneralSecurityException e) {
      throw new AssertionError("this JDK does not provide " + algorithm, e);
    }
  }
}
