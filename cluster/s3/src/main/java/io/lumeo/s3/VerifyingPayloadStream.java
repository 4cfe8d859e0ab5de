package io.lumeo.s3;

import io.lumeo.cluster.files.Md5VerifyingBody;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.auth.AwsSignatureV4;
import io.lumeo.s3.auth.ChunkSignatureVerifier;
import io.lumeo.s3.checksum.ChecksumAlgorithm;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Decodes and verifies a request body. The stream reaches its end only if the length, signatures,
/// `Content-MD5` and checksum all match. Otherwise it throws, so that nothing is stored. Not
/// thread-safe.
public final class VerifyingPayloadStream extends BulkInputStream implements Md5VerifyingBody {
  /// The maximum size of a single PUT or of a part.
  static final long MAX_BYTES = 5L << 30;

  private static final String TRAILER = "x-amz-trailer";
  private static final Pattern SHA256_HEX = Pattern.compile("\\p{XDigit}{64}");
  private static final Pattern LENGTH = Pattern.compile("\\d{1,18}");
  private static final Pattern MD5_BASE64 = Pattern.compile("[A-Za-z0-9+/]{22}==");

  private final S3Request request;
  private final InputStream decoded;
  private final Map<ChecksumAlgorithm, MessageDigest> digests =
      new EnumMap<>(ChecksumAlgorithm.class);
  private final byte @Nullable [] signedSha256;
  private final byte @Nullable [] md5;

  /// Negative if it is not known.
  private final long lengthBytes;

  private @Nullable ChecksumAlgorithm algorithm;
  private Consumer<ChecksumAlgorithm.ChecksumValue> onChecksum = _ -> {};
  private @Nullable Supplier<byte[]> sharedMd5;
  private long bytesRead;
  private boolean verified;

  /// Wraps the body of a request.
  ///
  /// @param chain null if the request's signature cannot cover chunks
  /// @throws S3Exception if a length or digest header is invalid, or the length exceeds 5 GiB
  public VerifyingPayloadStream(S3Request request, @Nullable ChunkSignatureVerifier chain)
      throws S3Exception {
    this.request = request;
    var mode =
        request.header(AwsSignatureV4.CONTENT_SHA256).orElse(AwsSignatureV4.UNSIGNED_PAYLOAD);
    signedSha256 = SHA256_HEX.matcher(mode).matches() ? HexFormat.of().parseHex(mode) : null;
    decoded = signedSha256 == null ? decode(request.body(), mode, chain) : request.body();
    lengthBytes =
        length(
            decoded instanceof AwsChunkedInputStream
                ? "x-amz-decoded-content-length"
                : "content-length");
    md5 = md5(request);
    if (signedSha256 != null) {
      compute(ChecksumAlgorithm.SHA256);
    }
    if (md5 != null) {
      compute(ChecksumAlgorithm.MD5);
    }
  }

  /// 0 if it is not known.
  long expectedBytes() {
    return Math.max(0, lengthBytes);
  }

  /// Rejects a request with neither a length nor a transfer encoding, which would silently store an
  /// empty object.
  void requireFramed() throws S3Exception {
    if (request.header("content-length").or(() -> request.header("transfer-encoding")).isEmpty()) {
      throw Code.MISSING_CONTENT_LENGTH.exception("the request has no Content-Length");
    }
  }

  /// Enables verification of the checksum in a header or trailer. Call this before the first read.
  ///
  /// @param required an algorithm to compute even if the request has no checksum; null for none
  /// @param listener receives the checksum, if any, just before the stream ends
  /// @throws S3Exception if the request names an unknown or conflicting algorithm
  public VerifyingPayloadStream enableChecksum(
      @Nullable ChecksumAlgorithm required, Consumer<ChecksumAlgorithm.ChecksumValue> listener)
      throws S3Exception {
    algorithm = required;
    onChecksum = listener;
    var trailer = request.header(TRAILER);
    if (trailer.isPresent()) {
      selectAlgorithm(
          ChecksumAlgorithm.parse(trailer.get().replaceFirst("(?i)^x-amz-checksum-", "")));
    }
    for (var each : ChecksumAlgorithm.values()) {
      if (request.header(each.header()).isPresent()) {
        selectAlgorithm(each);
      }
    }
    if (algorithm != null) {
      compute(algorithm);
    }
    return this;
  }

  @Override
  public void useMd5(Supplier<byte[]> shared) {
    if (digests.remove(ChecksumAlgorithm.MD5) != null) {
      sharedMd5 = shared;
    }
  }

