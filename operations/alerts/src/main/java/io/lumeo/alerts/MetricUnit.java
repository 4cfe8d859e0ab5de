package io.lumeo.alerts;

import static io.lumeo.common.text.HumanFormat.bytes;

import java.util.Locale;

/// The unit of a rule's value, and its formatting.
public enum MetricUnit {
  /// A boolean.
  FLAG,
  COUNT,
  /// A share of 1, read as percent.
  RATIO,
  BYTES,
  SECONDS;

  /// Formats a value for display: `91 %`, `1.5 GiB`, `6 d 3 h`.
  public String format(double value) {
    return switch (this) {
      case FLAG -> value == 0 ? "no" : "yes";
      case COUNT -> number(value);
      case RATIO -> number(Math.round(value * 1000) / 10.0) + " %";
      case BYTES -> bytes(value);
      case SECONDS -> duration(value);
    };
  }

  /// The equivalent Prometheus template.
  String template() {
    return switch (this) {
      case FLAG, COUNT -> "{{ $value }}";
      case RATIO -> "{{ $value | humanizePercentage }}";
      case BYTES -> "{{ $value | humanize1024 }}B";
      case SECONDS -> "{{ $value | humanizeDuration }}";
    };
  }

  private static String duration(double seconds) {
    if (!Double.isFinite(seconds)) {
      return "never";
    }
    if (Math.abs(seconds) < 1) {
      return number(Math.round(seconds * 10_000) / 10.0) + " ms";
    }
    var whole = Math.round(seconds);
    if (whole < 120) {
      return whole + " s";
    }
    if (whole < 2 * 3600) {
      return whole / 60 + " min";
    }
    if (whole < 48 * 3600) {
      return "%d h %d min".formatted(whole / 3600, whole % 3600 / 60);
    }
    return "%d d %d h".formatted(whole / 86_400, whole % 86_400 / 3600);
  }

  private static String number(double value) {
    return value == Math.rint(value) && Math.abs(value) < 1e15
        ? Long.toString((long) value)
        : String.format(Locale.ROOT, "%.1f", value);
  }
}
