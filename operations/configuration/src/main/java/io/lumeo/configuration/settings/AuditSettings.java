package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// The settings of the audit log.
public record AuditSettings(
    Path file, Optional<Path> anchor, long rotateAtBytes, Duration indexed) {
  public static final ConfigSection<AuditSettings> SECTION =
      ConfigSection.of(AuditSettings.class, "audit", "Audit log settings")
          .withDefault(
              "file", ConfigScalarTypes.PATH, "/var/log/lumeo/audit.jsonl", "the audit log file")
          .optional(
              "anchor",
              ConfigScalarTypes.PATH,
              "a second file that receives the latest record's hash, ideally on other storage")
          .withDefault(
              "rotateAt",
              ConfigScalarTypes.SIZE.where(bytes -> bytes >= 1 << 20, "must be at least 1MiB"),
              "64MiB",
              "the size at which the log is rotated")
          .withDefault(
              "indexed",
              ConfigScalarTypes.duration("1d", "3650d"),
              "400d",
              "how long audit records stay in the search index; searches for older records"
                  + " read the log files");

  /// Returns a copy with another log file.
  public AuditSettings withFile(Path file) {
    return new AuditSettings(file, anchor, rotateAtBytes, indexed);
  }
}
