package io.lumeo.common.text;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/// Reads and writes sizes and durations as they are typed, in the configuration and in commands.
/// [Words] rounds them for display.
public final class Units {
  /// What Linux and LVM count in, whatever a disk's own sectors are. Volumes have whole ones.
  public static final int SECTOR_BYTES = 512;

  private static final String PREFIXES = "KMGTPE";
  private static final Pattern DURATION_PART = Pattern.compile("([0-9]+)(ms|[smhdw])");

  private Units() {}

  /// The bytes in a number of `B`, of `K` or `KiB`, and so on up to `EiB`.
  ///
  /// Decimal units (`GB`) are refused: half of those who write them mean binary ones, and a disk
  /// that is 7 % too small is noticed late.
  ///
  /// @return empty if the unit is unknown
  /// @throws IllegalArgumentException with a message that goes after the size's text
  public static OptionalLong bytes(BigDecimal number, String unit) {
    if (unit.matches("[KMGTPE]B")) {
      throw new IllegalArgumentException(
          "has a decimal unit; write %siB for powers of 1024".formatted(unit.charAt(0)));
    }
    if (!unit.matches("B|[KMGTPE](iB)?")) {
      return OptionalLong.empty();
    }
    int power = PREFIXES.indexOf(unit.charAt(0)) + 1;
    var bytes = number.multiply(BigDecimal.valueOf(1L << (10 * power)));
    if (bytes.stripTrailingZeros().scale() > 0) {
      throw new IllegalArgumentException("is not a whole number of bytes; use a smaller unit");
    }
    if (bytes.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
      throw new IllegalArgumentException("is too large; the largest size is just below 8EiB");
    }
    return OptionalLong.of(bytes.longValueExact());
  }

  /// A size in its largest whole unit, up to `T`: `1536M`.
  public static String text(long bytes) {
    int power = Math.min(4, Long.numberOfTrailingZeros(bytes) / 10);
    return (bytes >> (10 * power)) + (power == 0 ? "" : PREFIXES.substring(power - 1, power));
  }

  /// A duration in its largest whole unit, up to days: `90m`.
  public static String text(Duration duration) {
    var millis = duration.toMillis();
    if (millis % 1000 != 0) {
      return millis + "ms";
    }
    var seconds = millis / 1000;
    if (seconds == 0 || seconds % 60 != 0) {
      return seconds + "s";
    } else if (seconds % 3600 != 0) {
      return seconds / 60 + "m";
    }
    return seconds % 86_400 != 0 ? seconds / 3600 + "h" : seconds / 86_400 + "d";
  }

  /// The sum of the parts of a text such as `1h30m`, whose form the caller has checked.
  public static Duration duration(String text) {
    var total = Duration.ZERO;
    for (var parts = DURATION_PART.matcher(text); parts.find(); ) {
      var count = Long.parseLong(parts.group(1));
      total =
          total.plus(
              switch (parts.group(2)) {
                case "ms" -> Duration.ofMillis(count);
                case "s" -> Duration.ofSeconds(count);
                case "m" -> Duration.ofMinutes(count);
                case "h" -> Duration.ofHours(count);
                case "d" -> Duration.ofDays(count);
                default -> Duration.ofDays(Math.multiplyExact(count, 7));
              });
    }
    return total;
  }
}
