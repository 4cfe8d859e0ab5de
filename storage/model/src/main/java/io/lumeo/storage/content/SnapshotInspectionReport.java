package io.lumeo.storage.content;

import java.util.List;
import java.util.stream.IntStream;

/// The result of inspecting a snapshot.
///
/// @param checks the outcome of each check, in order
/// @param copied the files that were copied out
public record SnapshotInspectionReport(List<CheckOutcome> checks, List<String> copied) {
  /// The check that is reported, as passed, if a copy has lost privileges.
  public static final String PRIVILEGES = "privileges";

  /// The detail of a check whose file is in none of the file systems.
  public static final String NOT_FOUND = "file not found";

  /// Starts the name of the check that a sentinel exists.
  public static final String SENTINEL_PREFIX = "find ";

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
  ///   damaged
  public record CheckOutcome(String check, Verdict verdict, String detail, boolean noSignature) {
    public CheckOutcome(String check, Verdict verdict, String detail) {
      this(check, verdict, detail, false);
    }

    /// A check that found no known signature.
    public static CheckOutcome withoutSignature(String check, Verdict verdict) {
      return new CheckOutcome(check, verdict, "no known signature was found", true);
    }

    /// A check that ran.
    public CheckOutcome(String check, boolean passed, String detail) {
      this(check, passed ? Verdict.PASSED : Verdict.FAILED, detail);
    }

    /// Whether the check ran and found no problem.
    public boolean passed() {
      return verdict == Verdict.PASSED;
    }
  }

  /// The sentinels that exist. They are matched by position, because a check's name abbreviates a
  /// long path.
  ///
  /// @param sentinels those of the request, in order
  public List<String> found(List<String> sentinels) {
    var outcomes = checks.stream().filter(it -> it.check().startsWith(SENTINEL_PREFIX)).toList();
    return IntStream.range(0, outcomes.size())
        .filter(i -> outcomes.get(i).passed())
        .mapToObj(sentinels::get)
        .toList();
  }

  /// The checks with this verdict, in order.
  public List<CheckOutcome> checksWith(Verdict verdict) {
    return checks.stream().filter(outcome -> outcome.verdict() == verdict).toList();
  }

  /// The overall verdict: failed if any check failed, else passed if any passed, else not
  /// verifiable.
  public Verdict verdict() {
    if (!checksWith(Verdict.FAILED).isEmpty()) {
      return Verdict.FAILED;
    }
    return checksWith(Verdict.PASSED).isEmpty() ? Verdict.NOT_VERIFIABLE : Verdict.PASSED;
  }

  /// Whether there were checks, and none of them found a signature.
  public boolean recognizedNothing() {
    return !checks.isEmpty() && checks.stream().allMatch(CheckOutcome::noSignature);
  }

  /// Whether there were checks, and all of them ran and passed.
  public boolean passed() {
    return !checks.isEmpty() && checks.stream().allMatch(CheckOutcome::passed);
  }
}
