package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;

/// The settings of the scheduled comparison of a policy's copies.
public record CopyComparisonSettings(boolean enabled, ScheduleSettings timetable) {
  static final ConfigSection<CopyComparisonSettings> SECTION =
      ConfigSection.of(
              CopyComparisonSettings.class, "comparison", "Scheduled comparisons of copies")
          .withDefault(
              "enabled", ConfigScalarTypes.BOOLEAN, "true", "whether to compare on the schedule")
          .inline("timetable", ScheduleSettings.SECTION)
          .withDefault("schedule", ConfigScalarTypes.SCHEDULE, "H H H * *", "when to compare");
}
