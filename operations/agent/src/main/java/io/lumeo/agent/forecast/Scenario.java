package io.lumeo.agent.forecast;

import io.lumeo.policies.Bucket;

/// A hypothetical change to a pool, for what-if forecasts.
public sealed interface Scenario {

  /// A new volume, written to its last byte.
  record NewVolume(long sizeBytes) implements Scenario {}

  /// The oldest snapshots in the pool are deleted.
  record DeleteOldest(int snapshots) implements Scenario {}

  /// Another retention.
  ///
  /// @param policy its id; empty for all
  /// @param count how many of the bucket are kept; 0 for none
  record Keep(String policy, Bucket bucket, int count) implements Scenario {}
}
