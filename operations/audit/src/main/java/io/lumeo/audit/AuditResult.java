package io.lumeo.audit;

import io.lumeo.common.json.Records;

/// The result of an audited action.
public enum AuditResult {
  /// It was done.
  DONE,
  /// Some of it was done.
  PARTIAL,
  /// It was tried and could not be done.
  FAILED,
  /// A rule forbade it; nothing was done.
  REFUSED,
  /// A dry run.
  DRY_RUN;

  /// As written in the log: `dry-run`.
  public String word() {
    return Records.word(this);
  }
}
