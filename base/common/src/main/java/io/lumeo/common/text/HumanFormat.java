package io.lumeo.common.text;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Formats sizes, percentages, durations and untrusted names for display. Thread-safe.
public final class HumanFormat {
  private static final String[] UNITS = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
  private static final BigDecimal KIB = BigDecimal.valueOf(1024);
  private static final BigDecimal ALMOST_A_BYTE = new BigDecimal("0.99");
  private static final int MAX_TEXT_LENGTH = 80;
  private static final Pattern PLAIN = Pattern.compile("[\\w@%+=:,./-]+");

  private HumanFormat() {}

  /// A size in the largest binary unit in which it is at least 1, with two decimals below 10 and
  /// otherwise one: `9.99 GiB`, `15.8 GiB`. It is rounded down, because free space must not look
  /// larger than it is. The console's `format.ts` has the same rule.
  public static String bytes(long bytes) {
    // 1.1G has lost a fraction of a byte when it was parsed, and must not become 1.09 GiB.
    var value = BigDecimal.valueOf(bytes).add(bytes < 1024 ? BigDecimal.ZERO : ALMOST_A_BYTE);
    return size(value, RoundingMode.DOWN);
  }

  /// A rate or an average size, as [#bytes(long)] of the nearest number of bytes.
  public static String bytes(double bytes) {
    return Double.isFinite(bytes) ? bytes(Math.round(bytes)) : bytes + " B";
  }

  /// A size that the user must provide. It has the form of [#bytes(long)], but is rounded up, so
  /// that the amount shown is enough.
  public static String requiredBytes(long bytes) {
    return size(BigDecimal.valueOf(bytes), RoundingMode.UP);
  }

  private static String size(BigDecimal bytes, RoundingMode rounding) {
    var value = bytes;
    int unit = 0;
    while (value.abs().compareTo(KIB) >= 0) {
      value = value.divide(KIB);
      unit++;
    }
    int decimals = value.abs().compareTo(BigDecimal.TEN) < 0 ? 2 : 1;
    var rounded = value.setScale(decimals, rounding);
    return rounded.stripTrailingZeros().toPlainString() + " " + UNITS[unit];
  }

  /// A number with a regular noun: `1 host`, `2 policies`.
  public static String count(long count, String noun) {
    return count + " " + (count == 1 ? noun : noun.replaceFirst("(?<=[^aeiou])y$", "ie") + "s");
  }

  /// A pool in a sentence: `pool vg0/thin`, or `the pool` for the default name.
  public static String pool(String name) {
    return name.equals("pool") ? "the pool" : "pool " + name;
  }

  /// Formats a ratio of 0 to 1 as a percentage: `81.3 %`.
  public static String percent(double ratio) {
    return number(ratio * 100) + " %";
  }

  private static String number(double value) {
    var tenths = String.format(Locale.ROOT, "%.1f", value);
    return tenths.endsWith(".0") ? tenths.substring(0, tenths.length() - 2) : tenths;
  }

  /// Formats a duration in its two largest units that are not zero: `26 h 10 min` becomes `1 d 2
  /// h`.
  public static String duration(Duration duration) {
    var seconds = duration.abs().toSeconds();
    if (seconds < 60) {
      return seconds + " s";
    }
    if (seconds < 3600) {
      return pair(seconds / 60, "min", seconds % 60, "s");
    }
    if (seconds < 86_400) {
      return pair(seconds / 3600, "h", seconds % 3600 / 60, "min");
    }
    return pair(seconds / 86_400, "d", seconds % 86_400 / 3600, "h");
  }

  private static String pair(long large, String largeUnit, long small, String smallUnit) {
    var first = large + " " + largeUnit;
    return small == 0 ? first : first + " " + small + " " + smallUnit;
  }

  /// Truncates the text and replaces everything but printable ASCII and the letters and digits of
  /// other scripts, so that it is safe for a terminal.
  public static String sanitize(String text) {
    var clean = text.replaceAll("[^\\x20-\\x7e\\p{L}\\p{Nd}]", "?");
    return clean.codePointCount(0, clean.length()) <= MAX_TEXT_LENGTH
        ? clean
        : clean.substring(0, clean.offsetByCodePoints(0, MAX_TEXT_LENGTH)) + "…";
  }

  /// Makes text safe for a terminal without losing any of it, for what a user must approve.
  /// Everything but printable ASCII becomes `<U+001B>`.
  public static String escape(String text) {
    return text.codePoints()
        .mapToObj(c -> c >= ' ' && c <= '~' ? Character.toString(c) : "<U+%04X>".formatted(c))
        .collect(Collectors.joining());
  }

  /// Quotes the text as one shell argument, if necessary.
  public static String shellQuote(String word) {
    return PLAIN.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  /// A time in the machine's zone, to the minute: `2027-01-17 14:05 CET`.
  public static String localTime(Instant time) {
    return DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm z", Locale.ROOT)
        .format(time.atZone(ZoneId.systemDefault()));
  }
}
