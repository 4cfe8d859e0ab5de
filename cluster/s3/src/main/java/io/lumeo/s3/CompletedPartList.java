package io.lumeo.s3;

import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.checksum.ChecksumAlgorithm;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// The parts listed in a CompleteMultipartUpload request.
record CompletedPartList(List<CompletedPart> parts) {
  private static final long MIN_PART_BYTES = 5 << 20;

  /// A part as specified by the client.
  record CompletedPart(int number, String etag, Optional<String> checksum) {}

  static CompletedPartList parse(XmlElement document) throws S3Exception {
    var parts = new ArrayList<CompletedPart>();
    for (var part : document.all("Part")) {
      var digits = part.child("PartNumber").text().strip();
      if (!digits.matches("\\d{1,9}")) {
        throw XmlElement.malformed("PartNumber must be a number");
      }
      int number = Integer.parseInt(digits);
      if (!parts.isEmpty() && number == parts.getLast().number()) {
        parts.removeLast(); // a client that re-uploaded a part may list it twice
      } else if (!parts.isEmpty() && number < parts.getLast().number()) {
        throw Code.INVALID_PART_ORDER.exception("part numbers must be in ascending order");
      }
      var checksum =
          part.children().stream()
              .filter(child -> child.name().startsWith("Checksum") && !child.text().isEmpty())
              .findFirst()
              .map(XmlElement::text);
      parts.add(
          new CompletedPart(
              number, ConditionalHeaders.unquoted(part.child("ETag").text()), checksum));
    }
    if (parts.isEmpty()) {
      throw XmlElement.malformed("at least one part is required");
    }
    return new CompletedPartList(parts);
  }

  /// Matches each listed part with a stored part.
  List<MultipartUpload.Part> resolve(List<MultipartUpload.Part> stored) throws S3Exception {
    var byNumber = new HashMap<Integer, MultipartUpload.Part>();
    stored.forEach(part -> byNumber.put(part.number(), part));
    var chosen = new ArrayList<MultipartUpload.Part>();
    for (var wanted : parts) {
      var part = byNumber.get(wanted.number());
      if (part == null
          || !part.etag().equals(wanted.etag())
          || !part.checksum().equals(wanted.checksum().orElse(part.checksum()))) {
        throw Code.INVALID_PART.exception(
            "part %d is missing or has a different ETag or checksum".formatted(wanted.number()));
      }
      if (!chosen.isEmpty() && chosen.getLast().sizeBytes() < MIN_PART_BYTES) {
        throw Code.ENTITY_TOO_SMALL.exception("each part except the last must be at least 5 MiB");
      }
      chosen.add(part);
    }
    return chosen;
  }

  /// Computes the multipart ETag; empty if a part's ETag is malformed.
  Optional<String> etag() {
    var md5 = ChecksumAlgorithm.MD5.newDigest();
    for (var part : parts) {
      if (!part.etag().matches("\\p{XDigit}{32}")) {
        return Optional.empty();
      }
      md5.update(HexFormat.of().parseHex(part.etag()));
    }
    return Optional.of(HexFormat.of().formatHex(md5.digest()) + "-" + parts.size());
  }
}
