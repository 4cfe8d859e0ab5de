package io.lumeo.policies;

import io.lumeo.common.text.Words;

/// A size, in bytes or as a percentage.

public sealed interface Amount {

  /// A number of bytes, at least 0.
  record Bytes(long bytes) implements Amount {
    public Bytes {
      if (bytes < 0) {
        throw new IllegalArgumentException(
            "%d bytes is not an amount; give 0 or more".formatted(bytes));
      }
    }
  }

  /// A percentage, 0 to 1000.
  record Percent(int percent) implements Amount {
    public Percent {
      if (percent < 0 || percent > 1000) {
        throw new IllegalArgumentException(
            "%d %% is not an amount; give 0 to 1000".formatted(percent));
      }
    }
  }

  /// The size in bytes.
  ///
  /// @param whole what a percentage is of, in bytes
  default long of(long whole) {
    return switch (this) {
      case Bytes(var bytes) -> bytes;
      case Percent(var percent) -> ByteMath.percent(whole, percent);
    };
  }

  /// As people write it: `20 %`, `10 GiB`.
  default String words() {
    return switch (this) {
      case Bytes(var bytes) -> Words.roughBytes(bytes);
      case Percent(var percent) -> percent + " %";
    };
  }
}
