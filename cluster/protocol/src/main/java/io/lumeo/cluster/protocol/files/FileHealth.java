package io.lumeo.cluster.protocol.files;

import java.util.List;

/// How safe the bytes of one version of a file are, as far as the masters know without reading.
///
/// @param state that of its worst segment
/// @param codedBytes those of its bytes that are erasure-coded; the others are replicated
/// @param lostBytes those that cannot be read now
/// @param missingFragments the extents that are to be rebuilt from other fragments, at most 100
public record FileHealth(
    long id,
    String path,
    State state,
    long codedBytes,
    long lostBytes,
    List<Long> missingFragments) {
  /// From best to worst.
  public enum State {
    /// Every replica and fragment is up.
    HEALTHY,
    /// Some are not, but all bytes can be read, and so be repaired.
    DEGRADED,
    /// Some bytes have no replica, or fewer than k fragments, unless a datanode or disk comes back.
    UNAVAILABLE
  }
}
