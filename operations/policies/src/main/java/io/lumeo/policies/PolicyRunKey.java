package io.lumeo.policies;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;

/// The idempotency key of a run: a policy never runs twice for one instant, even across restarts.
///
/// @param policy the policy's id
/// @param scheduledAt the instant it is scheduled for, without jitter; not when it ran
public record PolicyRunKey(String policy, Instant scheduledAt) {
  private static final DateTimeFormatter UTC =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  public PolicyRunKey {
    PolicyIdValidator.require(policy);
  }

  /// Returns the name of this run's snapshot of a volume: `web-nightly-20260329T010000Z`. Names use
  /// UTC, so they are unique and sort chronologically.
  public String snapshotName(String volume) {
    return volume + "-" + policy + "-" + UTC.format(scheduledAt);
  }

  /// Returns a shorter name if the policy is named after the volume: `web-20260329T010000Z` for
  /// policy `web`, `web-daily-20260329T010000Z` for policy `web-daily`.
  public Optional<String> shortSnapshotName(String volume) {
    return (policy + "-").startsWith(volume.toLowerCase(Locale.ROOT) + "-")
        ? Optional.of(volume + policy.substring(volume.length()) + "-" + UTC.format(scheduledAt))
        : Optional.empty();
  }

  /// Formats the key like `nightly@2026-03-29T01:00:00Z`.
  @Override
  public String toString() {
    return policy + "@" + scheduledAt;
  }
}
