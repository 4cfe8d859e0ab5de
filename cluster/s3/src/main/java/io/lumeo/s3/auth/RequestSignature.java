package io.lumeo.s3.auth;

import io.lumeo.s3.S3Exception;
import io.lumeo.s3.S3Request;
import java.time.Instant;
import java.util.Optional;

/// The signature of an S3 request.
public sealed interface RequestSignature permits AwsSignatureV4, PresignedUrlV2 {
  /// Parses the signature of a request without verifying it; empty if the request is anonymous.
  ///
  /// @param resource the path as it was sent, preceded by the bucket if the host names that
  /// @throws S3Exception if it is malformed or outside its validity period
  static Optional<RequestSignature> parse(S3Request request, String resource, Instant now)
      throws S3Exception {
    if (request.header("authorization").filter(it -> !it.isEmpty()).isPresent()
        || request.parameter("X-Amz-Algorithm").isPresent()) {
      return Optional.of(AwsSignatureV4.parse(request, now));
    }
    return request.parameter("Signature").isPresent()
        ? Optional.of(PresignedUrlV2.parse(request, resource, now))
        : Optional.empty();
  }

  /// The ID of the access key.
  String keyId();

  /// The request as the operations see it: what a presigned URL has in place of headers is moved
  /// there.
  S3Request effectiveRequest();

  /// Verifies the signature.
  ///
  /// @return the chain that verifies the chunks of the body; empty if they cannot be signed
  /// @throws S3Exception if the signature does not match or does not cover the request
  Optional<ChunkSignatureVerifier> verify(String secret) throws S3Exception;
}
