package io.lumeo.s3.checksum;

import io.lumeo.cluster.protocol.files.Upload;
import io.lumeo.s3.S3Exception;
import io.lumeo.s3.S3Exception.Code;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The checksum settings of a multipart upload. Every part has a checksum of this algorithm.
///
/// @param ofBytes whether the object checksum covers all bytes; otherwise it is *composite*,
///     computed over the part checksums
public record UploadChecksum(Checksum algorithm, boolean ofBytes) {
  private static final String ALGORITHM = "x-amz-checksum-algorithm";
  private static final String FULL = "FULL_OBJECT";

  /// Parses headers, or metadata that contains [#fields].
  ///
  /// @throws S3Exception if the algorithm is unknown or does not support the checksum type
  public static Optional<UploadChecksum> of(Map<String, String> fields) throws S3Exception {
    var name = fields.get(ALGORITHM);
    if (name == null) {
      return Optional.empty();
    }
    var algorithm = Checksum.named(name);
    var type = fields.get(Checksum.TYPE_HEADER);
    boolean ofBytes = type == null ? algorithm == Checksum.CRC64NVME : type.equals(FULL);
    if (ofBytes && algorithm.polynomial().isEmpty()) {
      throw Code.INVALID_REQUEST.because("only CRC algorithms support checksum type " + FULL);
    }
    return Optional.of(new UploadChecksum(algorithm, ofBytes));
  }

  public Map<String, String> fields() {
    return Map.of(ALGORITHM, algorithm.name(), Checksum.TYPE_HEADER, ofBytes ? FULL : "COMPOSITE");
  }

  /// Computes the object checksum from the part checksums.
  public Checksum.Value join(List<Upload.Part> parts) {
    var digest = algorithm.begin();
    if (ofBytes) {
      var polynomial = algorithm.polynomial().orElseThrow();
      var crc = digest.digest();
      for (var part : parts) {
        crc = polynomial.join(crc, Base64.getDecoder().decode(part.checksum()), part.sizeBytes());
      }
      return new Checksum.Value(algorithm, crc);
    }
    parts.forEach(part -> digest.update(Base64.getDecoder().decode(part.checksum())));
    return new Checksum.Value(
        algorithm, Base64.getEncoder().encodeToString(digest.digest()) + "-" + parts.size());
  }
}
