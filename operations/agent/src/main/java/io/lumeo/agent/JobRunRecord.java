package io.lumeo.agent;

import java.time.Instant;
import java.util.Optional;

/// The stored record of one run of a task on a host.
///
/// @param scheduledAt the instant it was scheduled for, without jitter
/// @param end how it ended; empty while it runs, or after a crash until it is recovered
public record JobRunRecord(
    RecurringHostJob task, String host, Instant scheduledAt, Instant begunAt, Optional<End> end) {

  /// How a run ended.
  ///
  /// @param detail one sentence: what was done, or what went wrong
  public record End(Instant at, Result result, String detail) {}

  public enum Result {
    DONE,
    /// Only part of it succeeded.
    PARTIAL,
    FAILED,
    /// A rule forbade it, or none of it is supported.
    REFUSED,
    /// The agent ended before the run had a result.
    INTERRUPTED;
  }

  public boolean succeeded() {
    return end.isPresent() && end.get().result() == Result.DONE;
  }
}
