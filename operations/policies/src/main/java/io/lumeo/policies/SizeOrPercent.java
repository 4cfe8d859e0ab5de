package io.lumeo.policies;

import io.lumeo.common.text.HumanFormat;

/// A size, in bytes or as a percentage.

public sealed interface SizeOrPercent {

  /// A number of bytes, at least 0.
  record Bytes(long bytes) implements SizeOrPercent {
    public Bytes {
      if (bytes < 0) {
        throw new IllegalArgumentException(
            "invalid size of %d bytes: must not be negative".formatted(bytes));
      }
    }
  }

  /// A percentage, 0 to 1000.
  record Percent(int percent) implements SizeOrPercent {
    public Percent {
      if (percent < 0 || percent > 1000) {
        throw new IllegalArgumentException(
            "invalid percentage %d: must be between 0 and 1000".formatted(percent));
      }
    }
  }

  /// Returns the size in bytes.
  ///
  /// @param totalBytes the base of a percentage, in bytes
  default long toBytes(long totalBytes) {
    return switch (this) {
      case Bytes(var bytes) -> bytes;
      case Percent(var percent) -> ByteMath.percent(totalBytes, percent);
    };
  }

  /// Formats the value for display: `20 %`, `10 GiB`.
  default String format() {
    return switch (this) {
      case Bytes(var bytes) -> HumanFormat.bytes(bytes);
      case Percent(var percent) -> percent + " %";
    };
  }
}
