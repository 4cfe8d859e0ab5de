package io.lumeo.cluster.files;

import java.time.Instant;

/// What a [FileRecovery] has done about a file that the datanodes know.
///
/// @param path to which it was uploaded
/// @param uploadedAt by the clock of the machine that did it
/// @param storedAs the path that it has now, or would get
/// @param problem why it is [State#LOST], or where the other contents are if it is
///   [State#CONTESTED]; else empty
public record RecoveredFile(
    String path, long sizeBytes, Instant uploadedAt, State state, String storedAs, String problem) {
  /// How it has ended.
  public enum State {
    /// The cluster had it already.
    PRESENT,
    /// It is stored again, and has the checksums of its upload.
    RECOVERED,
    /// The same, at its own path, which has had another content. Nothing tells whether its upload
    /// was refused, so the other is kept as a file of its own.
    CONTESTED,
    /// The parts of its upload are stored as one file. Nothing tells whether more were to follow.
    JOINED,
    /// Not all of its bytes can be read, or it cannot be stored.
    LOST
  }
}
