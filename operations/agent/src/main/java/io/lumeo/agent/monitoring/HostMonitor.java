package io.lumeo.agent.monitoring;

import io.lumeo.agent.PollResult;
import io.lumeo.agent.forecast.CapacityUsage;
import io.lumeo.block.StorageException;
import io.lumeo.forecasts.CapacityKind;
import io.lumeo.forecasts.DiskLoadSample;
import io.lumeo.forecasts.DiskRates;
import io.lumeo.forecasts.MetricsPoll;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesSample;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.iostat.IoSource;
import io.lumeo.storage.iostat.IoStatCalculator;
import io.lumeo.storage.iostat.IoStatReport;
import io.lumeo.storage.iostat.IoStatRow;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Turns one host's polls into usage samples and I/O rates. Keeps the last minutes in memory for
/// burst and performance rules.
///
/// Thread-safe, but only one thread may poll at a time.
final class HostMonitor {
  /// Slightly longer than the window of the burst and performance rules.
  static final Duration WINDOW = Duration.ofMinutes(12);

  /// A file system's fill rate comes from three samples, which must span more than a short copy.
  private static final Duration FILE_SYSTEM_SPACING = Duration.ofMinutes(1);

  /// Counters that a system refreshes only periodically are expensive to read, and uneven over
  /// short intervals.
  private static final Duration PERIODIC_COUNTER_SPACING = Duration.ofSeconds(30);

  private final IoSampler sampler;
  private final Map<SeriesKey, Deque<TimeSeriesSample>> used = new HashMap<>();
  private final Map<String, Deque<DiskLoadSample>> loads = new HashMap<>();
  private @Nullable IoSample counters;
  private volatile @Nullable IoStatReport ioStats;
  private String ioProblem = "";
  private Instant countedAt = Instant.EPOCH;
  private List<CapacityUsage> capacities = List.of();
  private @Nullable Inventory inventory;
  private volatile @Nullable HostStatus status;

  HostMonitor(DiskCounterSource disks) {
    this.sampler = new IoSampler(disks);
  }

  /// The current status; null before the first poll.
  @Nullable HostStatus status() {
    return status;
  }

  /// The I/O between the last two polls; null unless both succeeded.
  @Nullable IoStatReport ioStats() {
    return ioStats;
  }

  /// Takes a poll result and returns its measurements.
  synchronized MetricsPoll onPoll(PollResult result) {
    return switch (result) {
      case PollResult.Success seen -> onPoll(seen);
      case PollResult.Failure missed -> {
        inventory = missed.last() == null ? inventory : missed.last();
        ioStats = null;
        publish(missed, "");
        yield new MetricsPoll(missed.at(), Map.of());
      }
    };
  }

  private MetricsPoll onPoll(PollResult.Success seen) {
    inventory = seen.inventory();
    var current = seen.inventory().withUsage(seen.usage());
    capacities = CapacityUsage.of(current);
    var values = usageValues(current);
    remember(values, current.takenAt(), seen.at());
    var io = seen.isRefresh() ? Optional.<MetricsPoll>empty() : sampleIo(seen);
    io.ifPresent(rates -> values.putAll(rates.values()));
    publish(seen, ioProblem);
    return new MetricsPoll(seen.at(), values, io.map(MetricsPoll::weights).orElse(Map.of()));
  }

  /// May wait for every node of a cluster.
  private Optional<MetricsPoll> sampleIo(PollResult.Success seen) {
    ioProblem = "";
    try {
      return rates(seen);
    } catch (StorageException e) {
      // The rest of the poll is still valid; the problem goes into the report.
      ioProblem = String.valueOf(e.getMessage());
      loads.clear();
      counters = null;
      ioStats = null;
      return Optional.empty();
    }
  }

