package io.lumeo.cluster.protocol.files;

import java.time.Duration;
import java.util.List;

/// The retention and redundancy settings for files whose paths begin with `prefix`. The longest
/// matching prefix wins.
///
/// @param keepVersions how long a version is kept after it is replaced
/// @param keepTrash how long a deleted file can be restored, if longer than `keepVersions`
/// @param redundancy applies to new writes; see also [ClusterFileChange.SetRuleReplicas]
public record DirectoryStorageRule(
    String prefix, Duration keepVersions, Duration keepTrash, RedundancyPolicy redundancy) {
  /// The maximum retention period.
  public static final Duration FOREVER = Duration.ofDays(365_000);

  /// The rule that applies when no other matches.
  public static final DirectoryStorageRule DEFAULT =
      new DirectoryStorageRule("", Duration.ZERO, Duration.ofDays(1), RedundancyPolicy.DEFAULT);

  /// Returns the rule for a path.
  ///
  /// @param rules sorted by prefix
  public static DirectoryStorageRule of(String path, List<DirectoryStorageRule> rules) {
    return rules.reversed().stream()
        .filter(rule -> path.startsWith(rule.prefix))
        .findFirst()
        .orElse(DEFAULT);
  }

  /// Returns the rule that would apply to a prefix without a rule of its own.
  public static DirectoryStorageRule inherited(String prefix, List<DirectoryStorageRule> rules) {
    return of(prefix, rules.stream().filter(rule -> !rule.prefix.equals(prefix)).toList());
  }

  /// Whether versions or deleted files expire sooner than under `other`.
  public boolean keepsLessThan(DirectoryStorageRule other) {
    return keepVersions.compareTo(other.keepVersions) < 0
        || keepDeleted().compareTo(other.keepDeleted()) < 0;
  }

  /// How long the last version of a deleted file is kept.
  public Duration keepDeleted() {
    return keepTrash.compareTo(keepVersions) > 0 ? keepTrash : keepVersions;
  }
}
