package io.lumeo.http;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.HexFormat;

/// Generates and hashes random secrets.
///
/// They have 256 random bits, so nobody can guess them from their hash and a fast one will do.
public final class Secrets {
  private static final int BITS = 256;

  private static final SecureRandom RANDOM = new SecureRandom();

  private Secrets() {}

  /// A new secret, in hexadecimal.
  public static String next() {
    var bytes = new byte[BITS / Byte.SIZE];
    RANDOM.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /// The SHA-256 in hexadecimal, which is kept in place of a secret.
  public static String hash(String secret) {
    try {
      var digest = MessageDigest.getInstance("SHA-256");
      return HexFormat.of().formatHex(digest.digest(secret.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every Java has SHA-256", e);
    }
  }
}
