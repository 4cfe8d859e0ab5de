package io.lumeo.reports;

import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.UsageThresholds;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// A report's row for one volume or snapshot.
///
/// @param name qualified with its pool
/// @param data its usage (store usage for a classic snapshot); null if unknown
/// @param mountPoint null if it is not mounted
/// @param fileSystem the file system's usage; null if unknown
/// @param thresholds those of a classic snapshot's store, otherwise of the file system
public record VolumeReport(
    String name,
    Volume.Kind kind,
    long sizeBytes,
    @Nullable SpaceUsage data,
    @Nullable String mountPoint,
    @Nullable SpaceUsage fileSystem,
    UsageThresholds thresholds,
    HealthStatus health,
    DisplayedHealthStatus status) {

  static final Comparator<VolumeReport> WORST_FIRST =
      Comparator.comparing(
              (VolumeReport volume) -> volume.health().state(), Comparator.reverseOrder())
          .thenComparing(VolumeReport::status, Comparator.reverseOrder())
          .thenComparing(VolumeReport::fullness, Comparator.reverseOrder())
          .thenComparing(VolumeReport::name);

  /// How close it is to full; a fully mapped thin volume is harmless.
  private double fullness() {
    var store = data == null || kind != Volume.Kind.CLASSIC_SNAPSHOT ? 0 : data.ratio();
    return Math.max(store, fileSystem == null ? 0 : fileSystem.ratio());
  }
}
