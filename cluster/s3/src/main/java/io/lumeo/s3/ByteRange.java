package io.lumeo.s3;

import io.lumeo.s3.S3Exception.Code;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// A byte range of an object.
record ByteRange(long offset, long lengthBytes) {
  private static final Pattern SINGLE_RANGE = Pattern.compile("bytes=(\\d{0,19})-(\\d{0,19})");

  /// Parses `Range`. Returns empty unless it is one well-formed range; other values are ignored, as
  /// HTTP allows.
  static Optional<ByteRange> parseRange(String header, long sizeBytes) throws S3Exception {
    var range = SINGLE_RANGE.matcher(header);
    if (!range.matches() || (range.group(1) + range.group(2)).isEmpty()) {
      return Optional.empty();
    }
    boolean suffix = range.group(1).isEmpty();
    long first = suffix ? Math.max(0, sizeBytes - number(range.group(2))) : number(range.group(1));
    long last = suffix || range.group(2).isEmpty() ? Long.MAX_VALUE : number(range.group(2));
    if (last < first) {
      return Optional.empty();
    }
    if (first >= sizeBytes) {
      throw outOfRange(sizeBytes);
    }
    return Optional.of(new ByteRange(first, Math.min(last, sizeBytes - 1) - first + 1));
  }

  /// Parses `x-amz-copy-source-range`, which must specify both ends, within the source.
  static ByteRange parseCopySourceRange(String header, long sizeBytes) throws S3Exception {
    var range = SINGLE_RANGE.matcher(header);
    if (!range.matches()
        || range.group(1).isEmpty()
        || range.group(2).isEmpty()
        || number(range.group(2)) < number(range.group(1))) {
      throw Code.INVALID_ARGUMENT.exception("invalid copy source range: expected bytes=FIRST-LAST");
    }
    long first = number(range.group(1));
    long last = number(range.group(2));
    if (last >= sizeBytes) {
      throw outOfRange(sizeBytes);
    }
    return new ByteRange(first, last - first + 1);
  }

  /// The value of `Content-Range`.
  String toContentRange(long sizeBytes) {
    return "bytes " + offset + "-" + (offset + lengthBytes - 1) + "/" + sizeBytes;
  }

  private static long number(String digits) {
    long value = Long.parseUnsignedLong(digits);
    return value < 0 ? Long.MAX_VALUE : value;
  }

  private static S3Exception outOfRange(long sizeBytes) {
    return new S3Exception(
        Code.INVALID_RANGE,
        "the range exceeds the object size of %d bytes".formatted(sizeBytes),
        Map.of("content-range", "bytes */" + sizeBytes));
  }
}
