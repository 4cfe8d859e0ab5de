package io.lumeo.cluster.protocol.files;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The retention and redundancy settings for files whose paths begin with `prefix`. The longest
/// matching prefix wins.
///
/// @param keepVersions how long a version is kept after it is replaced
/// @param keepTrash how long a deleted file can be restored, if longer than `keepVersions`
/// @param redundancy applies to new writes; see also [ClusterFileChange.SetRuleReplicas]
/// @param inherits the settings that follow the next shorter rule; the other components have their
///   current values. Null for the root, and for a rule of 0.2.0, which is a copy of its parent
public record DirectoryStorageRule(
    String prefix,
    Duration keepVersions,
    Duration keepTrash,
    RedundancyPolicy redundancy,
    @JsonInclude(NON_NULL) @Nullable List<Setting> inherits) {
  /// The parts of a rule that can be inherited.
  public enum Setting {
    KEEP_VERSIONS,
    KEEP_TRASH,
    REPLICAS,
    MIN_REPLICAS,
    ERASURE_CODING
  }

  /// The maximum retention period.
  public static final Duration FOREVER = Duration.ofDays(365_000);

  /// The rule that applies when no other matches.
  public static final DirectoryStorageRule DEFAULT =
      new DirectoryStorageRule("", Duration.ZERO, Duration.ofDays(1), RedundancyPolicy.DEFAULT);

  /// A rule that inherits nothing.
  public DirectoryStorageRule(
      String prefix, Duration keepVersions, Duration keepTrash, RedundancyPolicy redundancy) {
    this(prefix, keepVersions, keepTrash, redundancy, null);
  }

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

  /// Whether a setting follows its parent.
  public boolean isInherited(Setting setting) {
    return inherits != null && inherits.contains(setting);
  }

  /// Whether this is a rule of 0.2.0 inside a bucket that keeps no versions, which its author may
  /// never have chosen.
  public boolean mayHideVersioning() {
    int slash = prefix.indexOf('/');
    return inherits == null && keepVersions.isZero() && slash >= 0 && slash < prefix.length() - 1;
  }

  /// The value of [#inherits] for the rule of a prefix to which this one has applied so far.
  ///
  /// @param isSet selects the settings that it gets
  public @Nullable List<Setting> inheritedAt(String other, Predicate<Setting> isSet) {
    boolean isNew = !other.equals(prefix);
    return isNew || inherits != null
        ? Stream.of(Setting.values())
            .filter(it -> (isNew || isInherited(it)) && !isSet.test(it))
            .toList()
        : null;
  }

  /// This rule with one more inherited setting; empty if it would set nothing.
  public Optional<DirectoryStorageRule> unset(Setting setting) {
    var all = Stream.of(Setting.values()).filter(it -> it == setting || isInherited(it)).toList();
    return Optional.of(new DirectoryStorageRule(prefix, keepVersions, keepTrash, redundancy, all))
        .filter(_ -> all.size() < Setting.values().length);
  }

  /// This rule with its parent's values for the inherited settings. A minimum never exceeds the
  /// replica count.
  public DirectoryStorageRule under(DirectoryStorageRule parent) {
    Function<Setting, DirectoryStorageRule> source = it -> isInherited(it) ? parent : this;
    int replicas = source.apply(Setting.REPLICAS).redundancy.replicas();
    var counts =
        parent
            .redundancy
            .counts()
            .with(
                replicas,
                isInherited(Setting.MIN_REPLICAS)
                    ? null
                    : Integer.valueOf(Math.min(replicas, redundancy.counts().minReplicas())));
    return new DirectoryStorageRule(
        prefix,
        source.apply(Setting.KEEP_VERSIONS).keepVersions,
        source.apply(Setting.KEEP_TRASH).keepTrash,
        source.apply(Setting.ERASURE_CODING).redundancy.withCounts(counts),
        inherits);
  }
}
