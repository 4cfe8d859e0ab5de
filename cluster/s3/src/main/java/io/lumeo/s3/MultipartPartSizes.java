package io.lumeo.s3;

import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import io.lumeo.s3.S3Exception.Code;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;

/// The part sizes of a multipart object, for reads by `partNumber`. They are stored run-length
/// encoded in its metadata: `3*5242880,1*1024`.
record MultipartPartSizes(List<Long> bytes) {

  /// The metadata space that remains after user metadata and a checksum.
  private static final int MAX_CHARACTERS = 600;

  /// Returns empty for a single-part object.
  static Optional<MultipartPartSizes> of(FileVersion file) {
    return S3ObjectMetadata.partSizes(file).map(MultipartPartSizes::new);
  }

  /// Returns the metadata to add; empty if the encoding would be too long.
  Map<String, String> toMetadata() {
    var text = new StringJoiner(",");
    int first = 0;
    for (int next = 1; next <= bytes.size(); next++) {
      if (next == bytes.size() || !bytes.get(next).equals(bytes.get(first))) {
        text.add((next - first) + "*" + bytes.get(first));
        first = next;
      }
    }
    return text.length() <= MAX_CHARACTERS
        ? Map.of(S3ObjectMetadata.PART_SIZES, text.toString())
        : Map.of();
  }

  /// @param number from 1
  ByteRange range(int number) throws S3Exception {
    if (number < 1 || number > bytes.size()) {
      throw Code.INVALID_PART.exception("the part number must be between 1 and " + bytes.size());
    }
    return new ByteRange(totalBytes(number - 1), bytes.get(number - 1));
  }

  private long totalBytes(int parts) {
    return bytes.stream().limit(parts).mapToLong(Long::longValue).sum();
  }
}
