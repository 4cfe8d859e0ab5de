package io.lumeo.service.client;

import static io.lumeo.service.client.PoolServerClient.SYSTEM;
import static io.lumeo.service.client.PoolServerClient.encode;

import io.lumeo.block.StorageException;
import io.lumeo.service.client.RemoteDriverMessages.DriverDetails;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.iostat.IoSample;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The usage, details and I/O counters of a running server's pool. Its health checks find nothing
/// beyond the inventory.
record RemotePoolMonitoring(StorageSystem system, PoolServerClient server)
    implements SystemMonitoring {
  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    return new HealthCheckResult(system.inventory(), List.of());
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageException {
    var details = new LinkedHashMap<String, @Nullable Object>();
    if (server.get(SYSTEM + "/inventory/" + encode(uuid), DriverDetails.class).fields()
        instanceof Map<?, ?> fields) {
      fields.forEach((field, value) -> details.put(field.toString(), value));
    }
    return details;
  }

  @Override
  public List<UsageSample> usage() throws StorageException {
    var seen = system.inventory();
    return Stream.concat(
            seen.pools().stream().map(UsageSample::of),
            seen.volumes().stream()
                .map(
                    volume -> new UsageSample(volume.uuid(), volume.data(), null, volume.health())))
        .toList();
  }

  @Override
  public IoSample ioCounters(Inventory seen) throws StorageException {
    return server.get(SYSTEM + "/io-counters", IoSample.class);
  }
}
