package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigListType;
import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import java.time.Duration;
import java.util.List;

/// The settings of a scheduled trim, which returns freed blocks to their pools.
public record TrimSettings(
    String name, List<VolumeSelector> volumes, ScheduleSettings timetable, Duration deadline) {
  public static final ConfigSection<TrimSettings> SECTION =
      ConfigSection.of(
              TrimSettings.class,
              "trim",
              "A scheduled trim, which returns blocks freed by file systems to their pools")
          .required(
              "name",
              ConfigScalarTypes.declaration(
                  ConfigParseContext.Namespace.TRIM, ConfigScalarTypes.ID),
              "the rule name, used in messages")
          .required(
              "volumes",
              ConfigListType.atLeastOne(VolumeSelector.SECTION),
              "volume selectors; a volume must match at least one")
          .inline("timetable", ScheduleSettings.SECTION)
          .withDefault(
              "deadline",
              ConfigScalarTypes.duration("1s", "7d"),
              "1h",
              "the timeout for each volume");
}
