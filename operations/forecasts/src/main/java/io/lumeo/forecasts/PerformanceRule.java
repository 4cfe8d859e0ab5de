package io.lumeo.forecasts;

import io.lumeo.forecasts.trend.Statistics;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/// A rule that detects a slow device. Pure.
public sealed interface PerformanceRule {

  /// The result of evaluating a rule.
  ///
  /// @param reason the violation, with figures; empty if there is none or data is insufficient
  record Verdict(boolean broken, String reason) {
    static final Verdict KEPT = new Verdict(false, "");
  }

  /// Evaluates the newest samples.
  ///
  /// @param loads oldest first
  /// @param usual the current baseline of [DiskRates#iops], or null if unknown
  Verdict judge(List<Load> loads, Baseline.@Nullable Usual usual, Instant now);

  /// IOPS fell by a share of the baseline while the device was always busy; lower demand is no
  /// fault.
  ///
  /// @param share 0 to 1: 0.5 is a fall to the half
  /// @param window whose median is compared
  record IopsFall(double share, Duration window) implements PerformanceRule {
    private static final int FEWEST_LOADS = 3;
    private static final double DEMAND = 1;
    private static final double BEYOND_NOISE = 3;

    /// A fall by half over ten minutes.
    public static IopsFall standard() {
      return new IopsFall(0.5, Duration.ofMinutes(10));
    }

    @Override
    public Verdict judge(List<Load> loads, Baseline.@Nullable Usual usual, Instant now) {
      var missing = missingShare(loads, usual, now);
      if (usual == null || missing <= share) {
        return Verdict.KEPT;
      }
      return new Verdict(
          true,
          String.format(
              Locale.ROOT,
              "%.0f IOPS over %d minutes at queue depth %.1f; the baseline for this hour is %.0f",
              median(recent(loads, now), DiskRates::iops),
              window.toMinutes(),
              median(recent(loads, now), DiskRates::queueDepth),
              usual.median()));
    }

    /// The share of baseline IOPS missing despite demand, 0 to 1; 0 when idle, within the usual
    /// noise, or with too little data.
    public double missingShare(List<Load> loads, Baseline.@Nullable Usual usual, Instant now) {
      var recent = recent(loads, now);
      if (usual == null || usual.median() <= 0 || recent.size() < FEWEST_LOADS) {
        return 0;
      }
      var iops = median(recent, DiskRates::iops);
      var isNoise = iops >= usual.median() - BEYOND_NOISE * usual.deviation();
      var isAsked = median(recent, DiskRates::queueDepth) >= DEMAND;
      return isNoise || !isAsked ? 0 : 1 - iops / usual.median();
    }

    private List<Load> recent(List<Load> loads, Instant now) {
      return loads.stream().filter(load -> load.at().isAfter(now.minus(window))).toList();
    }

    private static double median(List<Load> loads, ToDoubleFunction<DiskRates> figure) {
      return Statistics.median(
          loads.stream().mapToDouble(load -> figure.applyAsDouble(load.rates())).toArray());
    }
  }

  /// Latency stayed above a limit.
  ///
  /// @param limitSeconds for the mean of reads and writes
  /// @param lasting how long it must have been so
  record LatencyOver(double limitSeconds, Duration lasting) implements PerformanceRule {

    /// 100 ms for five minutes.
    public static LatencyOver standard() {
      return new LatencyOver(0.1, Duration.ofMinutes(5));
    }

    @Override
    public Verdict judge(List<Load> loads, Baseline.@Nullable Usual usual, Instant now) {
      var since = now.minus(lasting);
      var least = Double.POSITIVE_INFINITY;
      for (var load : loads.reversed()) {
        var latency = load.rates().latencySeconds();
        if (latency == null || latency <= limitSeconds) {
          return Verdict.KEPT;
        }
        least = Math.min(least, latency);
        if (!load.at().isAfter(since)) {
          return new Verdict(
              true,
              String.format(
                  Locale.ROOT,
                  "latency was at least %.0f ms for %d minutes; the limit is %.0f ms",
                  least * 1000,
                  lasting.toMinutes(),
                  limitSeconds * 1000));
        }
      }
      return Verdict.KEPT;
    }
  }
}
