package io.lumeo.storage.iostat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// The I/O of a system during an interval.
///
/// @param endedAt the end of the interval by the wall clock, on which no rate depends
/// @param rows each pool, followed by its volumes, disks and jobs; disks by name, the others with
///   the busiest first
/// @param notes says which figures are missing, and why
public record IoStatReport(
    String system,
    Instant endedAt,
    double intervalSeconds,
    List<IoStatRow> rows,
    List<String> notes) {
  public IoStatReport {
    rows = List.copyOf(rows);
    notes = List.copyOf(notes);
  }

  /// Returns a copy with other rows.
  public IoStatReport withRows(List<IoStatRow> rows) {
    return new IoStatReport(system, endedAt, intervalSeconds, rows, notes);
  }

  /// Whether the interval ended less than twice its length ago, so that no later one is overdue.
  public boolean isCurrent(Instant now) {
    return Duration.between(endedAt, now).abs().toMillis() < 2000 * intervalSeconds;
  }
}
