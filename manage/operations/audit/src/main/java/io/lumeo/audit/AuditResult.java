package io.lumeo.audit;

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
    return name().toLowerCase(java.util.Locale.ROOT).replace('_', '-');
  }

  static AuditResult of(String word) {
    for (var result : values()) {
      if (result.word().equals(word)) {
        return result;
      }
    }
    throw new IllegalArgumentException("'%s' is no result".formatted(word));
  }
}
