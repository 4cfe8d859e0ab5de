package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import java.time.ZoneId;

/// The settings for scheduled scrubs.
///
/// @param readLimit in bytes per second
public record ScrubSettings(boolean enabled, String schedule, ZoneId zone, long readLimit) {
  public static final ConfigSection<ScrubSettings> SECTION =
      ConfigSection.of(
              ScrubSettings.class, "scrub", "Scrubs, which verify and repair the data of pools")
          .withDefault(
              "enabled", ConfigScalarTypes.BOOLEAN, "true", "whether to scrub on the schedule")
          .withDefault("schedule", ConfigScalarTypes.SCHEDULE, "H H * * H", "when to scrub")
          .withDefault("zone", ConfigScalarTypes.ZONE, "UTC", "the time zone of the schedule")
          .withDefault(
              "readLimit",
              ConfigScalarTypes.RATE.where(bytes -> bytes >= 256 << 10, "must be at least 256KiB"),
              "100MiB",
              "the most to read from a pool per second");

  /// The defaults.
  public static ScrubSettings defaults() {
    return SECTION.defaults();
  }
}
