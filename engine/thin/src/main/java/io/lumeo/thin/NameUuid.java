package io.lumeo.thin;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.UUID;

/// Makes the uuid of a name exactly as [UUID#nameUUIDFromBytes] does, with one digest for all: the
/// JDK searches its security providers for each, which counts in a list of thousands. Thread-safe.
final class NameUuid {
  private static final MessageDigest MD5 = md5();

  private NameUuid() {}

  /// That of the name in UTF-8, as [UUID#toString] writes it.
  static synchronized String of(String name) {
    var sum = MD5.digest(name.getBytes(StandardCharsets.UTF_8));
    long high = 0;
    long low = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      high = (high << 8) | (sum[i] & 0xff);
      low = (low << 8) | (sum[Long.BYTES + i] & 0xff);
    }
    long withVersion = (high & ~0xf000L) | 0x3000L;
    long withVariant = (low & (-1L >>> 2)) | Long.MIN_VALUE;
    return new UUID(withVersion, withVariant).toString();
  }

  private static MessageDigest md5() {
    try {
      return MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
