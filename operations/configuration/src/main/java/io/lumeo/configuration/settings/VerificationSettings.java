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
              "How it is proven that snapshots can be read")
          .inline("timetable", TimetableSettings.SECTION)
          .list(
              "sentinels",
              Scalars.PATH,
              "files that must be in it, from the root of its file system")
          .optional(
              "manifest", Scalars.PATH, "a file in it with sums of others, as sha256sum writes it")
          .defaulting("deadline", Scalars.duration("1s", "7d"), "1h", "how long it may take")
          .defaulting(
              "maximumAge",
              Scalars.duration("1h", "3650d"),
              "8d",
              "how old the last success may be before it is said");
}
