package io.lumeo.storage.content;

import java.util.List;

/// The result of inspecting a snapshot.
///
/// @param findings each check made, in order
/// @param copied the files that were copied out
public record Inspection(List<Finding> findings, List<String> copied) {

  /// How a check ended.
  public enum Verdict {
    PASSED,
    /// Something is damaged, missing or different.
    FAILED,
    /// The check could not be made, which says nothing about the data.
    NOT_VERIFIABLE
  }

  /// One check.
  ///
  /// @param noSignature whether it found no known signature: raw data, or data that lost its own
  public record Finding(String check, Verdict verdict, String detail, boolean noSignature) {
    public Finding(String check, Verdict verdict, String detail) {
      this(check, verdict, detail, false);
    }

    /// A check that found no known signature.
    public static Finding withoutSignature(String check, Verdict verdict) {
      return new Finding(check, verdict, "nothing that Lumeo knows is on it", true);
    }

    /// A check that could be made.
    public Finding(String check, boolean passed, String detail) {
      this(check, passed ? Verdict.PASSED : Verdict.FAILED, detail);
    }

    /// Whether it was made and found nothing wrong.
    public boolean passed() {
      return verdict == Verdict.PASSED;
    }
  }

  /// The findings that ended so, in order.
  public List<Finding> with(Verdict verdict) {
    return findings.stream().filter(finding -> finding.verdict() == verdict).toList();
  }

  /// Failed if any check failed; else passed if any passed. An inspection that checked nothing
  /// proves nothing.
  public Verdict verdict() {
    if (!with(Verdict.FAILED).isEmpty()) {
      return Verdict.FAILED;
    }
    return with(Verdict.PASSED).isEmpty() ? Verdict.NOT_VERIFIABLE : Verdict.PASSED;
  }

  /// Whether there were checks, and none of them found anything that has a signature.
  public boolean recognizedNothing() {
    return !findings.isEmpty() && findings.stream().allMatch(Finding::noSignature);
  }

  /// Whether there were checks, and every one of them was made and passed.
  public boolean passed() {
    return !findings.isEmpty() && findings.stream().allMatch(Finding::passed);
  }
}
