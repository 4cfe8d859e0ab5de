package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import java.time.Duration;

/// The trash retention of snapshots that a policy deletes.
///
/// @param thin for thin snapshots and those of Lumeo pools
/// @param classic for classic snapshots, which slow writes to their origin; they are purged early
///   if the policy needs their place
public record TrashSettings(Duration thin, Duration classic) {
  public static final ConfigSection<TrashSettings> SECTION =
      ConfigSection.of(
              TrashSettings.class,
              "trash",
              "How long expired snapshots stay in the trash; 0s deletes them immediately")
          .withDefault(
              "thin",
              ConfigScalarTypes.duration("0s", "365d"),
              "1d",
              "the retention of thin snapshots in the trash")
          .withDefault(
              "classic",
              ConfigScalarTypes.duration("0s", "365d"),
              "10m",
              "the retention of classic snapshots in the trash; they slow writes to their"
                  + " origin volume until purged");

  /// The defaults.
  public static TrashSettings defaults() {
    return SECTION.defaults();
  }
}
