package io.lumeo.agent.monitoring;

import io.lumeo.agent.PeriodicJob;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesSample;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.forecasts.WeeklyBaseline;
import io.lumeo.forecasts.WeeklyBaseline.Expectation;
import io.lumeo.storage.Volume;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Computes each volume's IOPS baseline per hour of the week, once a day. Thread-safe, but only one
/// thread may run the job at a time.
final class IopsBaselineJob implements PeriodicJob {
  private static final Duration INTERVAL = Duration.ofDays(1);
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(10);

  /// As far back as quarter-hour samples are read at once.
  private static final Duration HISTORY = Duration.ofDays(20);

  /// The least history needed for a baseline.
  private static final Duration MIN_HISTORY = Duration.ofDays(1);

  private static final int BATCH_SIZE = 50;

  private final HostMonitorRegistry monitors;
  private final TimeSeriesStore samples;
  private final ZoneId zone;
  private final Map<String, Map<String, WeeklyBaseline>> learnt = new ConcurrentHashMap<>();
  private final Map<String, Instant> learntAt = new ConcurrentHashMap<>();

  /// @param zone the time zone of working hours
  IopsBaselineJob(HostMonitorRegistry monitors, TimeSeriesStore samples, ZoneId zone) {
    this.monitors = monitors;
    this.samples = samples;
    this.zone = zone;
  }

  @Override
  public String name() {
    return "baselines";
  }

  @Override
  public Instant perform(Instant now) {
    if (!samples.hasSamplesBefore(now.minus(MIN_HISTORY))) {
      return now.plus(CHECK_INTERVAL);
    }
    for (var host : monitors.status()) {
      var inventory = host.inventory();
      if (inventory != null && IntervalJob.isDue(learntAt.get(host.host()), INTERVAL, now)) {
        var volumes = inventory.volumes().stream().map(Volume::uuid).toList();
        learnt.put(host.host(), learn(inventory.system(), volumes, now));
        learntAt.put(host.host(), now);
      }
    }
    var names = monitors.status().stream().map(HostStatus::host).toList();
    learnt.keySet().retainAll(names);
    learntAt.keySet().retainAll(names);
    return now.plus(CHECK_INTERVAL);
  }

  private Map<String, WeeklyBaseline> learn(String system, List<String> volumes, Instant now) {
    var baselines = new HashMap<String, WeeklyBaseline>();
    for (var first = 0; first < volumes.size(); first += BATCH_SIZE) {
      var some = volumes.subList(first, Math.min(volumes.size(), first + BATCH_SIZE));
      var keys = new ArrayList<SeriesKey>();
      for (var uuid : some) {
        keys.add(new SeriesKey(system, uuid, SeriesMetric.READ_IOPS));
        keys.add(new SeriesKey(system, uuid, SeriesMetric.WRITE_IOPS));
      }
      var histories = samples.histories(keys, now.minus(HISTORY), now);
      for (var uuid : some) {
        var iops =
            total(
                histories.getOrDefault(
                    new SeriesKey(system, uuid, SeriesMetric.READ_IOPS), List.of()),
                histories.getOrDefault(
                    new SeriesKey(system, uuid, SeriesMetric.WRITE_IOPS), List.of()));
        if (!iops.isEmpty()) {
          baselines.put(uuid, WeeklyBaseline.learn(iops, zone));
        }
      }
    }
    return baselines;
  }

  /// Both are measured at the same moments.
  private static List<TimeSeriesSample> total(
      List<TimeSeriesSample> reads, List<TimeSeriesSample> writes) {
    var totals = new TreeMap<Instant, Double>();
    reads.forEach(sample -> totals.merge(sample.at(), sample.value(), Double::sum));
    writes.forEach(sample -> totals.merge(sample.at(), sample.value(), Double::sum));
    return totals.entrySet().stream()
        .map(entry -> new TimeSeriesSample(entry.getKey(), entry.getValue()))
        .toList();
  }

  /// A volume's baseline at a moment; null with too little data.
  @Nullable Expectation usual(String host, String uuid, Instant at) {
    var baseline = learnt.getOrDefault(host, Map.of()).get(uuid);
    return baseline == null ? null : baseline.at(at);
  }
}
