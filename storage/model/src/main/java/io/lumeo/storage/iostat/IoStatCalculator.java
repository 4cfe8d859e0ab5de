package io.lumeo.storage.iostat;

import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.IoOperation;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Turns two samples of a system into rates and latencies. Pure.
///
/// No figure is negative, and none includes I/O from before the interval. A source that has been
/// reset, or has appeared, has unknown rates for one interval, unless it says that it began to
/// count within that interval. Volumes that the inventory lacks are left out, and so are idle ones
/// that nobody has open, and idle jobs.
public final class IoStatCalculator {
  private static final Comparator<IoStatRow> BUSIEST_FIRST =
      Comparator.comparing((IoStatRow row) -> row.stalledSeconds() == null)
          .thenComparing(Comparator.comparingDouble(IoStatRow::bytesPerSecond).reversed());

  /// Disks keep their places from one report to the next.
  private static final Comparator<IoStatRow> ORDER =
      Comparator.comparing(IoStatRow::kind)
          .thenComparing((one, other) ->
              one.kind() == IoSource.Kind.DISK ? 0 : BUSIEST_FIRST.compare(one, other))
          .thenComparing(IoStatRow::detail)
          .thenComparing(IoStatRow::name);

  private final Inventory inventory;
  private final VolumeNameResolver names;
  private final boolean isComplete;

  /// Empty values are sources whose load is not known.
  private final Map<Key, Optional<IoLoad>> loads = new HashMap<>();

  private record Key(IoSource.Kind kind, String uuid, String name, String detail) {
    static Key of(IoSource source) {
      return new Key(source.kind(), source.uuid(), source.name(), source.detail());
    }

    static Key of(IoSource.Kind kind, String uuid) {
      return new Key(kind, uuid, "", "");
    }
  }

  private IoStatCalculator(Inventory inventory, boolean isComplete) {
    this.isComplete = isComplete;
    this.inventory = inventory;
    this.names = new VolumeNameResolver(inventory);
  }

  /// Returns the report of the interval between two samples.
  ///
  /// @param elapsed the length of the interval; sources with a clock of their own override it
  public static IoStatReport between(
      IoSample earlier, IoSample later, Duration elapsed, Inventory inventory, Instant endedAt) {
    double seconds = Math.max(0, elapsed.toMillis() / 1e3);
    var before = new HashMap<Key, IoCounters>();
    earlier.sources().forEach(source -> before.put(Key.of(source), source.counters()));

    var calculator = new IoStatCalculator(inventory, later.notes().isEmpty());
    for (var source : later.sources()) {
      calculator.add(
          source, IoLoad.between(before.get(Key.of(source)), source.counters(), seconds));
    }
    var rows = inventory.pools().stream().flatMap(calculator::rows).toList();
    return new IoStatReport(inventory.system(), endedAt, seconds, rows, later.notes());
  }

  /// Adds up what several gateways have counted for one volume.
  private void add(IoSource source, Optional<IoLoad> load) {
    var key =
        source.kind() == IoSource.Kind.VOLUME
            ? Key.of(source.kind(), source.uuid())
            : Key.of(source);
    loads.merge(
        key,
        load,
        (one, other) -> Stream.concat(one.stream(), other.stream()).reduce(IoLoad::plus));
  }

  private Stream<IoStatRow> rows(Pool pool) {
    var rows = new ArrayList<IoStatRow>();
    var own = Key.of(IoSource.Kind.POOL, pool.uuid());
    rows.add(
        row(
            own,
            pool,
            inventory.nameOf(pool),
            Objects.requireNonNullElseGet(loads.get(own), () -> total(pool))));
    for (var volume : inventory.volumes()) {
      var key = Key.of(IoSource.Kind.VOLUME, volume.uuid());
      if (volume.pool().equals(pool.uuid()) && loads.containsKey(key)) {
        var load = loads.getOrDefault(key, Optional.empty());
        var row = row(key, pool, names.pathWithPool(volume), load);
        if (volume.open() || load.isEmpty() || !row.isIdle()) {
          rows.add(row);
        }
      }
    }
    loads.forEach((key, load) -> {
      if (key.uuid().equals(pool.uuid()) && !key.equals(own)) {
        rows.add(row(key, pool, key.name(), load));
      }
    });
    rows.removeIf(row -> row.kind() == IoSource.Kind.JOB && row.isIdle());
    return rows.stream().sorted(ORDER);
  }

  /// The sum of a pool's volumes, including those of the pools within it. Without any, a pool is
  /// idle if its disks are measured and nothing is missing, and otherwise unknown.
  private Optional<IoLoad> total(Pool pool) {
    var pools =
        inventory.pools().stream()
            .filter(it -> it.uuid().equals(pool.uuid()) || pool.uuid().equals(it.parent()))
            .map(Pool::uuid)
            .collect(Collectors.toSet());
    var volumes =
        inventory.volumes().stream()
            .filter(volume -> pools.contains(volume.pool()))
            .map(volume -> loads.get(Key.of(IoSource.Kind.VOLUME, volume.uuid())))
            .filter(Objects::nonNull)
            .toList();
    boolean hasDisks =
        loads.keySet().stream()
            .anyMatch(key -> key.kind() == IoSource.Kind.DISK && key.uuid().equals(pool.uuid()));
    return volumes.isEmpty() && hasDisks && isComplete
        ? Optional.of(IoLoad.IDLE)
        : volumes.stream().flatMap(Optional::stream).reduce(IoLoad::plus);
  }

  private static IoStatRow row(Key key, Pool pool, String name, Optional<IoLoad> known) {
    var load = known.orElseGet(() -> new IoLoad(Map.of(), null, null));
    boolean countsRequests = key.kind() != IoSource.Kind.JOB;
    return new IoStatRow(
        key.kind(),
        key.uuid(),
        pool.uuid(),
        name,
        key.detail(),
        load.rates(IoOperation.READ, countsRequests),
        load.rates(IoOperation.WRITE, countsRequests),
        load.rates(IoOperation.FLUSH, countsRequests),
        key.kind() == IoSource.Kind.VOLUME ? load.throttledRatio() : null,
        load.oldestPendingSeconds());
  }
}
