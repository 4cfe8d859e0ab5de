package io.lumeo.copies.restic;

import io.lumeo.common.Sha256;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Optional;

/// The SHA-256 digest that names a blob or a file of a repository, as four big-endian words.
public record ResticId(long first, long second, long third, long fourth) {
  static final int BYTES = 32;

  /// The ID of this content.
  public static ResticId of(byte[] content) {
    return read(Sha256.newDigest().digest(content));
  }

  /// Parses 64 hexadecimal digits; empty for any other text.
  public static Optional<ResticId> parse(String text) {
    try {
      return text.length() == 2 * BYTES
          ? Optional.of(read(HexFormat.of().parseHex(text)))
          : Optional.empty();
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  static ResticId read(byte[] digest) {
    var bytes = ByteBuffer.wrap(digest);
    return new ResticId(bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getLong());
  }

  byte[] toBytes() {
    var bytes = new byte[BYTES];
    ByteBuffer.wrap(bytes).putLong(first).putLong(second).putLong(third).putLong(fourth);
    return bytes;
  }

  /// The ID in lowercase hexadecimal.
  @Override
  public String toString() {
    return HexFormat.of().formatHex(toBytes());
  }
}
