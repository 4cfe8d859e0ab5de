package io.lumeo.cluster.protocol.files;

import static java.util.Objects.requireNonNullElse;

import io.lumeo.block.StorageException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// A partial update to a [DirectoryStorageRule]. Null components are left unchanged.
///
/// @param erasureCoding data and parity fragment counts such as `6+3`, or `none`
public record DirectoryStorageRuleUpdate(
    @Nullable Duration keepVersions,
    @Nullable Duration keepTrash,
    @Nullable Integer replicas,
    @Nullable Integer minReplicas,
    @Nullable String erasureCoding,
    @Nullable Duration erasureCodingAfter,
    @Nullable Long erasureCodingMinBytes) {
  /// Returns the new rule for `prefix`, based on the rule `old` that applied so far.
  ///
  /// @throws StorageException.InvalidArgument if the erasure coding scheme is missing or malformed
  public DirectoryStorageRule applyTo(String prefix, DirectoryStorageRule old)
      throws StorageException {
    var counts = old.redundancy().counts().with(replicas, minReplicas);
    return new DirectoryStorageRule(
        prefix,
        requireNonNullElse(keepVersions, old.keepVersions()),
        requireNonNullElse(keepTrash, old.keepTrash()),
        new RedundancyPolicy(
            counts.replicas(), applyTo(old.redundancy().erasureCoding()), counts.minReplicas()),
        old.inheritedAt(prefix, this::sets));
  }

  private boolean sets(DirectoryStorageRule.Setting setting) {
    return switch (setting) {
      case KEEP_VERSIONS -> keepVersions != null;
      case KEEP_TRASH -> keepTrash != null;
      case REPLICAS -> replicas != null;
      case MIN_REPLICAS -> minReplicas != null;
      case ERASURE_CODING ->
          erasureCoding != null || erasureCodingAfter != null || erasureCodingMinBytes != null;
    };
  }

  /// Returns the change that stores the result of [#applyTo(String, DirectoryStorageRule)].
  public ClusterFileChange toChange(DirectoryStorageRule rule) {
    return replicas == null && minReplicas == null
        ? new ClusterFileChange.SetRule(rule)
        : new ClusterFileChange.SetRuleReplicas(rule, replicas != null);
  }

  private RedundancyPolicy.@Nullable ErasureCoding applyTo(
      RedundancyPolicy.@Nullable ErasureCoding old) throws StorageException {
    var scheme =
        erasureCoding == null && old != null ? old.data() + "+" + old.parity() : erasureCoding;
    if ((scheme == null || scheme.equals("none"))
        && erasureCodingAfter == null
        && erasureCodingMinBytes == null) {
      return null;
    }
    if (scheme == null || !scheme.matches("\\d{1,3}\\+\\d{1,3}")) {
      throw new StorageException.InvalidArgument(
          "missing or invalid erasure coding scheme: expected DATA+PARITY fragment counts,"
              + " such as 6+3");
    }
    var rest = requireNonNullElse(old, new RedundancyPolicy.ErasureCoding(0, 0, Duration.ZERO, 0));
    return new RedundancyPolicy.ErasureCoding(
        Integer.parseInt(scheme.substring(0, scheme.indexOf('+'))),
        Integer.parseInt(scheme.substring(scheme.indexOf('+') + 1)),
        requireNonNullElse(erasureCodingAfter, rest.after()),
        requireNonNullElse(erasureCodingMinBytes, rest.minFileBytes()));
  }
}
