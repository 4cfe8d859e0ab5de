package io.lumeo.s3.checksum;

import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.s3.S3Exception;
import io.lumeo.s3.S3Exception.Code;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The checksum settings of a multipart upload. Every part has a checksum of this algorithm.
///
/// @param fullObject whether the object checksum covers all bytes; otherwise it is *composite*,
///   computed over the part checksums
public record MultipartChecksum(ChecksumAlgorithm algorithm, boolean fullObject) {
  private static final String ALGORITHM = "x-amz-checksum-algorithm";
  private static final String FULL = "FULL_OBJECT";

  /// Parses headers, or metadata that contains [#fields].
  ///
  /// @throws S3Exception if the algorithm is unknown or does not support the checksum type
  public static Optional<MultipartChecksum> of(Map<String, String> fields) throws S3Exception {
    var name = fields.get(ALGORITHM);
    if (name == null) {
      return Optional.empty();
    }
    var algorithm = ChecksumAlgorithm.parse(name);
    var type = fields.get(ChecksumAlgorithm.TYPE_HEADER);
    boolean fullObject =
        type == null ? algorithm == ChecksumAlgorithm.CRC64NVME : type.equals(FULL);
    if (fullObject && algorithm.polynomial().isEmpty()) {
      throw Code.INVALID_REQUEST.exception("only CRC algorithms support checksum type " + FULL);
    }
    return Optional.of(new MultipartChecksum(algorithm, fullObject));
  }

  public Map<String, String> fields() {
    return Map.of(
        ALGORITHM,
        algorithm.name(),
        ChecksumAlgorithm.TYPE_HEADER,
        fullObject ? FULL : "COMPOSITE");
  }

  /// Computes the object checksum from the part checksums.
  public ChecksumAlgorithm.ChecksumValue combine(List<MultipartUpload.Part> parts) {
    var digest = algorithm.newDigest();
    if (fullObject) {
      var polynomial = algorithm.polynomial().orElseThrow();
      var crc = digest.digest();
      for (var part : parts) {
        crc =
            polynomial.combine(crc, Base64.getDecoder().decode(part.checksum()), part.sizeBytes());
      }
      return new ChecksumAlgorithm.ChecksumValue(algorithm, crc);
    }
    parts.forEach(part -> digest.update(Base64.getDecoder().decode(part.checksum())));
    return new ChecksumAlgorithm.ChecksumValue(
        algorithm, Base64.getEncoder().encodeToString(digest.digest()) + "-" + parts.size());
  }
}
