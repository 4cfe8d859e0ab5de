package io.lumeo.tuning;

import io.lumeo.tuning.CandidateComparison.Candidate;
import java.util.Locale;
import java.util.function.DoubleFunction;

/// Formats ratios, sizes and rates for display.
final class TuningResultFormatter {
  private TuningResultFormatter() {}

  static String number(double value) {
    var tenths = String.format(Locale.ROOT, value >= 100 ? "%.0f" : "%.1f", value);
    return tenths.endsWith(".0") ? tenths.substring(0, tenths.length() - 2) : tenths;
  }

  /// `2.35×`.
  static String times(double ratio) {
    return String.format(Locale.ROOT, "%.2f×", ratio);
  }

  /// Formats a candidate's rate with its confidence interval: `950/s (900/s to 990/s)`.
  static String withInterval(Candidate candidate, DoubleFunction<String> format) {
    return format.apply(candidate.rate())
        + candidate
            .interval()
            .map(range ->
                " (%s to %s)".formatted(format.apply(range.low()), format.apply(range.high())))
            .orElse("");
  }

  /// A size of chunks as results and LVM name it: `64k`, `1m`.
  static String chunk(long bytes) {
    return bytes % (1 << 20) == 0 ? (bytes >> 20) + "m" : (bytes >> 10) + "k";
  }

  /// Parses the output of [#chunk].
  static long parseChunk(String chunk) {
    long number = Long.parseLong(chunk.substring(0, chunk.length() - 1));
    return chunk.endsWith("m") ? number << 20 : number << 10;
  }
}
