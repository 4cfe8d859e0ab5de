package io.lumeo.common.text;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.Pattern;

/// Parses and formats exact sizes, rates and durations, for the command line, the configuration and
/// the REST API. [HumanFormat] rounds them for display.
public final class UnitFormat {
  /// The sector unit of Linux and LVM, regardless of a disk's own sector size. Volume sizes are
  /// multiples of it.
  public static final int SECTOR_BYTES = 512;

  private static final String PREFIXES = "KMGTPE";
  private static final Pattern SIZE =
      Pattern.compile("\\h*([0-9]{1,30}(?:\\.[0-9]{1,30})?)\\h*([A-Za-z]{0,8})\\h*");
  private static final Pattern BITS = Pattern.compile(".*([KMGT]i?b|(?i:bits?|bps))\\h*");
  private static final Pattern DURATION_PART =
      Pattern.compile("\\G\\h*([0-9]{1,9})\\h*([A-Za-z]{1,8})\\h*");
  private static final int MAX_DURATION_LENGTH = 100;
  private static final int PAGE_BYTES = 4096;
  private static final int SMALLEST_BLOCK = 64 << 10;

  private UnitFormat() {}

  /// Parses a size to bytes: `10G`, `10GB`, `10 GiB`, `1.5T`, `65536`, or `4096s` for sectors.
  ///
  /// All units are powers of 1024, as in LVM and Docker, and a size such as `1.2G` is rounded up to
  /// a multiple of 4 KiB, so a volume is never smaller than intended. A small number needs a unit
  /// unless it is a block size: users of `lvcreate -L 100` mean MiB.
  ///
  /// @throws InvalidQuantityException if the number or the unit is invalid
  public static long parseSize(String text) {
    return size(text, text);
  }

  /// Parses bytes per second: a [size][#parseSize], with or without `/s`.
  ///
  /// @throws InvalidQuantityException also for bits, in which networks are sold
  public static long parseRate(String text) {
    var size = text.strip().replaceFirst("/s$", "");
    if (BITS.matcher(size).matches()) {
      throw new InvalidQuantityException(
          text, "is in bits; write bytes per second, such as 12MiB/s for 100 Mbit/s");
    }
    return size(size, text);
  }

  private static long size(String size, String typed) {
    var parts = SIZE.matcher(size);
    if (!parts.matches()) {
      throw new InvalidQuantityException(
          typed,
          size.contains(",")
              ? "is not a size; write it without a comma, as 1500G or 1.5T"
              : "is not a size; write it as 10G, 512MiB, 64K, 65536 or 4096s");
    }
    var unit = parts.group(2).toUpperCase(Locale.ROOT);
    if (!unit.matches("|B|S|[KMGTPE]I?B?")) {
      throw new InvalidQuantityException(
          typed,
          "has the unknown unit '%s'; use B, KiB, MiB, GiB, TiB, PiB or EiB"
              .formatted(parts.group(2)));
    }
    int power = unit.isEmpty() ? 0 : PREFIXES.indexOf(unit.charAt(0)) + 1;
    var exact =
        new BigDecimal(parts.group(1))
            .multiply(BigDecimal.valueOf(unit.equals("S") ? SECTOR_BYTES : 1L << (10 * power)));
    if (exact.compareTo(BigDecimal.valueOf(Long.MAX_VALUE - PAGE_BYTES)) > 0) {
      throw new InvalidQuantityException(
          typed, "is too large; the largest size is just below 8EiB");
    }
    long bytes = exact.setScale(0, RoundingMode.CEILING).longValueExact();
    if (power == 0 && exact.stripTrailingZeros().scale() > 0) {
      throw new InvalidQuantityException(typed, "is not a whole number of bytes");
    }
    if (unit.isEmpty() && bytes < SMALLEST_BLOCK && !isBlockSize(bytes)) {
      throw new InvalidQuantityException(
          typed, "has no unit and would be read as bytes; write %1$sM or %1$sG".formatted(bytes));
    }
    return power < 2 ? bytes : Math.ceilDiv(bytes, PAGE_BYTES) * PAGE_BYTES;
  }

  private static boolean isBlockSize(long bytes) {
    return bytes % PAGE_BYTES == 0 || (bytes >= SECTOR_BYTES && Long.bitCount(bytes) == 1);
  }

  /// Parses a duration such as `30s`, `1h30m`, `2 weeks`, `6mo` or `1y`. A month has 30 days, and a
  /// year 365.
  ///
  /// @throws InvalidQuantityException if it is malformed or longer than a century
  public static Duration parseDuration(String text) {
    var total = Duration.ZERO;
    int end = 0;
    for (var part = DURATION_PART.matcher(text); part.find(); end = part.end()) {
      total = total.plus(unit(part.group(2), text).multipliedBy(Long.parseLong(part.group(1))));
      if (total.toDays() > 36_525) {
        throw new InvalidQuantityException(text, "is longer than a century");
      }
    }
    if (end == 0 || end < text.length() || end > MAX_DURATION_LENGTH) {
      throw notADuration(text);
    }
    return total;
  }

  /// Parses how long data is kept. It is a [duration][#parseDuration], but `6m` is refused: restic
  /// and Borg read it as months, and whoever expects that would lose the data.
  ///
  /// @throws InvalidQuantityException if it is malformed or ambiguous
  public static Duration parseRetention(String text) {
    var duration = parseDuration(text);
    if (!text.matches(".*[0-9]\\h*h.*")) {
      for (var part = DURATION_PART.matcher(text); part.find(); ) {
        if (part.group(2).equals("m")) {
          throw new InvalidQuantityException(
              text,
              "is ambiguous; write %1$smin for minutes, or %1$smo for months"
                  .formatted(part.group(1)));
        }
      }
    }
    return duration;
  }

  private static Duration unit(String name, String typed) {
    return switch (name) {
      case "ms" -> Duration.ofMillis(1);
      case "s", "sec", "second", "seconds" -> Duration.ofSeconds(1);
      case "m", "min", "minute", "minutes" -> Duration.ofMinutes(1);
      case "h", "hour", "hours" -> Duration.ofHours(1);
      case "d", "day", "days" -> Duration.ofDays(1);
      case "w", "week", "weeks" -> Duration.ofDays(7);
      case "mo", "month", "months" -> Duration.ofDays(30);
      case "y", "year", "years" -> Duration.ofDays(365);
      default -> throw notADuration(typed);
    };
  }

  private static InvalidQuantityException notADuration(String text) {
    return new InvalidQuantityException(
        text, "is not a duration such as 30s, 5min, 1h30m, 7d, 2w, 6mo or 1y");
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

  /// Like [#format(Duration)], in a form that [#parseRetention] accepts: `90min`.
  public static String formatRetention(Duration duration) {
    return format(duration).replaceFirst("m$", "min");
  }
}
