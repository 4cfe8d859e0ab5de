package io.lumeo.s3;

import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.s3.S3Exception.Code;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;

/// The part sizes of a multipart object, for reads by `partNumber`. They are stored run-length
/// encoded in its metadata: `3*5242880,1*1024`.
record MultipartPartSizes(List<Long> bytes) {
  static final String KEY = "x-amz-mp-parts";

  /// The metadata space that remains after user metadata and a checksum.
  private static final int MAX_CHARACTERS = 600;

  /// Returns empty for a single-part object. Validates the metadata, which non-S3 clients can
  /// write.
  static Optional<MultipartPartSizes> of(FileVersion file) {
    var bytes = new ArrayList<Long>();
    for (var run : file.metadata().getOrDefault(KEY, "").split(",", -1)) {
      if (!run.matches("\\d{1,5}\\*\\d{1,13}") || bytes.size() > MultipartUpload.MAX_PARTS) {
        return Optional.empty();
      }
      var sides = run.split("\\*", 2);
      bytes.addAll(Collections.nCopies(Integer.parseInt(sides[0]), Long.valueOf(sides[1])));
    }
    return Optional.of(new MultipartPartSizes(bytes))
        .filter(it -> it.totalBytes(bytes.size()) == file.sizeBytes());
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
    return text.length() <= MAX_CHARACTERS ? Map.of(KEY, text.toString()) : Map.of();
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
