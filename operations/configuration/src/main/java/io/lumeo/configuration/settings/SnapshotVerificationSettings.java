package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The settings of snapshot verification.
public record SnapshotVerificationSettings(
    ScheduleSettings timetable,
    List<Path> sentinels,
    Optional<Path> manifest,
    Duration deadline,
    Duration maximumAge) {
  static final ConfigSection<SnapshotVerificationSettings> SECTION =
      ConfigSection.of(
              SnapshotVerificationSettings.class,
              "verification",
              "Scheduled checks that snapshots are readable")
          .inline("timetable", ScheduleSettings.SECTION)
          .list(
              "sentinels",
              ConfigScalarTypes.PATH,
              "files that must exist in the snapshot, relative to its file system root")
          .optional(
              "manifest",
              ConfigScalarTypes.PATH,
              "a checksum file in the snapshot, in sha256sum format")
          .withDefault(
              "deadline", ConfigScalarTypes.duration("1s", "7d"), "1h", "the verification timeout")
          .withDefault(
              "maximumAge",
              ConfigScalarTypes.duration("1h", "3650d"),
              "8d",
              "the age of the last successful verification that triggers an alert");
}
