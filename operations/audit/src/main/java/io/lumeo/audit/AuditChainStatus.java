package io.lumeo.audit;

import java.nio.file.Path;
import java.util.List;

/// The result of verifying the audit log.
public sealed interface AuditChainStatus {

  /// Every record is unchanged and in order.
  ///
  /// @param records the number of records
  /// @param unwitnessed the number of trailing records that neither the state database nor the
  ///   anchor has: just written, or written before the database was lost
  /// @param unfinishedBytes the length of a partial last line: being written, or left by a crash
  ///   until the agent restarts
  /// @param withoutOutcome the intents without an outcome, oldest first: running or interrupted
  ///   changes
  record Intact(
      long records, long unwitnessed, long unfinishedBytes, List<AuditRecord> withoutOutcome)
      implements AuditChainStatus {
    /// A record in which every intent has its outcome.
    public Intact(long records, long unwitnessed, long unfinishedBytes) {
      this(records, unwitnessed, unfinishedBytes, List.of());
    }
  }

  /// The log was modified, truncated or rewritten.
  ///
  /// @param file the file with the first invalid line
  /// @param line its 1-based line number
  /// @param problem the error, phrased as the end of a sentence
  record Broken(Path file, long line, String problem) implements AuditChainStatus {

    /// Formats the problem as `FILE:LINE: PROBLEM`, which editors can jump to.
    @Override
    public String toString() {
      return "%s:%d: %s".formatted(file, line, problem);
    }
  }
}
