package io.lumeo.cluster.protocol.files;

import java.time.Instant;

/// The Object Lock retention of a version, which cannot be removed before `until`.
public record ObjectRetention(Mode mode, Instant until) {
  /// The longest retention period, as in S3.
  public static final int MAX_YEARS = 100;

  /// Determines whether a retention can be bypassed.
  public enum Mode {
    /// An administrator can bypass it.
    GOVERNANCE,
    /// It can only be extended.
    COMPLIANCE
  }

  public boolean isActive(Instant now) {
    return now.isBefore(until);
  }
}
