package io.lumeo.agent.watch;

import io.lumeo.agent.PollResult;
import io.lumeo.agent.forecast.Capacity;
import io.lumeo.forecasts.DiskCounters;
import io.lumeo.forecasts.DiskRates;
import io.lumeo.forecasts.Full;
import io.lumeo.forecasts.Load;
import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.Poll;
import io.lumeo.forecasts.Sample;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.health.HealthStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Turns one host's polls into usage samples and I/O rates. Keeps the last minutes in memory for
/// burst and performance rules.
///
/// Safe for use by several threads, of which one at a time polls.
final class HostMonitor {
  /// As far back as rules on bursts and performance look, and a little.
  static final Duration REMEMBERED = Duration.ofMinutes(12);

  private final DiskCounterSource disks;
  private final Map<SeriesKey, Deque<Sample>> used = new HashMap<>();
  private final Map<String, Deque<Load>> loads = new HashMap<>();
  private Map<String, DiskCounters> counters = Map.of();
  private Instant countedAt = Instant.EPOCH;
  private List<Capacity> capacities = List.of();
  private @Nullable Inventory inventory;
  private volatile @Nullable HostStatus watched;

  HostMonitor(DiskCounterSource disks) {
    this.disks = disks;
  }

  /// The current status; null before the first poll.
  @Nullable HostStatus watched() {
    return watched;
  }

  /// Takes a poll result and returns its measurements.
  synchronized Poll note(PollResult look) {
    return switch (look) {
      case PollResult.Seen seen -> note(seen);
      case PollResult.Missed missed -> {
        inventory = missed.last() == null ? inventory : missed.last();
        publish(missed, "");
        yield new Poll(missed.at(), Map.of());
      }
    };
  }

  private Poll note(PollResult.Seen seen) {
    inventory = seen.inventory();
    var current = seen.inventory().withUsage(seen.usage());
    capacities = Capacity.of(current);
    var values = usageValues(current);
    remember(values, current.takenAt(), seen.at());
    var problem = "";
    try {
      values.putAll(rates(seen));
    } catch (StorageSystemException e) {
      // The rest of the poll is still valid; the problem goes into the report.
      problem = String.valueOf(e.getMessage());
      loads.clear();
      counters = Map.of();
    }
    publish(seen, problem);
    return new Poll(seen.at(), values);
  }

  /// The usage of all pools and volumes, as values of series.
  private static Map<SeriesKey, Double> usageValues(Inventory inventory) {
    var values = new HashMap<SeriesKey, Double>();
    for (var pool : inventory.pools()) {
      var series = new Series(values, inventory.system(), pool.uuid());
      series.put(Measure.DATA_USED, Measure.DATA_SIZE, pool.data());
      series.put(Measure.METADATA_USED, Measure.METADATA_SIZE, pool.metadata());
    }
    for (var volume : inventory.volumes()) {
      var series = new Series(values, inventory.system(), volume.uuid());
      var state = volume.health().state();
      // An invalid snapshot no longer fills, and its usage is meaningless.
      if (state != HealthStatus.State.INVALID && state != HealthStatus.State.FAILED) {
        series.put(Measure.DATA_USED, Measure.DATA_SIZE, volume.data());
      }
      if (volume.fileSystem() != null) {
        series.put(Measure.FILE_SYSTEM_USED, Measure.FILE_SYSTEM_SIZE, volume.fileSystem().usage());
      }
    }
    return values;
  }

  /// Collects the values of one pool or volume; unknown ones are left out.
  private record Series(Map<SeriesKey, Double> values, String system, String uuid) {
    void put(Measure measure, @Nullable Double value) {
      if (value != null) {
        values.put(new SeriesKey(system, uuid, measure), value);
      }
    }

    void put(Measure used, Measure size, @Nullable SpaceUsage usage) {
      if (usage != null && usage.sizeBytes() > 0) {
        put(used, (double) usage.usedBytes());
        put(size, (double) usage.sizeBytes());
      }
    }

    void put(DiskRates rates) {
      put(Measure.READ_RATE, rates.readBytesPerSecond());
      put(Measure.WRITE_RATE, rates.writeBytesPerSecond());
      put(Measure.READ_IOPS, rates.readIops());
      put(Measure.WRITE_IOPS, rates.writeIops());
      put(Measure.QUEUE_DEPTH, rates.queueDepth());
      put(Measure.READ_LATENCY, rates.readLatencySeconds());
      put(Measure.WRITE_LATENCY, rates.writeLatencySeconds());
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
        if (capacity.what() != Full.FILE_SYSTEM) {
          samples.add(new Sample(now, value));
        } else if (samples.isEmpty() || samples.getLast().at().isBefore(inventoryAt)) {
          samples.add(new Sample(inventoryAt, value));
        }
      }
    }
    used.values().forEach(samples -> samples.removeIf(sample -> isForgotten(sample.at(), now)));
  }

  /// What is later than now is dropped too: the clock was set back.
  private static boolean isForgotten(Instant at, Instant now) {
    return !at.isAfter(now.minus(REMEMBERED)) || at.isAfter(now);
  }

  private Map<SeriesKey, Double> rates(PollResult.Seen seen) throws StorageSystemException {
    var now = disks.read(seen.host(), seen.inventory().takenAt());
    var elapsed = Duration.between(countedAt, seen.at());
    var system = seen.inventory().system();
    var values = new HashMap<SeriesKey, Double>();
    now.forEach((uuid, later) -> {
      var earlier = counters.get(uuid);
      if (earlier != null) {
        DiskRates.between(earlier, later, elapsed)
            .ifPresent(rates -> {
              loads
                  .computeIfAbsent(uuid, any -> new ArrayDeque<>())
                  .add(new Load(seen.at(), rates));
              new Series(values, system, uuid).put(rates);
            });
      }
    });
    counters = Map.copyOf(now);
    countedAt = seen.at();
    loads.keySet().retainAll(now.keySet());

    loads.values().forEach(each -> each.removeIf(load -> isForgotten(load.at(), seen.at())));
    return values;
  }

  private void publish(PollResult look, String problem) {
    var recent = copy(used);
    var burns = HostStatus.burns(capacities, recent, look.at());
    watched = new HostStatus(look, inventory, recent, burns, copy(loads), problem);
  }

  private static <K, V> Map<K, List<V>> copy(Map<K, Deque<V>> series) {
    return series.entrySet().stream()
        .collect(
            Collectors.toUnmodifiableMap(Map.Entry::getKey, one -> List.copyOf(one.getValue())));
  }
}
