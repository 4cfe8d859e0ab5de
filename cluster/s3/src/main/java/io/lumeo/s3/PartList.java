package io.lumeo.s3;

import io.lumeo.cluster.protocol.files.Upload;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.checksum.Checksum;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// The parts listed in a CompleteMultipartUpload request.
record PartList(List<Named> named) {
  private static final long MIN_PART_BYTES = 5 << 20;

  /// A part as specified by the client.
  record Named(int number, String etag, Optional<String> checksum) {}

  static PartList of(Element document) throws S3Exception {
    var named = new ArrayList<Named>();
    for (var part : document.all("Part")) {
      var digits = part.child("PartNumber").text().strip();
      if (!digits.matches("\\d{1,9}")) {
        throw Element.malformed("PartNumber must be a number");
      }
      int number = Integer.parseInt(digits);
      if (!named.isEmpty() && number == named.getLast().number()) {
        named.removeLast(); // a client that re-uploaded a part may list it twice
      } else if (!named.isEmpty() && number < named.getLast().number()) {
        throw Code.INVALID_PART_ORDER.because("part numbers must be in ascending order");
      }
      var checksum =
          part.children().stream()
              .filter(child -> child.name().startsWith("Checksum") && !child.text().isEmpty())
              .findFirst()
              .map(Element::text);
      named.add(new Named(number, Conditions.unquoted(part.child("ETag").text()), checksum));
    }
    if (named.isEmpty()) {
      throw Element.malformed("at least one part is required");
    }
    return new PartList(named);
  }

  /// Matches each listed part with a stored part.
  List<Upload.Part> choose(List<Upload.Part> stored) throws S3Exception {
    var byNumber = new HashMap<Integer, Upload.Part>();
    stored.forEach(part -> byNumber.put(part.number(), part));
    var chosen = new ArrayList<Upload.Part>();
    for (var wanted : named) {
      var part = byNumber.get(wanted.number());
      if (part == null
          || !part.etag().equals(wanted.etag())
          || !part.checksum().equals(wanted.checksum().orElse(part.checksum()))) {
        throw Code.INVALID_PART.because(
            "part %d is missing or has a different ETag or checksum".formatted(wanted.number()));
      }
      if (!chosen.isEmpty() && chosen.getLast().sizeBytes() < MIN_PART_BYTES) {
        throw Code.ENTITY_TOO_SMALL.because("each part except the last must be at least 5 MiB");
      }
      chosen.add(part);
    }
    return chosen;
  }

  /// Computes the multipart ETag; empty if a part's ETag is malformed.
  Optional<String> etag() {
    var md5 = Checksum.MD5.begin();
    for (var part : named) {
      if (!part.etag().matches("\\p{XDigit}{32}")) {
        return Optional.empty();
      }
      md5.update(HexFormat.of().parseHex(part.etag()));
    }
    return Optional.of(HexFormat.of().formatHex(md5.digest()) + "-" + named.size());
  }
}
