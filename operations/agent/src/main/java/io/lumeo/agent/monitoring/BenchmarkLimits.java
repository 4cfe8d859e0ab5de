package io.lumeo.agent.monitoring;

import io.lumeo.alerts.MetricUnit;
import io.lumeo.forecasts.Forecaster;
import io.lumeo.forecasts.MedianInterval;
import io.lumeo.forecasts.SampleAggregate;
import io.lumeo.forecasts.SampleResolution;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesSample;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.forecasts.TuningResultStore;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The results of `lumeo tune` on one machine, applied to its volumes: the random IOPS limit of
/// each layout, and the write penalty of classic snapshots.
///
/// @param results the machine's newest result of each benchmark
record BenchmarkLimits(List<TuningResult> results) {
  private static final List<String> BENCHMARKS = List.of("chunk-size", "snapshot-cost", "layout");

  /// More classic snapshots were not measured, and cost more.
  private static final int MAX_SNAPSHOTS = 2;

  /// @param reads reads per second with no concurrent writes
  /// @param writes writes per second with no concurrent reads
  private record Limit(String layout, double reads, double writes) {}

  /// The newest benchmark results of all machines, if any.
  static List<TuningResult> all(StateDatabase database) {
    if (!database.hasComponent("tuning")) {
      return List.of();
    }
    var results = TuningResultStore.openReadOnly(database);
    return BENCHMARKS.stream()
        .flatMap(benchmark ->
            results.machines(benchmark).stream()
                .flatMap(machine -> results.baseline(benchmark, machine).stream()))
        .toList();
  }

  /// Returns the limits measured on a host's machine.
  static BenchmarkLimits of(List<TuningResult> all, HostStatus host) {
    var machine = host.lastPoll().host().commands().host();
    return new BenchmarkLimits(all.stream().filter(one -> one.machine().equals(machine)).toList());
  }

  /// A sentence for each volume with classic snapshots, on what they cost it.
  List<String> snapshotCosts(Inventory inventory) {
    var notes = new ArrayList<String>();
    for (var volume : inventory.volumes()) {
      var classic =
          inventory.snapshotsOf(volume.uuid()).stream()
              .filter(snapshot -> snapshot.kind() == Volume.Kind.CLASSIC_SNAPSHOT)
              .count();
      if (classic > 0) {
        writesAfter(0)
            .flatMap(without ->
                writesAfter(Math.min(classic, MAX_SNAPSHOTS)).map(with -> cost(with, without)))
            .ifPresent(cost ->
                notes.add(
                    "%s has %d classic %s: %s."
                        .formatted(
                            inventory.nameOf(volume),
                            classic,
                            classic == 1 ? "snapshot" : "snapshots",
                            cost)));
      }
    }
    return notes;
  }

  private static String cost(TuningResult with, TuningResult without) {
    return with.iopsInterval()
            .flatMap(range -> without.iopsInterval().map(range::dividedBy))
            .filter(ratio -> ratio.high() < 1)
            .isPresent()
        ? "random first writes run at %s of the rate without snapshots, as measured on this machine; delete unneeded snapshots"
            .formatted(MetricUnit.RATIO.format(with.iops() / without.iops()))
        : "the last benchmark supports no conclusion about the write cost; repeat it on an idle machine, with at least %d rounds"
            .formatted(MedianInterval.MIN_ROUNDS);
  }

  private Optional<TuningResult> writesAfter(long snapshots) {
    return find(
        "snapshot-cost",
        Map.of(
            "snapshot",
            "classic",
            "snapshots",
            Long.toString(snapshots),
            "workload",
            "write-after-snapshot"));
  }

  /// The past and forecast load of the machine's volumes, without idle ones and unmeasured layouts.
  List<IoUtilization> demands(Inventory inventory, TimeSeriesStore samples, Instant now) {
    var demands = new ArrayList<IoUtilization>();
    for (var volume : inventory.volumes()) {
      limit(volume)
          .flatMap(limit -> demand(inventory.system(), volume, limit, samples, now))
          .ifPresent(demands::add);
    }
    return demands;
  }

  private Optional<Limit> limit(Volume volume) {
    var layout =
        switch (volume.kind()) {
          case THIN, THIN_SNAPSHOT -> "thin";
          case THICK -> thick(volume);
          case CLASSIC_SNAPSHOT, OTHER -> "";
        };
    return find("layout", Map.of("layout", layout, "workload", "read-random"))
        .flatMap(reads ->
            find("layout", Map.of("layout", layout, "workload", "overwrite-random"))
                .map(writes -> new Limit(layout, reads.iops(), writes.iops())));
  }

  private static String thick(Volume volume) {
    if (volume.layout().copies() > 1) {
      return "mirrored";
    }
    return volume.layout().stripes() > 1 ? "striped" : "linear";
  }

  private Optional<TuningResult> find(String benchmark, Map<String, String> parameters) {
    return results.stream()
        .filter(result -> result.kind().equals(benchmark) && result.iops() > 0)
        .filter(result -> result.parameters().entrySet().containsAll(parameters.entrySet()))
        .findFirst();
  }

  private static Optional<IoUtilization> demand(
      String system, Volume volume, Limit limit, TimeSeriesStore samples, Instant now) {
    // Reads and writes share the device: half its read limit leaves half its write limit.
    var shares = new TreeMap<Instant, Double>();
    for (var quarter : quarters(samples, system, volume, SeriesMetric.READ_IOPS, now)) {
      shares.merge(quarter.start(), quarter.minimum() / limit.reads(), Double::sum);
    }
    for (var quarter : quarters(samples, system, volume, SeriesMetric.WRITE_IOPS, now)) {
      shares.merge(quarter.start(), quarter.minimum() / limit.writes(), Double::sum);
    }
    var busiest = busiestOfDays(shares, now);
    if (busiest.stream().noneMatch(day -> day.value() > 0)) {
      return Optional.empty();
    }
    return Optional.of(
        new IoUtilization(
            volume.uuid(),
            limit.layout(),
            busiest.getLast().value(),
            Forecaster.forecast(busiest, List.of(), now)));
  }

  private static List<SampleAggregate> quarters(
      TimeSeriesStore samples, String system, Volume volume, SeriesMetric measure, Instant now) {
    var from = now.minus(SampleResolution.QUARTER_HOUR.retention());
    var key = new SeriesKey(system, volume.uuid(), measure);
    return samples.history(key, from, now, SampleResolution.QUARTER_HOUR);
  }

  /// Days that end at this time of day, so that the last is as long as the others.
  private static List<TimeSeriesSample> busiestOfDays(Map<Instant, Double> shares, Instant now) {
    var busiest = new TreeMap<Instant, Double>();
    shares.forEach((at, share) -> {
      var daysAgo = Duration.ofDays(Duration.between(at, now).toDays());
      busiest.merge(now.minus(daysAgo), share, Math::max);
    });
    return busiest.entrySet().stream()
        .map(day -> new TimeSeriesSample(day.getKey(), day.getValue()))
        .toList();
  }
}
