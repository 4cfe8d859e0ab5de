package io.lumeo.common.text;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/// Parses and formats exact sizes and durations, as used in the configuration and on the command
/// line. [HumanFormat] rounds them for display.
public final class UnitFormat {
  /// The sector unit of Linux and LVM, regardless of a disk's own sector size. Volume sizes are
  /// multiples of it.
  public static final int SECTOR_BYTES = 512;

  private static final String PREFIXES = "KMGTPE";
  private static final Pattern DURATION_PART = Pattern.compile("([0-9]+)(ms|[smhdw])");

  private static final Pattern SIZE = Pattern.compile("([0-9]+(?:\\.[0-9]+)?)\\s*([A-Za-z]*)");
  private static final int SMALLEST_BLOCK = 64 << 10;

  private UnitFormat() {}

  /// Parses a size to bytes: `10G`, `10GiB`, `1.5T`, `65536`, or `4096s` for sectors.
  ///
  /// @throws IllegalArgumentException if the number or unit is invalid
  public static long parseSize(String text) {
    var matcher = SIZE.matcher(text.strip());
    if (!matcher.matches()) {
      throw new IllegalArgumentException(
          "'%s' is not a size; write it as 10G, 512MiB, 64K, 65536 or 4096s".formatted(text));
    }
    var number = new BigDecimal(matcher.group(1));
    var unit = matcher.group(2);
    OptionalLong bytes;
    try {
      bytes =
          unit.equalsIgnoreCase("s")
              ? toBytes(number.multiply(BigDecimal.valueOf(SECTOR_BYTES)), "B")
              : toBytes(
                  number, unit.isEmpty() ? "B" : unit.toUpperCase(Locale.ROOT).replace('I', 'i'));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("'%s' %s".formatted(text, e.getMessage()), e);
    }
    if (bytes.isEmpty()) {
      throw new IllegalArgumentException(
          "'%s' has the unknown unit '%s'; use K, M, G, T, P or E, or s for sectors"
              .formatted(text, unit));
    }
    return bytes.getAsLong();
  }

  /// Like [#parseSize], but rejects a small number without a unit: users of `lvcreate -L 100` mean
  /// MiB.
  public static long parseSizeArgument(String text) {
    long bytes = parseSize(text);
    if (bytes < SMALLEST_BLOCK
        && bytes % SECTOR_BYTES != 0
        && text.strip().equals(Long.toString(bytes))) {
      throw new IllegalArgumentException(
          "'%1$s' has no unit and would be read as bytes; write %1$sM or %1$sG".formatted(bytes));
    }
    return bytes;
  }

  /// Converts a number with a unit (`B`, `K`, `KB`, `Ki` or `KiB`, and so on up to `EiB`) to bytes.
  ///
  /// All units are powers of 1024, as in LVM and Docker, so a volume is never smaller than
  /// intended.
  ///
  /// @return empty if the unit is unknown
  /// @throws IllegalArgumentException if the result is fractional or too large; the message is
  ///   meant to follow the size's text
  public static OptionalLong toBytes(BigDecimal number, String unit) {
    if (!unit.matches("B|[KMGTPE]i?B?")) {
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
  public static String format(long bytes) {
    int power = Math.min(4, Long.numberOfTrailingZeros(bytes) / 10);
    return (bytes >> (10 * power)) + (power == 0 ? "" : PREFIXES.substring(power - 1, power));
  }

  /// Like [#format(long)], with the unit `B` for a size that has no larger one.
  public static String formatWithUnit(long bytes) {
    return format(bytes) + (bytes % 1024 == 0 ? "" : "B");
  }

  /// A duration in its largest whole unit, up to days: `90m`.
  public static String format(Duration duration) {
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

  /// Parses a duration such as `1h30m`. The caller must have validated the syntax.
  public static Duration parseDuration(String text) {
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
