package io.lumeo.service.inventory;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.Usage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.health.Health;
import org.jspecify.annotations.Nullable;

/// The usage of one pool or volume.
public record UsageLine(
    String name, String uuid, @Nullable Usage data, @Nullable Usage metadata, Health health) {

  static UsageLine of(Inventory seen, UsageSample sample) {
    var name =
        seen.pool(sample.uuid())
            .map(seen::nameOf)
            .or(() -> seen.volume(sample.uuid()).map(seen::nameOf))
            .orElse(sample.uuid());
    return new UsageLine(name, sample.uuid(), sample.data(), sample.metadata(), sample.health());
  }
}
