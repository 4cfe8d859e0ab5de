package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// The settings of the audit log.
public record AuditSettings(
    Path file, Optional<Path> anchor, long rotateAtBytes, Duration indexed) {
  public static final Section<AuditSettings> SECTION =
      Section.of(AuditSettings.class, "audit", "Where what was done is recorded")
          .defaulting("file", Scalars.PATH, "/var/log/lumeo/audit.jsonl", "the record")
          .optional(
              "anchor",
              Scalars.PATH,
              "a second file that is told where the record ends, best on other storage")
          .defaulting(
              "rotateAt",
              Scalars.SIZE.where(bytes -> bytes >= 1 << 20, "is less than 1MiB"),
              "64MiB",
              "when the record goes on in a new file")
          .defaulting(
              "indexed",
              Scalars.duration("1d", "3650d"),
              "400d",
              "how long records are found at once; older ones are looked for in the files");
}
