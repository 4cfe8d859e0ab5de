package io.lumeo.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.auth.ChunkSignatureVerifier;
import io.lumeo.s3.checksum.ChecksumAlgorithm;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Decodes an `aws-chunked` body. Chunks are not buffered: their bytes are returned before the
/// signature is verified, so the data is valid only once the end of the stream is reached.
final class AwsChunkedInputStream extends BulkInputStream {
  private static final Pattern CHUNK_HEADER =
      Pattern.compile("(\\p{XDigit}{1,15})(?:;chunk-signature=(\\w+))?");
  private static final String TRAILER_SIGNATURE = "x-amz-trailer-signature";
  private static final int MAX_LINE_BYTES = 256;
  private static final int MAX_TRAILER_LINES = 8;

  private final InputStream encoded;
  private final @Nullable ChunkSignatureVerifier chain;
  private final MessageDigest sha256 = ChecksumAlgorithm.SHA256.newDigest();
  private final Map<String, String> trailers = new LinkedHashMap<>();
  private String signature = "";
  private long remainingBytes;
  private boolean ended;

  /// @param chain null if the chunks are not signed
  AwsChunkedInputStream(InputStream encoded, @Nullable ChunkSignatureVerifier chain) {
    this.encoded = new BufferedInputStream(encoded);
    this.chain = chain;
  }

  /// Returns the trailers by lowercase name; available at the end of the stream.
  Map<String, String> trailers() {
    return trailers;
  }

  @Override
  int readSome(byte[] bytes, int from, int maxBytes) throws IOException {
    if (remainingBytes == 0 && !ended) {
      beginChunk();
    }
    if (ended) {
      return -1;
    }
    int count = encoded.read(bytes, from, (int) Math.min(maxBytes, remainingBytes));
    if (count < 0) {
      throw malformed();
    }
    if (chain != null) {
      sha256.update(bytes, from, count);
    }
    remainingBytes -= count;
    if (remainingBytes == 0) {
      verifyChunk();
      if (!"".equals(line())) {
        throw malformed();
      }
    }
    return count;
  }

  private void beginChunk() throws IOException {
    var head = CHUNK_HEADER.matcher(String.valueOf(line()));
    if (!head.matches()) {
      throw malformed();
    }
    remainingBytes = Long.parseLong(head.group(1), 16);
    signature = String.valueOf(head.group(2));
    if (remainingBytes == 0) {
      verifyChunk();
      readTrailers();
      ended = true;
    }
  }

  private void verifyChunk() throws S3Exception {
    if (chain != null) {
      chain.verifyChunk(sha256.digest(), signature);
    }
  }

  /// Clients differ in the empty lines that they put between trailers.
  private void readTrailers() throws IOException {
    int lines = 0;
    for (var line = line(); line != null; line = line()) {
      var parts = line.split(":", 2);
      if (++lines > MAX_TRAILER_LINES || (parts.length == 1 && !line.isEmpty())) {
        throw malformed();
      }
      if (parts.length == 2) {
        trailers.put(parts[0].toLowerCase(Locale.ROOT), parts[1].strip());
      }
    }
    if (chain != null && !trailers.isEmpty()) {
      var claimed = String.valueOf(trailers.remove(TRAILER_SIGNATURE));
      trailers.forEach((name, value) -> sha256.update((name + ":" + value + "\n").getBytes(UTF_8)));
      chain.verifyTrailer(sha256.digest(), claimed);
    }
  }

  /// Null at the end.
  private @Nullable String line() throws IOException {
    var line = new StringBuilder();
    for (int next = encoded.read(); next != '\n'; next = encoded.read()) {
      if (next < 0 && line.isEmpty()) {
        return null;
      }
      if (next < 0 || line.length() == MAX_LINE_BYTES) {
        throw malformed();
      }
      line.append((char) next);
    }
    return line.toString().stripTrailing();
  }

  private static S3Exception malformed() {
    return Code.INCOMPLETE_BODY.exception(
        "the body is truncated or is not valid aws-chunked encoding");
  }
}
