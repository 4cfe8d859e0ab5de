package io.lumeo.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.s3.S3Exception.Code;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// The signatures of a request, of the chunks of its body and of its trailer. Each covers the one
/// before, so no chunk can be dropped, repeated or moved.
final class SignatureChain {
  private static final String HMAC = "HmacSHA256";
  private static final HexFormat HEX = HexFormat.of();
  private static final String HASH_OF_NOTHING = HEX.formatHex(Checksum.SHA256.of(new byte[0]));

  private final byte[] signingKey;
  private final String time;
  private final String scope;
  private String previous = "";

  /// @param scope `DAY/REGION/s3/aws4_request`
  SignatureChain(String secret, String time, String scope) {
    var key = ("AWS4" + secret).getBytes(UTF_8);
    for (var part : scope.split("/", -1)) {
      key = hmac(key, part);
    }
    this.signingKey = key;
    this.time = time;
    this.scope = scope;
  }

  void begin(byte[] requestSha256, String claimed) throws S3Exception {
    verify("", HEX.formatHex(requestSha256), claimed);
  }

  void chunk(byte[] sha256, String claimed) throws S3Exception {
    verify(
        "-PAYLOAD", String.join("\n", previous, HASH_OF_NOTHING, HEX.formatHex(sha256)), claimed);
  }

  void trailer(byte[] sha256, String claimed) throws S3Exception {
    verify("-TRAILER", previous + "\n" + HEX.formatHex(sha256), claimed);
  }

  private void verify(String kind, String hashes, String claimed) throws S3Exception {
    var text = String.join("\n", Signature.ALGORITHM + kind, time, scope, hashes);
    var right = HEX.formatHex(hmac(signingKey, text));
    if (!MessageDigest.isEqual(right.getBytes(UTF_8), claimed.getBytes(UTF_8))) {
      throw Code.SIGNATURE_DOES_NOT_MATCH.because(
          "the signature is wrong: the secret is not that of the key, or the request was changed on its way");
    }
    previous = right;
  }

  private static byte[] hmac(byte[] key, String text) {
    try {
      var mac = Mac.getInstance(HMAC);
      mac.init(new SecretKeySpec(key, HMAC));
      return mac.doFinal(text.getBytes(UTF_8));
    } catch (GeneralSecurityException e) {
      throw new AssertionError("every Java has " + HMAC, e);
    }
  }
}
