package io.lumeo.cluster.files;

import java.time.Instant;

/// The result of a [ClusterFileRecovery] for one file.
///
/// @param path the original path
/// @param version the id of a version that the masters know; otherwise 0
/// @param uploadedAt the time by the uploader's clock
/// @param storedAs the new path, also in a dry run
/// @param problem the reason for [State#LOST], or the paths of the other versions for
///   [State#CONTESTED]; otherwise empty
public record RecoveredFile(
    String path,
    long version,
    long sizeBytes,
    Instant uploadedAt,
    State state,
    String storedAs,
    String problem) {
  /// The outcome for a file.
  public enum State {
    /// The cluster had it already.
    PRESENT,
    /// The backup had it, and its moved data is linked to it again.
    RELINKED,
    /// It is stored again, and has the checksums of its upload.
    RECOVERED,
    /// Recovered in place over different content. Its upload may have been rejected, so the other
    /// content is kept as a separate file.
    CONTESTED,
    /// The parts of a multipart upload were stored as one file, which may be incomplete.
    JOINED,
    /// All segments were scanned, and some of its data is absent, damaged or invalid.
    LOST
  }
}
