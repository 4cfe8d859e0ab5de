package io.lumeo.rest.operations;

import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.alerts.UsageThresholds;
import io.lumeo.common.json.JsonSchema;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolSpace;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.content.ChecksumStatus;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.RemedyCommandTarget;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyDefinition;
import io.lumeo.storage.property.PropertySchemas;
import io.lumeo.storage.property.PropertyTable;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A pool or volume group of any system.
///
/// @param path the display name, such as `vg0/thin`
/// @param kind the system's term: `volume-group`, `thin-pool`, `lumeo-pool`
/// @param thin whether space is allocated on write, which allows over-provisioning
/// @param pool the parent volume group's name, or null
/// @param space its space as commands, reports and metrics show it; `thresholds` apply to it
/// @param replicas the number that `space` assumes; null unless the other sizes are raw
/// @param sizeBytes as its system reports it, like `usedBytes`; raw in a cluster
/// @param metadataCapacityBytes `metadataSizeBytes`, corrected for its disk and for auto-extend
/// @param metadataSizeBytes null if there is no metadata
/// @param unitBytes the allocation unit
/// @param virtualBytes the total size of its volumes and snapshots
/// @param provisionedBytes the total size of its volumes only
/// @param healthReason the problem, or empty
/// @param status the worst of its health, usage and alerts
/// @param thresholds for data usage; null if being full is harmless, as in a volume group
/// @param volumeProperties the properties that its volumes can have
/// @param ioErrors null if the system does not count the errors of its disks
/// @param checksums null unless it is a Lumeo pool
public record StoragePoolView(
    String name,
    String path,
    String uuid,
    String kind,
    boolean thin,
    @Nullable String pool,
    PoolSpace space,
    @Nullable Integer replicas,
    long sizeBytes,
    long usedBytes,
    @Nullable Long metadataCapacityBytes,
    @Nullable Long metadataSizeBytes,
    @Nullable Long metadataUsedBytes,
    long unitBytes,
    long virtualBytes,
    long provisionedBytes,
    List<String> tags,
    HealthStatus.State health,
    String healthReason,
    DisplayedHealthStatus status,
    @Nullable UsageThresholds thresholds,
    @Nullable UsageThresholds metadataThresholds,
    List<StorageCapability> capabilities,
    @JsonSchema(PropertySchemas.PoolPropertyValues.class) Map<String, Object> properties,
    List<PropertyDefinition> volumeProperties,
    Pool.@Nullable IoErrors ioErrors,
    @Nullable ChecksumStatus checksums) {

  static StoragePoolView of(
      Inventory inventory, Pool pool, HealthOverview statuses, RemedyCommandTarget commands) {
    var metadata = pool.metadata();
    var metadataCapacity = pool.metadataCapacity();
    var usable = pool.usable();
    var contents = inventory.contents(pool);
    return new StoragePoolView(
        pool.name(),
        inventory.nameOf(pool),
        pool.uuid(),
        pool.traits().label(),
        pool.isThin(),
        pool.parent() == null
            ? null
            : inventory.pool(pool.parent()).map(Pool::name).orElse(pool.parent()),
        PoolSpace.of(inventory, pool),
        usable == null ? null : Integer.valueOf(usable.replicas()),
        pool.data().sizeBytes(),
        pool.data().usedBytes(),
        metadataCapacity == null ? null : Long.valueOf(metadataCapacity.sizeBytes()),
        metadata == null ? null : Long.valueOf(metadata.sizeBytes()),
        metadata == null ? null : Long.valueOf(metadata.usedBytes()),
        pool.unitBytes(),
        contents.virtualBytes().longValue(),
        contents.limitedProvisionedBytes(),
        pool.tags().stream().filter(tag -> !VolumeTags.isInternal(tag)).toList(),
        pool.health().state(),
        commands.reasonOf(pool.health()),
        statuses.of(inventory.system(), pool),
        pool.isThin() ? statuses.poolData() : null,
        pool.isThin() && metadata != null ? statuses.poolMetadata() : null,
        pool.capabilities().stream().sorted().toList(),
        pool.properties().toJson(),
        PropertyTable.of(Property.Scope.VOLUME).stream()
            .filter(pool.traits()::supports)
            .map(PropertyDefinition::of)
            .toList(),
        pool.ioErrors(),
        pool.checksums());
  }
}
