package io.lumeo.agent.forecast;

import io.lumeo.policies.RetentionCalendarPeriod;

/// A hypothetical change to a pool, for what-if forecasts.
public sealed interface WhatIfScenario {

  /// A new volume, written to its last byte.
  record NewVolume(long sizeBytes) implements WhatIfScenario {}

  /// The oldest snapshots in the pool are deleted.
  record DeleteOldest(int snapshots) implements WhatIfScenario {}

  /// Another retention.
  ///
  /// @param policy its id; empty for all
  /// @param count how many of the bucket are kept; 0 for none
  record Keep(String policy, RetentionCalendarPeriod bucket, int count) implements WhatIfScenario {}
}