  @Override
  int readSome(byte[] bytes, int from, int maxBytes) throws IOException {
    if (verified) {
      return -1;
    }
    int count = decoded.read(bytes, from, maxBytes);
    if (count < 0) {
      verify();
      verified = true;
      return -1;
    }
    bytesRead += count;
    checkSize(bytesRead);
    digests.values().forEach(digest -> digest.update(bytes, from, count));
    return count;
  }

  private void verify() throws S3Exception {
    if (lengthBytes >= 0 && bytesRead != lengthBytes) {
      throw Code.INCOMPLETE_BODY.exception(
          "the body has %d bytes, expected %d".formatted(bytesRead, lengthBytes));
    }
    var computed = new EnumMap<ChecksumAlgorithm, byte[]>(ChecksumAlgorithm.class);
    digests.forEach((kind, digest) -> computed.put(kind, digest.digest()));
    if (sharedMd5 != null) {
      computed.put(ChecksumAlgorithm.MD5, sharedMd5.get());
    }
    if (signedSha256 != null
        && !MessageDigest.isEqual(signedSha256, computed.get(ChecksumAlgorithm.SHA256))) {
      throw Code.CONTENT_SHA256_MISMATCH.exception(
          "the body does not match its signed SHA-256 hash");
    }
    if (md5 != null && !MessageDigest.isEqual(md5, computed.get(ChecksumAlgorithm.MD5))) {
      throw Code.BAD_DIGEST.exception("the body does not match its Content-MD5");
    }
    if (algorithm != null) {
      var value =
          new ChecksumAlgorithm.ChecksumValue(
              algorithm, Objects.requireNonNull(computed.get(algorithm)));
      verify(value);
      onChecksum.accept(value);
    }
  }

  /// A declared trailer that is missing counts as a mismatch.
  private void verify(ChecksumAlgorithm.ChecksumValue value) throws S3Exception {
    var name = value.algorithm().header();
    var trailers =
        decoded instanceof AwsChunkedInputStream chunks
            ? chunks.trailers()
            : Map.<String, String>of();
    var trailed = request.header(TRAILER).map(_ -> trailers.getOrDefault(name, ""));
    if (differs(value, request.header(name)) || differs(value, trailed)) {
      throw Code.BAD_DIGEST.exception("the body does not match its " + name);
    }
  }

  private static boolean differs(ChecksumAlgorithm.ChecksumValue value, Optional<String> claimed) {
    return claimed.isPresent() && !claimed.get().equals(value.text());
  }

  private void selectAlgorithm(ChecksumAlgorithm given) throws S3Exception {
    if (algorithm != null && algorithm != given) {
      throw Code.INVALID_REQUEST.exception(
          "conflicting checksum algorithms: got %s, expected %s".formatted(given, algorithm));
    }
    algorithm = given;
  }

  private void compute(ChecksumAlgorithm kind) {
    digests.computeIfAbsent(kind, ChecksumAlgorithm::newDigest);
  }

  private static InputStream decode(
      InputStream body, String mode, @Nullable ChunkSignatureVerifier chain) throws S3Exception {
    return switch (mode) {
      case AwsSignatureV4.UNSIGNED_PAYLOAD -> body;
      case "STREAMING-UNSIGNED-PAYLOAD-TRAILER" -> new AwsChunkedInputStream(body, null);
      case "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER" -> {
        if (chain == null) {
          throw Code.INVALID_REQUEST.exception("signed chunks need Signature Version 4");
        }
        yield new AwsChunkedInputStream(body, chain);
      }
      default ->
          throw Code.INVALID_ARGUMENT.exception(
              AwsSignatureV4.CONTENT_SHA256
                  + " must be a SHA-256 hash or a supported payload type");
    };
  }

  private long length(String header) throws S3Exception {
    var text = request.header(header).orElse(null);
    if (text == null) {
      return -1;
    }
    if (!LENGTH.matcher(text).matches()) {
      throw Code.INVALID_ARGUMENT.exception(header + " must be a number of bytes");
    }
    checkSize(Long.parseLong(text));
    return Long.parseLong(text);
  }

  static void checkSize(long bytes) throws S3Exception {
    if (bytes > MAX_BYTES) {
      throw Code.ENTITY_TOO_LARGE.exception(
          "the body must not exceed 5 GiB; use a multipart upload");
    }
  }

  private static byte @Nullable [] md5(S3Request request) throws S3Exception {
    var text = request.header("content-md5").orElse(null);
    if (text != null && !MD5_BASE64.matcher(text).matches()) {
      throw Code.INVALID_DIGEST.exception("Content-MD5 must be 16 bytes in Base64");
    }
    return text == null ? null : Base64.getDecoder().decode(text);
  }
}
