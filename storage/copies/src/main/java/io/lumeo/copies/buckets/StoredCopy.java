package io.lumeo.copies.buckets;

/// A copy of a snapshot in a bucket.
///
/// @param id the SHA-256 of its manifest, in hexadecimal, which vouches for every byte of it
public record StoredCopy(String id, Manifest manifest) {
  private static final int SHORT_DIGITS = 12;

  /// Enough of the id to name it by.
  public String shortId() {
    return id.substring(0, SHORT_DIGITS);
  }
}
