package io.lumeo.reports;

import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.UsageThresholds;
import io.lumeo.storage.PoolSpace;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.health.HealthStatus;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// A pool's section of a report.
///
/// @param name qualified with its volume group
/// @param kind the system's term, such as `thin pool`
/// @param metadata null if the pool has none
/// @param growth null if unknown
public record PoolReport(
    String name,
    String kind,
    PoolSpace data,
    UsageThresholds dataThresholds,
    @Nullable SpaceUsage metadata,
    UsageThresholds metadataThresholds,
    HealthStatus health,
    DisplayedHealthStatus status,
    @Nullable PoolUsageTrend growth) {

  static final Comparator<PoolReport> WORST_FIRST =
      Comparator.comparing((PoolReport pool) -> pool.health().state(), Comparator.reverseOrder())
          .thenComparing(PoolReport::status, Comparator.reverseOrder())
          .thenComparing(PoolReport::fullness, Comparator.reverseOrder())
          .thenComparing(PoolReport::name);

  /// Returns whether no space is left for writes. A fully allocated volume group does not count.
  boolean isFull() {
    return health.state() == HealthStatus.State.OUT_OF_SPACE
        || (canFill() && data.capacityBytes() > 0 && data.freeBytes() == 0);
  }

  boolean canFill() {
    return !dataThresholds.equals(UsageThresholds.NONE);
  }

  /// The worst threshold that its data or metadata have reached.
  DisplayedHealthStatus usageLevel() {
    var level = dataThresholds.status(data.fullRatio());
    return metadata == null ? level : level.or(metadataThresholds.status(metadata.ratio()));
  }

  double fullness() {
    return Math.max(data.fullRatio(), metadata == null ? 0 : metadata.ratio());
  }
}
