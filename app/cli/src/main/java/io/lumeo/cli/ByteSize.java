package io.lumeo.cli;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.UnitFormat;
import picocli.CommandLine.ITypeConverter;

/// A size argument: `10G`, `10GB`, `10Gi`, `10GiB`, `1.5T`, `65536`, or `4096s` for 512-byte
/// sectors. All units are powers of 1024.
public record ByteSize(long bytes) {

  /// Parses a size.
  ///
  /// @throws IllegalArgumentException if the number or unit is invalid
  public static ByteSize parse(String text) {
    return new ByteSize(UnitFormat.parseSize(text));
  }

  /// Formats the size in the largest unit that gives a value of at least 1, with at most two
  /// decimals.
  @Override
  public String toString() {
    return HumanFormat.bytes(bytes);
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
      return DurationConverter.convert(text, ByteSize::parse);
    }
  }

  /// The picocli converter for bytes per second: `100M` or `100 MiB/s`.
  public static final class RateConverter implements ITypeConverter<ByteSize> {
    /// Called by picocli.
    public RateConverter() {}

    @Override
    public ByteSize convert(String text) {
      return new ByteSize(DurationConverter.convert(text, UnitFormat::parseRate));
    }
  }
}
