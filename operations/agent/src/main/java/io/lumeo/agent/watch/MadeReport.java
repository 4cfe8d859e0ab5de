package io.lumeo.agent.watch;

import java.nio.file.Path;
import java.time.Instant;

/// A generated report and where it is stored.
///
/// @param report its name in the configuration, or `now` for one of everything
/// @param from the beginning of the time it is about
/// @param at when it was made, or was to be
/// @param file where it lies
public record MadeReport(String report, Instant from, Instant at, Path file) {
  /// Its permanent id: `weekly-1767225600000`.
  public String id() {
    return report + "-" + at.toEpochMilli();
  }
}
