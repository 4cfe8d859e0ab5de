package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import java.time.ZoneId;

/// The settings for comparing pools with the checksums in their backups.
///
/// @param readLimit in bytes per second
public record ScrubSettings(boolean enabled, String schedule, ZoneId zone, long readLimit) {
  public static final ConfigSection<ScrubSettings> SECTION =
      ConfigSection.of(
              ScrubSettings.class,
              "scrub",
              "Comparisons of pools with the checksums in their backups")
          .withDefault(
              "enabled", ConfigScalarTypes.BOOLEAN, "true", "whether to scrub on the schedule")
          .withDefault(
              "schedule",
              ConfigScalarTypes.SCHEDULE,
              "H H * * H",
              "when to scrub the pools that have backups")
          .withDefault("zone", ConfigScalarTypes.ZONE, "UTC", "the time zone of the schedule")
          .withDefault(
              "readLimit",
              ConfigScalarTypes.SIZE.where(bytes -> bytes >= 256 << 10, "must be at least 256KiB"),
              "100MiB",
              "the most to read from a pool per second");

  /// The defaults.
  public static ScrubSettings defaults() {
    return SECTION.defaults();
  }
}
