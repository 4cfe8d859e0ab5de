package io.lumeo.service.inventory;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.health.HealthStatus;
import org.jspecify.annotations.Nullable;

/// The usage of one pool or volume.
public record UsageRow(
    String name,
    String uuid,
    @Nullable SpaceUsage data,
    @Nullable SpaceUsage metadata,
    HealthStatus health) {

  static UsageRow of(Inventory inventory, UsageSample sample) {
    var name =
        inventory
            .pool(sample.uuid())
            .map(inventory::nameOf)
            .or(() -> inventory.volume(sample.uuid()).map(inventory::nameOf))
            .orElse(sample.uuid());
    return new UsageRow(name, sample.uuid(), sample.data(), sample.metadata(), sample.health());
  }
}
