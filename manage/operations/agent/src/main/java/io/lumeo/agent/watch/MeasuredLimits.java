package io.lumeo.agent.watch;

import io.lumeo.forecasts.Bucket;
import io.lumeo.forecasts.Forecaster;
import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.Resolution;
import io.lumeo.forecasts.Sample;
import io.lumeo.forecasts.Samples;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The random IOPS limit of each volume layout on one machine, as measured by `lumeo tune layout`.
///
/// @param results the newest of each, of that study and machine
record MeasuredLimits(List<TuningResult> results) {
  private static final String STUDY = "layout";

  /// @param reads a second, when nothing is written
  /// @param writes a second, when nothing is read
  private record Limit(String layout, double reads, double writes) {}

  /// @param all results of whatever study and machine
  /// @param machine the name that its commands give it
  static MeasuredLimits of(List<TuningResult> all, String machine) {
    return new MeasuredLimits(
        all.stream()
            .filter(result -> result.kind().equals(STUDY) && result.machine().equals(machine))
            .toList());
  }

  /// The past and forecast load of the machine's volumes, without idle ones and unmeasured layouts.
  List<Demand> demands(Inventory inventory, Samples samples, Instant now) {
    var demands = new ArrayList<Demand>();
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
    var limit =
        new Limit(
            layout,
            iops(layout, "read-random", "read_iops"),
            iops(layout, "overwrite-random", "write_iops"));
    return limit.reads() > 0 && limit.writes() > 0 ? Optional.of(limit) : Optional.empty();
  }

  private static String thick(Volume volume) {
    if (volume.layout().copies() > 1) {
      return "mirrored";
    }
    return volume.layout().stripes() > 1 ? "striped" : "linear";
  }

  private double iops(String layout, String workload, String figure) {
    return results.stream()
        .filter(result -> layout.equals(result.parameters().get("layout")))
        .filter(result -> workload.equals(result.parameters().get("workload")))
        .mapToDouble(result -> result.figures().getOrDefault(figure, 0.0))
        .findFirst()
        .orElse(0);
  }

  private static Optional<Demand> demand(
      String system, Volume volume, Limit limit, Samples samples, Instant now) {
    // Reads and writes share the device: half its read limit leaves half its write limit.
    var shares = new TreeMap<Instant, Double>();
    for (var quarter : quarters(samples, system, volume, Measure.READ_IOPS, now)) {
      shares.merge(quarter.start(), quarter.minimum() / limit.reads(), Double::sum);
    }
    for (var quarter : quarters(samples, system, volume, Measure.WRITE_IOPS, now)) {
      shares.merge(quarter.start(), quarter.minimum() / limit.writes(), Double::sum);
    }
    var busiest = busiestOfDays(shares, now);
    if (busiest.stream().noneMatch(day -> day.value() > 0)) {
      return Optional.empty();
    }
    return Optional.of(
        new Demand(
            volume.uuid(),
            limit.layout(),
            busiest.getLast().value(),
            Forecaster.look(busiest, List.of(), now)));
  }

  private static List<Bucket> quarters(
      Samples samples, String system, Volume volume, Measure measure, Instant now) {
    var from = now.minus(Resolution.QUARTER_HOUR.kept());
    var key = new SeriesKey(system, volume.uuid(), measure);
    return samples.history(key, from, now, Resolution.QUARTER_HOUR);
  }

  /// Days that end at this time of day, so that the last is as long as the others.
  private static List<Sample> busiestOfDays(Map<Instant, Double> shares, Instant now) {
    var busiest = new TreeMap<Instant, Double>();
    shares.forEach((at, share) -> {
      var daysAgo = Duration.ofDays(Duration.between(at, now).toDays());
      busiest.merge(now.minus(daysAgo), share, Math::max);
    });
    return busiest.entrySet().stream()
        .map(day -> new Sample(day.getKey(), day.getValue()))
        .toList();
  }
}
