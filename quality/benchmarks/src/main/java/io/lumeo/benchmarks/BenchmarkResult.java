package io.lumeo.benchmarks;

import java.util.List;
import java.util.function.DoubleFunction;

/// One row of the report.
///
/// @param what the measurement's name
/// @param measured the raw medians, as text
/// @param value the ratio or quantity that the target applies to; NaN if the peer has none
/// @param unit printed after it: `×`, ` ms`, ` MiB`
public record BenchmarkResult(
    String what, String measured, double value, String unit, Target target) {

  /// The goal for a result.
  public sealed interface Target {
    record AtLeast(double value) implements Target {}

    record AtMost(double value) implements Target {}

    /// Shown for comparison.
    record None() implements Target {}

    default boolean isReachedBy(double figure) {
      return switch (this) {
        case AtLeast(double least) -> figure >= least;
        case AtMost(double most) -> figure <= most;
        case None() -> true;
      };
    }

    default String description(String unit) {
      return switch (this) {
        case AtLeast(double least) -> "≥ " + plain(least) + unit;
        case AtMost(double most) -> "≤ " + plain(most) + unit;
        case None() -> "";
      };
    }
  }

  /// Compares two series that were measured alternately.
  ///
  /// @param text formats a value with its unit
  public static BenchmarkResult ratio(
      String what,
      List<Double> ours,
      List<Double> theirs,
      DoubleFunction<String> text,
      Target target) {
    var measured =
        text.apply(Medians.median(ours)) + " beside " + text.apply(Medians.median(theirs));
    return new BenchmarkResult(what, measured, Medians.ofRatios(ours, theirs), "×", target);
  }

  public boolean reached() {
    return target.isReachedBy(value);
  }

  /// Formats the result as a row of a Markdown table.
  public String row() {
    return "| %s | %s | %s | %s | %s |"
        .formatted(what, measured, quantity(), target.description(unit), verdict());
  }

  /// The number with its unit.
  public String quantity() {
    return Double.isNaN(value) ? "–" : plain(value) + unit;
  }

  private String verdict() {
    return switch (target) {
      case Target.None() -> "";
      case Target.AtLeast _, Target.AtMost _ -> reached() ? "reached" : "**missed**";
    };
  }

  private static String plain(double value) {
    return value >= 100 ? "%,.0f".formatted(value) : "%.2f".formatted(value);
  }
}
