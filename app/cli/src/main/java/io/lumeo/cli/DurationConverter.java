package io.lumeo.cli;

import io.lumeo.common.text.UnitFormat;
import java.time.Duration;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Parses durations such as `30s`, `5m`, `1h30m`, `7d` and `2w`.
public final class DurationConverter implements ITypeConverter<Duration> {
  private static final Pattern TEXT =
      Pattern.compile("(\\d{1,6}w)?(\\d{1,6}d)?(\\d{1,6}h)?(\\d{1,6}m)?(\\d{1,6}s)?");

  /// Called by picocli.
  public DurationConverter() {}

  @Override
  public Duration convert(String text) {
    if (text.isBlank() || !TEXT.matcher(text.strip()).matches()) {
      throw new TypeConversionException(
          "invalid duration '%s'; expected a value such as 30s, 5m, 1h30m or 7d".formatted(text));
    }
    return UnitFormat.parseDuration(text);
  }
}
