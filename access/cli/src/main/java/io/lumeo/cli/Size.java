package io.lumeo.cli;

import io.lumeo.storage.Words;
import java.math.BigDecimal;
import java.util.Map;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// A number of bytes as people write it: `10G`, `10GiB`, `1.5T`, `512MiB`, `64K`, `65536`, and
/// `4096s` for sectors of 512 bytes. Units are powers of 1024; the `iB` may be left out.
///
/// Decimal units (`GB`) are refused: half of those who write them mean binary ones, and a disk that
/// is 7 % too small is noticed late.
public record Size(long bytes) {
  private static final Pattern TEXT = Pattern.compile("([0-9]+(?:\\.[0-9]+)?)\\s*([A-Za-z]*)");
  private static final Map<Character, Integer> SHIFTS =
      Map.of('k', 10, 'm', 20, 'g', 30, 't', 40, 'p', 50, 'e', 60);
  private static final int SECTOR = 512;
  private static final int SMALLEST_BLOCK = 64 << 10;

  /// Reads a size.
  ///
  /// @throws IllegalArgumentException saying what is wrong with it
  public static Size parse(String text) {
    var matcher = TEXT.matcher(text.strip());
    if (!matcher.matches()) {
      throw new IllegalArgumentException(
          "'%s' is not a size; write it as 10G, 512MiB, 64K, 65536 or 4096s".formatted(text));
    }
    var number = new BigDecimal(matcher.group(1));
    var bytes = number.multiply(BigDecimal.valueOf(unitBytes(text, matcher.group(2))));
    if (bytes.stripTrailingZeros().scale() > 0) {
      throw new IllegalArgumentException(
          "'%s' is not a whole number of bytes; use a smaller unit".formatted(text));
    }
    if (bytes.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
      throw new IllegalArgumentException(
          "'%s' is too large; the largest size is just below 8EiB".formatted(text));
    }
    return new Size(bytes.longValueExact());
  }

  private static long unitBytes(String text, String unit) {
    var lower = unit.toLowerCase(java.util.Locale.ROOT);
    if (lower.isEmpty() || lower.equals("b")) {
      return 1;
    }
    if (lower.equals("s")) {
      return SECTOR;
    }
    var shift = SHIFTS.get(lower.charAt(0));
    var rest = lower.substring(1);
    if (shift != null && (rest.isEmpty() || rest.equals("ib"))) {
      return 1L << shift;
    }
    if (shift != null && rest.equals("b")) {
      throw new IllegalArgumentException(
          "'%s' has a decimal unit; write %siB for powers of 1024"
              .formatted(text, unit.substring(0, 1).toUpperCase(java.util.Locale.ROOT)));
    }
    throw new IllegalArgumentException(
        "'%s' has the unknown unit '%s'; use K, M, G, T, P or E, or s for sectors"
            .formatted(text, unit));
  }

  /// For people: the largest unit that leaves at least 1, with at most two decimals.
  @Override
  public String toString() {
    return Words.flooredBytes(bytes);
  }

  /// A byte count for people.
  public static String human(long bytes) {
    return new Size(bytes).toString();
  }

  /// Lets options be sizes.
  public static final class Converter implements ITypeConverter<Size> {
    /// Made by picocli.
    public Converter() {}

    @Override
    public Size convert(String text) {
      try {
        var size = parse(text);
        checkUnitIsMeant(text.strip(), size.bytes());
        return size;
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(String.valueOf(e.getMessage()));
      }
    }

    /// Users of `lvcreate -L 100` mean MiB, and would get a single extent.
    private static void checkUnitIsMeant(String text, long bytes) {
      if (bytes < SMALLEST_BLOCK && bytes % SECTOR != 0 && text.equals(Long.toString(bytes))) {
        throw new IllegalArgumentException(
            "'%1$s' has no unit and means bytes; write %1$sM or %1$sG".formatted(text));
      }
    }
  }
}
