package io.lumeo.s3.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.s3.S3Exception;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.checksum.ChecksumAlgorithm;
import java.security.MessageDigest;
import java.util.HexFormat;

/// Verifies the chained signatures of a request, its body chunks and its trailer. Each signature
/// covers the previous one, so chunks cannot be dropped, repeated or reordered. Not thread-safe.
public final class ChunkSignatureVerifier {
  private static final HexFormat HEX = HexFormat.of();
  private static final String EMPTY_HASH =
      HEX.formatHex(ChecksumAlgorithm.SHA256.compute(new byte[0]));

  private final S3SigningKey key;
  private final String time;
  private final String scope;
  private String previous = "";

  /// @param scope `DAY/REGION/s3/aws4_request`
  ChunkSignatureVerifier(String secret, String time, String scope) {
    this.key = new S3SigningKey(secret, scope);
    this.time = time;
    this.scope = scope;
  }

  void verifyRequest(byte[] requestSha256, String claimed) throws S3Exception {
    verify("", HEX.formatHex(requestSha256), claimed);
  }

  /// Verifies the signature of the next chunk.
  ///
  /// @throws S3Exception if it does not match
  public void verifyChunk(byte[] sha256, String claimed) throws S3Exception {
    verify("-PAYLOAD", String.join("\n", previous, EMPTY_HASH, HEX.formatHex(sha256)), claimed);
  }

  /// Verifies the signature of the trailer.
  ///
  /// @throws S3Exception if it does not match
  public void verifyTrailer(byte[] sha256, String claimed) throws S3Exception {
    verify("-TRAILER", previous + "\n" + HEX.formatHex(sha256), claimed);
  }

  private void verify(String kind, String hashes, String claimed) throws S3Exception {
    var expected = key.sign(S3SigningKey.ALGORITHM + kind, time, scope, hashes);
    if (!MessageDigest.isEqual(expected.getBytes(UTF_8), claimed.getBytes(UTF_8))) {
      throw Code.SIGNATURE_DOES_NOT_MATCH.exception(
          "signature mismatch: the secret key is wrong or the request was modified in transit");
    }
    previous = expected;
  }
}
