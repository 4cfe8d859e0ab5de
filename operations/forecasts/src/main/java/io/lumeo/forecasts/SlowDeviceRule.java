package io.lumeo.forecasts;

import io.lumeo.forecasts.trend.RobustStatistics;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/// A rule that detects a slow device. Pure.
public sealed interface SlowDeviceRule {

  /// The result of evaluating a rule.
  ///
  /// @param reason the violation, with figures; empty if there is none or data is insufficient
  record Verdict(boolean violated, String reason) {
    static final Verdict PASSED = new Verdict(false, "");
  }

  /// Evaluates the newest samples.
  ///
  /// @param loads oldest first
  /// @param baseline the current baseline of [DiskRates#iops], or null if unknown
  Verdict evaluate(
      List<DiskLoadSample> loads, WeeklyBaseline.@Nullable Expectation baseline, Instant now);

  /// IOPS fell by a share of the baseline while the device was always busy; lower demand is no
  /// fault.
  ///
  /// @param share 0 to 1: 0.5 is a fall to the half
  /// @param window whose median is compared
  record IopsDrop(double share, Duration window) implements SlowDeviceRule {
    private static final int MIN_SAMPLES = 3;
    private static final double MIN_QUEUE_DEPTH = 1;
    private static final double NOISE_DEVIATIONS = 3;

    /// The default rule: a fall by half over ten minutes.
    public static IopsDrop defaults() {
      return new IopsDrop(0.5, Duration.ofMinutes(10));
    }

    @Override
    public Verdict evaluate(
        List<DiskLoadSample> loads, WeeklyBaseline.@Nullable Expectation baseline, Instant now) {
      var missing = dropRatio(loads, baseline, now);
      if (baseline == null || missing <= share) {
        return Verdict.PASSED;
      }
      return new Verdict(
          true,
          String.format(
              Locale.ROOT,
              "%.0f IOPS over %d minutes at queue depth %.1f; the baseline for this hour is %.0f",
              median(recent(loads, now), DiskRates::iops),
              window.toMinutes(),
              median(recent(loads, now), DiskRates::queueDepth),
              baseline.median()));
    }

    /// The share of baseline IOPS missing despite demand, 0 to 1; 0 when idle, within the usual
    /// noise, or with too little data.
    public double dropRatio(
        List<DiskLoadSample> loads, WeeklyBaseline.@Nullable Expectation baseline, Instant now) {
      var recent = recent(loads, now);
      if (baseline == null || baseline.median() <= 0 || recent.size() < MIN_SAMPLES) {
        return 0;
      }
      var iops = median(recent, DiskRates::iops);
      var isNoise = iops >= baseline.median() - NOISE_DEVIATIONS * baseline.deviation();
      var isBusy = median(recent, DiskRates::queueDepth) >= MIN_QUEUE_DEPTH;
      return isNoise || !isBusy ? 0 : 1 - iops / baseline.median();
    }

    private List<DiskLoadSample> recent(List<DiskLoadSample> loads, Instant now) {
      return loads.stream().filter(load -> load.at().isAfter(now.minus(window))).toList();
    }

    private static double median(List<DiskLoadSample> loads, ToDoubleFunction<DiskRates> figure) {
      return RobustStatistics.median(
          loads.stream().mapToDouble(load -> figure.applyAsDouble(load.rates())).toArray());
    }
  }

  /// Latency stayed above a limit.
  ///
  /// @param limitSeconds for the mean of reads and writes
  /// @param duration how long it must have been so
  record HighLatency(double limitSeconds, Duration duration) implements SlowDeviceRule {

    /// The default rule: 100 ms for five minutes.
    public static HighLatency defaults() {
      return new HighLatency(0.1, Duration.ofMinutes(5));
    }

    @Override
    public Verdict evaluate(
        List<DiskLoadSample> loads, WeeklyBaseline.@Nullable Expectation baseline, Instant now) {
      var since = now.minus(duration);
      var minLatency = Double.POSITIVE_INFINITY;
      for (var load : loads.reversed()) {
        var latency = load.rates().latencySeconds();
        if (latency == null || latency <= limitSeconds) {
          return Verdict.PASSED;
        }
        minLatency = Math.min(minLatency, latency);
        if (!load.at().isAfter(since)) {
          return new Verdict(
              true,
              String.format(
                  Locale.ROOT,
                  "latency was at least %.0f ms for %d minutes; the limit is %.0f ms",
                  minLatency * 1000,
                  duration.toMinutes(),
                  limitSeconds * 1000));
        }
      }
      return Verdict.PASSED;
    }
  }
}