  /// The usage of all pools and volumes, as values of series.
  private static Map<SeriesKey, Double> usageValues(Inventory inventory) {
    var values = new HashMap<SeriesKey, Double>();
    for (var pool : inventory.pools()) {
      var series = new Series(values, inventory.system(), pool.uuid());
      series.put(SeriesMetric.DATA_USED, SeriesMetric.DATA_SIZE, pool.data());
      series.put(SeriesMetric.METADATA_USED, SeriesMetric.METADATA_SIZE, pool.metadata());
    }
    for (var volume : inventory.volumes()) {
      if (volume.kind() == Volume.Kind.THIN_SNAPSHOT && volume.readOnly()) {
        continue; // its usage never changes
      }
      var series = new Series(values, inventory.system(), volume.uuid());
      var state = volume.health().state();
      // An invalid snapshot no longer fills, and its usage is meaningless.
      if (state != HealthStatus.State.INVALID && state != HealthStatus.State.FAILED) {
        series.put(SeriesMetric.DATA_USED, SeriesMetric.DATA_SIZE, volume.data());
      }
      if (volume.fileSystem() != null) {
        series.put(
            SeriesMetric.FILE_SYSTEM_USED,
            SeriesMetric.FILE_SYSTEM_SIZE,
            volume.fileSystem().usage());
      }
    }
    return values;
  }

  /// Collects the values of one pool or volume; unknown ones are left out.
  private record Series(Map<SeriesKey, Double> values, String system, String uuid) {
    void put(SeriesMetric measure, @Nullable Double value) {
      if (value != null) {
        values.put(new SeriesKey(system, uuid, measure), value);
      }
    }

    void put(SeriesMetric used, SeriesMetric size, @Nullable SpaceUsage usage) {
      if (usage != null && usage.sizeBytes() > 0) {
        put(used, (double) usage.usedBytes());
        put(size, (double) usage.sizeBytes());
      }
    }
  }

  /// File system usage comes only with the inventory, so it is recorded once, at the inventory's
  /// time.
  private void remember(Map<SeriesKey, Double> values, Instant inventoryAt, Instant now) {
    used.keySet().retainAll(values.keySet());
    for (var capacity : capacities) {
      var value = values.get(capacity.series());
      if (value != null) {
        var samples = used.computeIfAbsent(capacity.series(), _ -> new ArrayDeque<>());
        if (capacity.resource() != CapacityKind.FILE_SYSTEM) {
          samples.add(new TimeSeriesSample(now, value));
        } else if (samples.isEmpty()
            || !samples.getLast().at().plus(FILE_SYSTEM_SPACING).isAfter(inventoryAt)) {
          samples.add(new TimeSeriesSample(inventoryAt, value));
        }
      }
    }
    used.values().forEach(samples -> samples.removeIf(sample -> isForgotten(sample.at(), now)));
  }

  /// Samples in the future are dropped too: the clock was set back.
  private static boolean isForgotten(Instant at, Instant now) {
    return !at.isAfter(now.minus(WINDOW)) || at.isAfter(now);
  }

  private Optional<MetricsPoll> rates(PollResult.Success seen) throws StorageException {
    var earlier = counters;
    var elapsed = Duration.between(countedAt, seen.at());
    if (earlier != null
        && earlier.refreshSeconds() > 0
        && elapsed.abs().compareTo(PERIODIC_COUNTER_SPACING) < 0) {
      return Optional.empty();
    }
    var later = sampler.read(seen.host(), seen.inventory());
    counters = later;
    countedAt = seen.at();
    if (earlier == null) {
      return Optional.empty();
    }
    var report = IoStatCalculator.between(earlier, later, elapsed, seen.inventory(), seen.at());
    ioStats = report;
    rememberLoads(report);
    return Optional.of(IoSeries.of(report, seen.inventory()));
  }

  private void rememberLoads(IoStatReport report) {
    var volumes = report.rows().stream().filter(row -> row.kind() == IoSource.Kind.VOLUME).toList();
    for (var row : volumes) {
      DiskRates.of(row)
          .ifPresent(rates ->
              loads
                  .computeIfAbsent(row.uuid(), _ -> new ArrayDeque<>())
                  .add(new DiskLoadSample(report.endedAt(), rates)));
    }
    loads.keySet().retainAll(volumes.stream().map(IoStatRow::uuid).collect(Collectors.toSet()));
    loads.values().forEach(each -> each.removeIf(load -> isForgotten(load.at(), report.endedAt())));
  }

  private void publish(PollResult result, String problem) {
    var recent = copy(used);
    var burns = HostStatus.burns(capacities, recent, result.at());
    status = new HostStatus(result, inventory, recent, burns, copy(loads), problem);
  }

  private static <K, V> Map<K, List<V>> copy(Map<K, Deque<V>> series) {
    return series.entrySet().stream()
        .collect(
            Collectors.toUnmodifiableMap(Map.Entry::getKey, one -> List.copyOf(one.getValue())));
  }
}
