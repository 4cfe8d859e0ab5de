package io.lumeo.cluster.protocol.files;

import java.util.List;

/// The redundancy state of a file version, based on metadata only.
///
/// @param state the state of its least healthy segment
/// @param erasureCodedBytes the erasure-coded bytes; the rest is replicated
/// @param lostBytes the bytes that are currently unreadable
/// @param missingFragments the pids of up to 100 fragments that must be rebuilt
public record ClusterFileHealth(
    long id,
    String path,
    State state,
    long erasureCodedBytes,
    long lostBytes,
    List<Long> missingFragments) {
  /// The health of a file, ordered from best to worst.
  public enum State {
    /// Every replica and fragment is up.
    HEALTHY,
    /// Some replicas or fragments are down, but all data is readable and can be repaired.
    DEGRADED,
    /// Some data has no replica, or fewer than k fragments, until a datanode or disk returns.
    UNAVAILABLE
  }
}
