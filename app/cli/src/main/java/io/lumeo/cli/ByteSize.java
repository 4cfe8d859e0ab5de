package io.lumeo.cli;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.UnitFormat;
import java.math.BigDecimal;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// A size argument: `10G`, `10GB`, `10Gi`, `10GiB`, `1.5T`, `65536`, or `4096s` for 512-byte
/// sectors. All units are powers of 1024.
public record ByteSize(long bytes) {
  private static final Pattern TEXT = Pattern.compile("([0-9]+(?:\\.[0-9]+)?)\\s*([A-Za-z]*)");
  private static final int SMALLEST_BLOCK = 64 << 10;

  /// Parses a size.
  ///
  /// @throws IllegalArgumentException if the number or unit is invalid
  public static ByteSize parse(String text) {
    var matcher = TEXT.matcher(text.strip());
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
              ? UnitFormat.toBytes(
                  number.multiply(BigDecimal.valueOf(UnitFormat.SECTOR_BYTES)), "B")
              : UnitFormat.toBytes(
                  number, unit.isEmpty() ? "B" : unit.toUpperCase(Locale.ROOT).replace('I', 'i'));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("'%s' %s".formatted(text, e.getMessage()), e);
    }
    if (bytes.isEmpty()) {
      throw new IllegalArgumentException(
          "'%s' has the unknown unit '%s'; use K, M, G, T, P or E, or s for sectors"
              .formatted(text, unit));
    }
    return new ByteSize(bytes.getAsLong());
  }

  /// Formats the size in the largest unit that gives a value of at least 1, with at most two
  /// decimals.
  @Override
  public String toString() {
    return HumanFormat.flooredBytes(bytes);
  }

  /// Formats a byte count with a unit.
  public static String format(long bytes) {
    return new ByteSize(bytes).toString();
  }

  /// The picocli converter for sizes.
  public static final class Converter implements ITypeConverter<ByteSize> {
    /// Called by picocli.
    public Converter() {}

    @Override
    public ByteSize convert(String text) {
      try {
        var size = parse(text);
        rejectMissingUnit(text.strip(), size.bytes());
        return size;
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(String.valueOf(e.getMessage()));
      }
    }

    /// Users of `lvcreate -L 100` mean MiB, and would get a single extent.
    private static void rejectMissingUnit(String text, long bytes) {
      if (bytes < SMALLEST_BLOCK
          && bytes % UnitFormat.SECTOR_BYTES != 0
          && text.equals(Long.toString(bytes))) {
        throw new IllegalArgumentException(
            "'%1$s' has no unit and would be read as bytes; write %1$sM or %1$sG".formatted(text));
      }
    }
  }
}
