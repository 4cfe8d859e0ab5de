package io.lumeo.reports;

import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.alerts.UsageThresholds;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolSpace;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeSpace;
import io.lumeo.storage.naming.VolumeTags;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A host's section of a report.
///
/// @param isReachable whether the host responds; if not, the data is the last known state
/// @param seenAt the time of that state, or null if the host never responded
/// @param warnings warnings from the host's tools
/// @param notes one sentence each: over-provisioning, capacity needs, slow volumes
@RecordBuilder
public record HostReport(
    String name,
    boolean isReachable,
    @Nullable Instant seenAt,
    List<PoolReport> pools,
    List<VolumeReport> volumes,
    List<PolicyReport> policies,
    List<String> warnings,
    List<String> notes)
    implements HostReportRecordBuilder.With {

  public HostReport {
    pools = List.copyOf(pools);
    volumes = List.copyOf(volumes);
    policies = List.copyOf(policies);
    warnings = List.copyOf(warnings);
    notes = List.copyOf(notes);
  }

  /// Creates a host's section from its inventory.
  ///
  /// @param growths by the uuid of the pool
  public static HostReport of(
      Inventory inventory,
      boolean isReachable,
      Map<String, PoolUsageTrend> growths,
      List<PolicyReport> policies,
      HealthOverview statuses) {
    return new HostReport(
        inventory.system(),
        isReachable,
        inventory.takenAt(),
        inventory.pools().stream()
            .map(pool -> pool(pool, inventory, growths.get(pool.uuid()), statuses))
            .sorted(PoolReport.WORST_FIRST)
            .toList(),
        inventory.volumes().stream()
            .map(volume -> volume(volume, inventory, statuses))
            .sorted(VolumeReport.WORST_FIRST)
            .toList(),
        policies.stream()
            .sorted(
                Comparator.comparing(PolicyReport::isOverdue)
                    .reversed()
                    .thenComparing(PolicyReport::name))
            .toList(),
        inventory.warnings(),
        List.of());
  }

  /// Returns a copy without volumes.
  public HostReport withoutVolumes() {
    return withVolumes(List.of());
  }

  boolean isHealthy() {
    return isReachable
        && pools.stream().allMatch(pool -> pool.status() == DisplayedHealthStatus.OK)
        && volumes.stream().allMatch(volume -> volume.status() == DisplayedHealthStatus.OK);
  }

  private static PoolReport pool(
      Pool pool, Inventory inventory, @Nullable PoolUsageTrend growth, HealthOverview statuses) {
    return new PoolReport(
        inventory.nameOf(pool),
        pool.traits().term(),
        PoolSpace.of(inventory, pool),
        pool.isThin() ? statuses.poolData() : UsageThresholds.NONE,
        pool.metadataCapacity(),
        pool.isThin() ? statuses.poolMetadata() : UsageThresholds.NONE,
        pool.health(),
        statuses.of(inventory.system(), pool),
        growth);
  }

  private static VolumeReport volume(Volume volume, Inventory inventory, HealthOverview statuses) {
    var place = inventory.pool(volume.pool()).map(pool -> inventory.nameOf(pool) + "/");
    var fileSystem = volume.fileSystem();
    var hasStore = volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT;
    return new VolumeReport(
        place.orElse("")
            + VolumeTags.trashedNameIn(volume.tags())
                .map(name -> name + " (in the trash)")
                .orElse(volume.name()),
        volume.kind(),
        volume.sizeBytes(),
        VolumeSpace.of(volume),
        hasStore ? volume.data() : null,
        fileSystem == null ? null : fileSystem.mountPoint(),
        fileSystem == null ? null : fileSystem.usage(),
        hasStore ? statuses.snapshotStore() : statuses.fileSystem(),
        volume.health(),
        statuses.of(inventory.system(), volume));
  }
}
