package io.lumeo.cli.operations;

import io.lumeo.agent.forecast.WhatIfScenario;
import io.lumeo.cli.ByteSize;
import io.lumeo.policies.RetentionCalendarPeriod;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// A what-if scenario as typed: `volume=200G`, `delete=14`, `monthly=6`, `homes.monthly=6`.
final class WhatIfScenarioConverter implements ITypeConverter<WhatIfScenario> {
  private static final Map<String, RetentionCalendarPeriod> BUCKETS =
      Arrays.stream(RetentionCalendarPeriod.values())
          .collect(Collectors.toMap(RetentionCalendarPeriod::configKey, bucket -> bucket));

  @Override
  public WhatIfScenario convert(String text) {
    var equals = text.indexOf('=');
    var what = equals < 0 ? text : text.substring(0, equals);
    var value = equals < 0 ? "" : text.substring(equals + 1);
    return switch (what) {
      case "volume" ->
          new WhatIfScenario.NewVolume(new ByteSize.Converter().convert(value).bytes());
      case "delete" -> new WhatIfScenario.DeleteOldest(count(text, value));
      default -> {
        var dot = what.lastIndexOf('.');
        var bucket = BUCKETS.get(what.substring(dot + 1));
        if (bucket == null) {
          throw unknown(text);
        }
        yield new WhatIfScenario.Keep(
            what.substring(0, Math.max(0, dot)), bucket, count(text, value));
      }
    };
  }

  private static int count(String text, String value) {
    if (!value.matches("[0-9]{1,6}")) {
      throw unknown(text);
    }
    return Integer.parseInt(value);
  }

  private static TypeConversionException unknown(String text) {
    return new TypeConversionException(
        "invalid scenario '%s'; expected a value such as volume=200G, delete=14 or monthly=6"
            .formatted(text));
  }
}
