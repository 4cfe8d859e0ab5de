package io.lumeo.agent.monitoring;

import java.nio.file.Path;
import java.time.Instant;

/// A generated report and its location.
///
/// @param report its configured name, or `now` for an ad hoc report
/// @param from the start of the reporting period
/// @param at when it was generated or scheduled
/// @param file the report file
public record GeneratedReport(String report, Instant from, Instant at, Path file) {
  /// Its permanent id: `weekly-1767225600000`.
  public String id() {
    return report + "-" + at.toEpochMilli();
  }
}
