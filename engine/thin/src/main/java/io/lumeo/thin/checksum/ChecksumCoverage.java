package io.lumeo.thin.checksum;

/// The part of a pool's data that its checksums protect.
///
/// @param builtBytes while they are being built, the position in the data file before which all
///   data has them
public record ChecksumCoverage(State state, long builtBytes) {
  public static final ChecksumCoverage NONE = new ChecksumCoverage(State.BUILDING, 0);
  public static final ChecksumCoverage COMPLETE = new ChecksumCoverage(State.COMPLETE, 0);

  /// The stages, in the order in which a pool passes them.
  public enum State {
    /// Some data has none, because another program wrote it or they were lost.
    BUILDING,
    /// All data has them, but some were computed from the disk and not compared with the backups.
    UNCONFIRMED,
    COMPLETE
  }
}
