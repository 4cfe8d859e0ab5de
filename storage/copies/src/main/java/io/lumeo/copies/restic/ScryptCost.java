package io.lumeo.copies.restic;

import io.lumeo.block.StorageException;
import org.jspecify.annotations.Nullable;

/// The parameters N, r and p of scrypt (RFC 7914).
public record ScryptCost(int n, int r, int p) {
  /// One of the equivalent minimums in OWASP's Password Storage Cheat Sheet. It takes 32 MiB.
  private static final ScryptCost DEFAULT = new ScryptCost(1 << 15, 8, 3);

  /// The cost for new repositories.
  ///
  /// @param setting the system property `lumeo.scryptCost`: the base-2 logarithm of N, from 4 to 18
  static ScryptCost of(@Nullable String setting) throws StorageException {
    if (setting == null) {
      return DEFAULT;
    }
    if (!setting.matches("[4-9]|1[0-8]")) {
      throw new StorageException.Refused(
          "the Java option -Dlumeo.scryptCost is '%s'; set it to a number from 4 to 18"
              .formatted(setting));
    }
    return new ScryptCost(1 << Integer.parseInt(setting), DEFAULT.r, DEFAULT.p);
  }
}
