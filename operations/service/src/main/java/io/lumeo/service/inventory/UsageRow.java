package io.lumeo.service.inventory;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.PoolSpace;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.health.HealthStatus;
import org.jspecify.annotations.Nullable;

/// The usage of one pool or volume.
///
/// @param space null for a volume
public record UsageRow(
    String name,
    String uuid,
    @Nullable SpaceUsage data,
    @Nullable SpaceUsage metadata,
    HealthStatus health,
    @Nullable PoolSpace space) {

  static UsageRow of(Inventory inventory, UsageSample sample) {
    var name =
        inventory
            .pool(sample.uuid())
            .map(inventory::nameOf)
            .or(() -> inventory.volume(sample.uuid()).map(inventory::nameOf))
            .orElse(sample.uuid());
    var space = inventory.pool(sample.uuid()).map(pool -> PoolSpace.of(inventory, pool));
    return new UsageRow(
        name, sample.uuid(), sample.data(), sample.metadata(), sample.health(), space.orElse(null));
  }
}
