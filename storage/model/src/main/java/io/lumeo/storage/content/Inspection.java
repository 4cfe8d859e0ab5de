package io.lumeo.storage.content;

import java.util.List;

/// The result of inspecting a snapshot.
///
/// @param findings the outcome of each check, in order
/// @param copied the files that were copied out
public record Inspection(List<Finding> findings, List<String> copied) {

  /// The verdict of a check.
  public enum Verdict {
    PASSED,
    /// Data is damaged, missing or different.
    FAILED,
    /// The check could not be run, so the state of the data is unknown.
    NOT_VERIFIABLE
  }

  /// The outcome of one check.
  ///
  /// @param noSignature whether it found no known signature: the data is raw, or its signature is
  ///     damaged
  public record Finding(String check, Verdict verdict, String detail, boolean noSignature) {
    public Finding(String check, Verdict verdict, String detail) {
      this(check, verdict, detail, false);
    }

    /// A check that found no known signature.
    public static Finding withoutSignature(String check, Verdict verdict) {
      return new Finding(check, verdict, "no known signature was found", true);
    }

    /// A check that ran.
    public Finding(String check, boolean passed, String detail) {
      this(check, passed ? Verdict.PASSED : Verdict.FAILED, detail);
    }

    /// Whether the check ran and found no problem.
    public boolean passed() {
      return verdict == Verdict.PASSED;
    }
  }

  /// The checks with this verdict, in order.
  public List<Finding> with(Verdict verdict) {
    return findings.stream().filter(finding -> finding.verdict() == verdict).toList();
  }

  /// The overall verdict: failed if any check failed, else passed if any passed, else not
  /// verifiable.
  public Verdict verdict() {
    if (!with(Verdict.FAILED).isEmpty()) {
      return Verdict.FAILED;
    }
    return with(Verdict.PASSED).isEmpty() ? Verdict.NOT_VERIFIABLE : Verdict.PASSED;
  }

  /// Whether there were checks, and none of them found a signature.
  public boolean recognizedNothing() {
    return !findings.isEmpty() && findings.stream().allMatch(Finding::noSignature);
  }

  /// Whether there were checks, and all of them ran and passed.
  public boolean passed() {
    return !findings.isEmpty() && findings.stream().allMatch(Finding::passed);
  }
}
