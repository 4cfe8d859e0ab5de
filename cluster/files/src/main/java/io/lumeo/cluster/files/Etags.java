package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.Upload;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/// Etags as S3 has them. MD5 names content here; it protects nothing.
final class Etags {
  private Etags() {}

  static MessageDigest digest() {
    try {
      return MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has MD5", e);
    }
  }

  static String of(MessageDigest digest) {
    return HexFormat.of().formatHex(digest.digest());
  }

  static String ofParts(List<Upload.Part> parts) {
    var digest = digest();
    parts.forEach(part -> digest.update(HexFormat.of().parseHex(part.etag())));
    return of(digest) + "-" + parts.size();
  }
}
