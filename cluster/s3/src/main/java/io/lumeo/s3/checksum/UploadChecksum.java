package io.lumeo.s3.checksum;

import io.lumeo.cluster.protocol.files.Upload;
import io.lumeo.s3.S3Exception;
import io.lumeo.s3.S3Exception.Code;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The checksum that a multipart upload was begun with. Every part then has one of that algorithm.
///
/// @param ofBytes whether the object's is that of all its bytes; else it is *composite*, that of
///   the parts' checksums
public record UploadChecksum(Checksum algorithm, boolean ofBytes) {
  private static final String ALGORITHM = "x-amz-checksum-algorithm";
  private static final String FULL = "FULL_OBJECT";

  /// From headers, or from metadata that has its [#fields].
  public static Optional<UploadChecksum> of(Map<String, String> fields) throws S3Exception {
    var name = fields.get(ALGORITHM);
    if (name == null) {
      return Optional.empty();
    }
    var algorithm = Checksum.named(name);
    var type = fields.get(Checksum.TYPE_HEADER);
    boolean ofBytes = type == null ? algorithm == Checksum.CRC64NVME : type.equals(FULL);
    if (ofBytes && algorithm.polynomial().isEmpty()) {
      throw Code.INVALID_REQUEST.because("only a CRC can be of the type " + FULL);
    }
    return Optional.of(new UploadChecksum(algorithm, ofBytes));
  }

  public Map<String, String> fields() {
    return Map.of(ALGORITHM, algorithm.name(), Checksum.TYPE_HEADER, ofBytes ? FULL : "COMPOSITE");
  }

  /// The checksum of the object that these parts make.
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
