package io.lumeo.cluster.protocol.files;

import java.time.Instant;

/// The Object Lock retention of a version, which cannot be removed before `until`.
public record ObjectRetention(Mode mode, Instant until) {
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
