package io.lumeo.cluster.protocol.files;

import java.time.Duration;
import java.util.List;

/// How the files whose paths begin with `prefix` are kept. The longest prefix decides.
///
/// @param keepVersions how long a version is kept after another has replaced it
/// @param keepTrash how long a deleted file can be restored, if that is longer
/// @param redundancy of what is written from now on
public record DirectoryRule(
    String prefix, Duration keepVersions, Duration keepTrash, Redundancy redundancy) {
  /// The longest time that a rule may name.
  public static final Duration FOREVER = Duration.ofDays(365_000);

  /// Holds where no other rule does.
  public static final DirectoryRule DEFAULT =
      new DirectoryRule("", Duration.ZERO, Duration.ofDays(1), Redundancy.DEFAULT);

  /// The rule for a path.
  ///
  /// @param rules ascending by prefix
  public static DirectoryRule of(String path, List<DirectoryRule> rules) {
    return rules.reversed().stream()
        .filter(rule -> path.startsWith(rule.prefix))
        .findFirst()
        .orElse(DEFAULT);
  }

  /// The rule that would hold for a prefix if it had none of its own.
  public static DirectoryRule inherited(String prefix, List<DirectoryRule> rules) {
    return of(prefix, rules.stream().filter(rule -> !rule.prefix.equals(prefix)).toList());
  }

  /// Whether versions or deleted files are lost sooner than by the other.
  public boolean keepsLessThan(DirectoryRule other) {
    return keepVersions.compareTo(other.keepVersions) < 0
        || keepDeleted().compareTo(other.keepDeleted()) < 0;
  }

  /// How long the last version of a deleted file is kept.
  public Duration keepDeleted() {
    return keepTrash.compareTo(keepVersions) > 0 ? keepTrash : keepVersions;
  }
}
