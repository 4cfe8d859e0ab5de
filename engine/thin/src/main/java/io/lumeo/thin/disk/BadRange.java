package io.lumeo.thin.disk;

/// The bytes `[begin, end)` of a pool's data device, which do not have readable content.
public record BadRange(long begin, long end, State state) {
  /// What is known about a range. Writing to it makes it good in every state.
  public enum State {
    /// An operation on it has failed. Reading it from the medium also makes it good.
    FAILED,
    /// The move that is in progress could not copy it.
    UNCOPIED,
    /// It was left behind on an earlier disk. Reads fail, instead of returning zeroes.
    LOST,
    /// It does not match its checksums. Reads fail, even if those are lost.
    CORRUPT;

    /// Whether reads fail without asking the disk.
    public boolean failsReads() {
      return this == LOST || this == CORRUPT;
    }
  }

  BadRange with(State other) {
    return new BadRange(begin, end, other);
  }
}
