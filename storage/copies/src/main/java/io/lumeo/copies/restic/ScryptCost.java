package io.lumeo.copies.restic;

/// The parameters N, r and p of scrypt (RFC 7914).
public record ScryptCost(int n, int r, int p) {
  /// One of the equivalent minimums in OWASP's Password Storage Cheat Sheet. It takes 32 MiB.
  public static final ScryptCost DEFAULT = new ScryptCost(1 << 15, 8, 3);
}
