package io.lumeo.reports.doctor;

import io.lumeo.alerts.UsageThresholds;
import io.lumeo.storage.SpaceUsage;
import java.util.Objects;

/// A usage level with its warning and critical thresholds, all from 0 to 1.
///
/// @param label of what: `vg/pool data`

public record UsageGauge(String label, double ratio, double warning, double critical) {
  /// Where a rule is turned off, its level is "full".
  static UsageGauge of(String label, SpaceUsage usage, UsageThresholds levels) {
    return new UsageGauge(
        label,
        usage.ratio(),
        Objects.requireNonNullElse(levels.warning(), 1.0),
        Objects.requireNonNullElse(levels.critical(), 1.0));
  }
}
