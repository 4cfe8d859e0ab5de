package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.iostat.IoSample;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The health checks, usage and I/O counters of one of Lumeo's own pools. Thread-safe.
final class PoolMonitoring implements SystemMonitoring {
  private final StorageSystem system;
  private final PoolAccessor access;

  PoolMonitoring(StorageSystem system, PoolAccessor access) {
    this.system = system;
    this.access = access;
  }

  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    return access.withPool(pool -> {
      var inventory = system.inventory();
      var problems = new ProblemCollector(inventory);
      if (!pool.isServed()) { // a server watches the origins itself
        checkOrigins(pool, inventory, problems);
      }
      return problems.result();
    });
  }

  /// Reports each missing or changed external origin once, for a volume that has it.
  private static void checkOrigins(
      PoolHandle pool, Inventory inventory, ProblemCollector problems) {
    var checked = new HashSet<String>();
    var withOrigin =
        pool.index().all().stream()
            .filter(one -> one.volume().externalOrigin() != null)
            .sorted(Comparator.comparing(one -> one.volume().isSnapshot()))
            .toList();
    for (var one : withOrigin) {
      var content = one.volume().originFingerprint();
      var volume = inventory.volume(one.uuid()).orElse(null);
      if (content != null
          && volume != null
          && checked.add(content.digest() + one.volume().externalOrigin())) {
        try {
          pool.volumes().verifyOrigin(one.volume());
        } catch (IOException e) {
          var failure = StorageException.from("read its external origin", e);
          problems.add(ProblemCode.VOLUME_FAILED, volume, failure.problem().detail(), List.of());
        }
      }
    }
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageException {
    return access.withPool(pool -> {
      if (pool.summary().uuid().equals(uuid)) {
        return JsonRecordMapper.fields(pool.pool());
      }
      var state = access.readState(pool, InventoryScope.of(uuid));
      var volume = PoolChangeValidator.requireVolume(state, uuid);
      return JsonRecordMapper.fields(
          new VolumeDetails(volume.id().value(), state.snapshotTime(volume)));
    });
  }

  /// @param id the number of its thin device
  private record VolumeDetails(int id, long snapshotTime) {}

  @Override
  public List<UsageSample> usage() throws StorageException {
    return access.withPool(pool ->
        PoolInventoryMapper.usage(access.readState(pool, InventoryScope.ALL), pool::damage));
  }

  @Override
  public IoSample ioCounters(Inventory seen) throws StorageException {
    return access.withPool(PoolHandle::ioCounters);
  }
}
