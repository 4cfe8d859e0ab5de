package io.lumeo.cluster.protocol.status;

import java.time.Instant;

/// The leader's two estimates of the time. They are equal unless its clock has jumped.
///
/// @param wall the leader's wall clock
/// @param expected the wall clock if it is trusted; otherwise the last confirmed date, plus the
///   time that the cluster has run since
public record ClusterTime(Instant wall, Instant expected) {
  public boolean isTrusted() {
    return wall.equals(expected);
  }

  public boolean isSetBack() {
    return wall.isBefore(expected);
  }

  /// The time by which to decide that something may be deleted.
  public Instant earliest() {
    return isSetBack() ? wall : expected;
  }

  /// The time with which to date something new, so that it cannot expire early.
  public Instant latest() {
    return isSetBack() ? expected : wall;
  }
}
