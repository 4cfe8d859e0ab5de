package io.lumeo.copies.buckets;

/// A backup of a snapshot in a bucket.
///
/// @param id the SHA-256 of its manifest in hexadecimal, which transitively covers all of its data
public record SnapshotBackup(String id, SnapshotBackupManifest manifest) {
  private static final int SHORT_ID_LENGTH = 12;

  /// The abbreviated id for display.
  public String shortId() {
    return id.substring(0, SHORT_ID_LENGTH);
  }
}
