package io.lumeo.http;

import java.security.SecureRandom;
import java.util.HexFormat;

/// Generates random secrets.
///
/// They have 256 random bits, so even a fast hash of one cannot be brute-forced. Thread-safe.
public final class SecretGenerator {
  private static final int BITS = 256;

  private static final SecureRandom RANDOM = new SecureRandom();

  private SecretGenerator() {}

  /// A new secret, in hexadecimal.
  public static String next() {
    var bytes = new byte[BITS / Byte.SIZE];
    RANDOM.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }
}
