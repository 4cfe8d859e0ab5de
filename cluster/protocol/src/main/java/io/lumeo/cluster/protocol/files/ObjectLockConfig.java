package io.lumeo.cluster.protocol.files;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The Object Lock configuration of a bucket: the default retention of new versions.
///
/// @param mode null if there is no default retention
/// @param days the retention period, unless it is given in `years`
public record ObjectLockConfig(ObjectRetention.@Nullable Mode mode, int days, int years) {
  /// The longest default retention, as in S3.
  public static final int MAX_YEARS = 100;

  public static final ObjectLockConfig NO_DEFAULT_RETENTION = new ObjectLockConfig(null, 0, 0);

  /// Validates the period.
  ///
  /// @throws IllegalArgumentException if it is negative or exceeds [#MAX_YEARS]
  public ObjectLockConfig {
    if (days < 0 || years < 0 || days + 365L * years > 365L * MAX_YEARS) {
      throw new IllegalArgumentException(
          "the retention period must be between 1 day and %d years".formatted(MAX_YEARS));
    }
  }

  /// Returns the default retention of a version created at this time.
  public Optional<ObjectRetention> defaultRetention(Instant createdAt) {
    var until =
        createdAt
            .atOffset(ZoneOffset.UTC)
            .plusYears(years)
            .plusDays(days)
            .toInstant()
            .truncatedTo(ChronoUnit.MILLIS);
    return Optional.ofNullable(mode).map(it -> new ObjectRetention(it, until));
  }
}
