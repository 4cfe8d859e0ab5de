package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The settings of snapshot verification.
public record VerificationSettings(
    TimetableSettings timetable,
    List<Path> sentinels,
    Optional<Path> manifest,
    Duration deadline,
    Duration maximumAge) {
  static final Section<VerificationSettings> SECTION =
      Section.of(
              VerificationSettings.class,
              "verification",
              "Scheduled checks that snapshots are readable")
          .inline("timetable", TimetableSettings.SECTION)
          .list(
              "sentinels",
              Scalars.PATH,
              "files that must exist in the snapshot, relative to its file system root")
          .optional(
              "manifest", Scalars.PATH, "a checksum file in the snapshot, in sha256sum format")
          .defaulting("deadline", Scalars.duration("1s", "7d"), "1h", "the verification timeout")
          .defaulting(
              "maximumAge",
              Scalars.duration("1h", "3650d"),
              "8d",
              "the age of the last successful verification that triggers an alert");
}
