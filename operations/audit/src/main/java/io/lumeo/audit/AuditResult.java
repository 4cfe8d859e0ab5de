package io.lumeo.audit;

import io.lumeo.common.json.JsonRecordMapper;

/// The result of an audited action.
public enum AuditResult {
  /// The action succeeded.
  DONE,
  /// The action partly succeeded.
  PARTIAL,
  /// The action failed.
  FAILED,
  /// A rule forbade it; nothing was done.
  REFUSED,
  /// A dry run.
  DRY_RUN;

  /// The result's name in the log: `dry-run`.
  public String label() {
    return JsonRecordMapper.enumName(this);
  }
}
