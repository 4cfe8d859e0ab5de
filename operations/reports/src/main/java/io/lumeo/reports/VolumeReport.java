package io.lumeo.reports;

import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.UsageThresholds;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeSpace;
import io.lumeo.storage.health.HealthStatus;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// A report's row for one volume or snapshot.
///
/// @param name qualified with its pool
/// @param store that of a classic snapshot; otherwise null
/// @param mountPoint null if it is not mounted
/// @param fileSystem the file system's usage; null if unknown
/// @param thresholds those of a classic snapshot's store, otherwise of the file system
public record VolumeReport(
    String name,
    Volume.Kind kind,
    long sizeBytes,
    VolumeSpace space,
    @Nullable SpaceUsage store,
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
    return Math.max(store == null ? 0 : store.ratio(), fileSystem == null ? 0 : fileSystem.ratio());
  }
}
