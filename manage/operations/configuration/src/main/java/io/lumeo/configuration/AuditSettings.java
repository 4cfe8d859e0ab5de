package io.lumeo.configuration;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// The settings of the audit log.
///
/// @param anchor a second file that gets each record's hash, best on other storage
/// @param rotateAtBytes the size at which the log is rotated
/// @param indexed how long the state file knows each record, for a quick search
public record AuditSettings(
    Path file, Optional<Path> anchor, long rotateAtBytes, Duration indexed) {}
