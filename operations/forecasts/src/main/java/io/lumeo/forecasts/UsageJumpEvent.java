package io.lumeo.forecasts;

import java.time.Instant;

/// A known action that changed usage abruptly, from the audit log.
public record UsageJumpEvent(Instant at, Kind kind) {

  /// The kind of an event. A one-time step is removed from the series so that it is not taken for
  /// growth; recurring ones, such as trims and expiring snapshots, stay.
  public enum Kind {
    /// An extension made usage jump. For a volume group that is normal growth, not an event.
    EXTENSION,
    SNAPSHOT_DELETION,
    TRIM,
    RESTORE,
    /// The retention or load changed, so earlier history no longer predicts.
    NEW_RULES,
    /// A jump found in the series, with no known cause.
    UNEXPLAINED
  }
}
