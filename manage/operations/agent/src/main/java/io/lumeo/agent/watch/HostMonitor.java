package io.lumeo.agent.watch;

import io.lumeo.agent.PollResult;
import io.lumeo.forecasts.DiskCounters;
import io.lumeo.forecasts.DiskRates;
import io.lumeo.forecasts.Load;
import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.Poll;
import io.lumeo.forecasts.Sample;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
  private List<UsageSample> usage = List.of();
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
    usage = seen.usage();
    var values = new HashMap<>(UsageValues.of(seen.inventory(), seen.usage()));
    remember(values, seen.inventory(), seen.at());
    var problem = "";
    try {
      values.putAll(rates(seen));
    } catch (StorageFailure e) {
      // The rest of the poll is still valid; the problem goes into the report.
      problem = String.valueOf(e.getMessage());
      loads.clear();
      counters = Map.of();
    }
    publish(seen, problem);
    return new Poll(seen.at(), values);
  }

  /// What can be full suddenly: pools, and the stores of classic snapshots.
  private static Set<String> filling(Inventory inventory) {
    var uuids = new HashSet<String>();
    inventory.pools().forEach(pool -> uuids.add(pool.uuid()));
    inventory.volumes().stream()
        .filter(volume -> volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT)
        .forEach(volume -> uuids.add(volume.uuid()));
    return uuids;
  }

  /// The usage values of these objects.
  static Map<SeriesKey, Double> fills(Map<SeriesKey, Double> values, Inventory inventory) {
    var filling = filling(inventory);
    var fills = new HashMap<SeriesKey, Double>();
    values.forEach((key, value) -> {
      var isUse = key.measure() == Measure.DATA_USED || key.measure() == Measure.METADATA_USED;
      if (isUse && filling.contains(key.uuid())) {
        fills.put(key, value);
      }
    });
    return fills;
  }

  private void remember(Map<SeriesKey, Double> values, Inventory inventory, Instant now) {
    used.keySet().retainAll(values.keySet());
    fills(values, inventory)
        .forEach((key, value) ->
            used.computeIfAbsent(key, any -> new ArrayDeque<>()).add(new Sample(now, value)));
    rememberFileSystems(values, inventory);
    var span = Span.until(now);
    used.values().forEach(samples -> samples.removeIf(sample -> !span.has(sample.at())));
  }

  /// File system usage comes only with the inventory, so it is recorded once, at the inventory's
  /// time.
  private void rememberFileSystems(Map<SeriesKey, Double> values, Inventory inventory) {
    var at = inventory.takenAt();
    values.forEach((key, value) -> {
      if (key.measure() == Measure.FILE_SYSTEM_USED) {
        var samples = used.computeIfAbsent(key, any -> new ArrayDeque<>());
        if (samples.isEmpty() || samples.getLast().at().isBefore(at)) {
          samples.add(new Sample(at, value));
        }
      }
    });
  }

  /// The time window kept. Later samples are dropped: the clock was set back.
  private record Span(Instant from, Instant to) {
    static Span until(Instant now) {
      return new Span(now.minus(REMEMBERED), now);
    }

    boolean has(Instant at) {
      return at.isAfter(from) && !at.isAfter(to);
    }
  }

  private Map<SeriesKey, Double> rates(PollResult.Seen seen) throws StorageFailure {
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
              values.putAll(values(system, uuid, rates));
            });
      }
    });
    counters = Map.copyOf(now);
    countedAt = seen.at();
    loads.keySet().retainAll(now.keySet());
    var span = Span.until(seen.at());
    loads.values().forEach(each -> each.removeIf(load -> !span.has(load.at())));
    return values;
  }

  private static Map<SeriesKey, Double> values(String system, String uuid, DiskRates rates) {
    var values = new HashMap<SeriesKey, Double>();
    values.put(new SeriesKey(system, uuid, Measure.READ_RATE), rates.readBytesPerSecond());
    values.put(new SeriesKey(system, uuid, Measure.WRITE_RATE), rates.writeBytesPerSecond());
    values.put(new SeriesKey(system, uuid, Measure.READ_IOPS), rates.readIops());
    values.put(new SeriesKey(system, uuid, Measure.WRITE_IOPS), rates.writeIops());
    values.put(new SeriesKey(system, uuid, Measure.QUEUE_DEPTH), rates.queueDepth());
    var reading = rates.readLatencySeconds();
    if (reading != null) {
      values.put(new SeriesKey(system, uuid, Measure.READ_LATENCY), reading);
    }
    var writing = rates.writeLatencySeconds();
    if (writing != null) {
      values.put(new SeriesKey(system, uuid, Measure.WRITE_LATENCY), writing);
    }
    return values;
  }

  private void publish(PollResult look, String problem) {
    watched =
        new HostStatus(
            look,
            inventory,
            usage,
            used.entrySet().stream()
                .collect(
                    Collectors.toUnmodifiableMap(
                        Map.Entry::getKey, entry -> List.copyOf(entry.getValue()))),
            loads.entrySet().stream()
                .collect(
                    Collectors.toUnmodifiableMap(
                        Map.Entry::getKey, entry -> List.copyOf(entry.getValue()))),
            problem);
  }
}
