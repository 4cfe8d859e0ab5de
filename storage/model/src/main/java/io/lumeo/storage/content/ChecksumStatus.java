package io.lumeo.storage.content;

/// The state of the checksums with which a pool verifies its reads.
///
/// @param builtPercent the part of its data that has them
/// @param resumeOffset where a [scrub][io.lumeo.storage.ScrubAccess#verify] continues to build them
public record ChecksumStatus(State state, int builtPercent, long resumeOffset) {
  public static final ChecksumStatus UNAVAILABLE = new ChecksumStatus(State.UNAVAILABLE, 0, 0);

  /// How far the checksums can be relied on.
  public enum State {
    /// Their file can be neither used nor created.
    UNAVAILABLE,
    /// Some data has none yet, because another program wrote it or they were lost.
    BUILDING,
    /// All data has them, but it has not been compared with its backups since they were built.
    UNCONFIRMED,
    COMPLETE
  }
}
