package io.lumeo.copies.objects;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/// The retention to set with S3 Object Lock: until it ends, a version of an object cannot be
/// deleted.
public record ObjectLockRequest(Mode mode, Instant until) {
  /// Determines who can end a retention early.
  public enum Mode {
    /// Only a key with the permission to bypass it.
    GOVERNANCE,
    /// No one.
    COMPLIANCE
  }

  /// A retention of at least `period` from `now`. It ends at a full second, as S3 servers require.
  public static ObjectLockRequest of(Mode mode, Instant now, Duration period) {
    return new ObjectLockRequest(
        mode, now.plus(period).truncatedTo(ChronoUnit.SECONDS).plusSeconds(1));
  }
}
