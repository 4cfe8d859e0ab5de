package io.lumeo.configuration;

import java.time.Duration;
import java.util.Optional;

/// The retention settings; a snapshot is kept if any rule keeps it. Each count is a number of
/// buckets that have a snapshot; 0 turns the rule off.
///
/// @param last how many of the latest
/// @param within everything younger
/// @param minKeep never fewer than this
/// @param ceiling the count at which no more are made
/// @param clockLimit when the clock has jumped by more, nothing is deleted
/// @param keep which one of a bucket
public record RetentionSettings(
    int hourly,
    int daily,
    int weekly,
    int monthly,
    int quarterly,
    int yearly,
    int last,
    Optional<Duration> within,
    int minKeep,
    int ceiling,
    Duration clockLimit,
    Keep keep) {

  /// The most that any of the counts can be.
  public static final int MAX_KEPT = 100_000;

  /// Which snapshot of a bucket is kept.
  public enum Keep {
    NEWEST,
    OLDEST
  }
}
