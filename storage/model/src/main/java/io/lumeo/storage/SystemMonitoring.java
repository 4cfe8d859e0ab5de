package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.iostat.IoSample;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The health, usage and I/O counters of a [StorageSystem]. Read-only and thread-safe.
public interface SystemMonitoring {
  /// Runs the driver's own health checks. Read-only, but more expensive than
  /// [StorageSystem#inventory].
  ///
  /// @param advisors creates the advisor for the checked inventory
  HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors) throws StorageException;

  /// The driver-specific properties of a pool or volume, as JSON fields for display.
  default Map<String, @Nullable Object> details(String uuid) throws StorageException {
    return Map.of();
  }

  /// Samples the usage of all pools and volumes without taking the system's locks. Cheap enough to
  /// poll every few seconds.
  List<UsageSample> usage() throws StorageException;

  /// Reads the I/O counters that the system keeps for its volumes, pools and disks. The kernel's
  /// counters of a system whose volumes are block devices are not among them.
  ///
  /// @param seen a recent inventory; the result may have other volumes too
  default IoSample ioCounters(Inventory seen) throws StorageException {
    return IoSample.EMPTY;
  }
}
