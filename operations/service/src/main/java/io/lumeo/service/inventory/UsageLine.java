package io.lumeo.service.inventory;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.health.HealthStatus;
import org.jspecify.annotations.Nullable;

/// The usage of one pool or volume.
public record UsageLine(
    String name, String uuid, @Nullable SpaceUsage data, @Nullable SpaceUsage metadata, HealthStatus health) {

  static UsageLine of(Inventory seen, UsageSample sample) {
    var name =
        seen.pool(sample.uuid())
            .map(seen::nameOf)
            .or(() -> seen.volume(sample.uuid()).map(seen::nameOf))
            .orElse(sample.uuid());
    return new UsageLine(name, sample.uuid(), sample.data(), sample.metadata(), sample.health());
  }
}
