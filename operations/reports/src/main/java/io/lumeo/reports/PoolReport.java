package io.lumeo.reports;

import io.lumeo.alerts.Status;
import io.lumeo.alerts.Thresholds;
import io.lumeo.storage.Usage;
import io.lumeo.storage.health.Health;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// A pool's section of a report.
///
/// @param name with the name of the group it draws from
/// @param kind what its system calls it: `thin pool`
/// @param metadata null where there is none
/// @param growth null when nothing is known of it
public record PoolReport(
    String name,
    String kind,
    Usage data,
    Thresholds dataThresholds,
    @Nullable Usage metadata,
    Thresholds metadataThresholds,
    Health health,
    Status status,
    @Nullable Growth growth) {

  static final Comparator<PoolReport> WORST_FIRST =
      Comparator.comparing((PoolReport pool) -> pool.health().state(), Comparator.reverseOrder())
          .thenComparing(PoolReport::status, Comparator.reverseOrder())
          .thenComparing(PoolReport::fullness, Comparator.reverseOrder())
          .thenComparing(PoolReport::name);

  /// Whether it has no space left for writes. A group that is all given out is not in trouble.
  boolean isFull() {
    return health.state() == Health.State.OUT_OF_SPACE
        || (canFill() && data.sizeBytes() > 0 && data.freeBytes() == 0);
  }

  boolean canFill() {
    return !dataThresholds.equals(Thresholds.NONE);
  }

  /// The worst threshold that its data or metadata have reached.
  Status usageLevel() {
    var level = dataThresholds.status(data.ratio());
    return metadata == null ? level : level.or(metadataThresholds.status(metadata.ratio()));
  }

  double fullness() {
    return Math.max(data.ratio(), metadata == null ? 0 : metadata.ratio());
  }
}
