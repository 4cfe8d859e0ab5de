package io.lumeo.cli;

import io.lumeo.common.text.InvalidQuantityException;
import io.lumeo.common.text.UnitFormat;
import java.time.Duration;
import java.util.function.Function;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Parses durations such as `30s`, `5m`, `1h30m`, `7d` and `2w`.
public final class DurationConverter implements ITypeConverter<Duration> {
  /// Called by picocli.
  public DurationConverter() {}

  @Override
  public Duration convert(String text) {
    return convert(text, UnitFormat::parseDuration);
  }

  /// Reports an invalid quantity as picocli does a wrong argument.
  static <T> T convert(String text, Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (InvalidQuantityException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    }
  }

  /// Parses how long data is kept.
  public static final class Retention implements ITypeConverter<Duration> {
    /// Called by picocli.
    public Retention() {}

    @Override
    public Duration convert(String text) {
      return DurationConverter.convert(text, UnitFormat::parseRetention);
    }
  }
}
